import { hash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const READS = "return redis.call('GET', KEYS[1])";
const HASH_OF_READS = hash("sha1", READS);

describe("A script", () => {
  it("is replicated through the Raft log, unless it is run with EVAL_RO or EVALSHA_RO", async () => {
    const test = await startTestServer();
    const { replica } = test;
    const client = await test.connect();
    expect(await client.ask("SCRIPT", "LOAD", READS)).toContain(HASH_OF_READS);
    replica.autoCommit = false;
    expect(await client.ask("EVALSHA_RO", HASH_OF_READS, "1", "k")).toBe("$-1\r\n");
    expect(await client.ask("EVAL_RO", READS, "1", "k")).toBe("$-1\r\n");
    expect(replica.pending).toHaveLength(0);
    const reply = client.ask("EVALSHA", HASH_OF_READS, "1", "k");
    await until(() => replica.pending.length === 1);
    replica.commit();
    expect(await reply).toBe("$-1\r\n");
  });

  it("cannot store data if its client's node is out of memory, unless the script has the allow-oom flag", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "k", "1");
    test.change({ maxMemoryBytes: 1 });
    const write = "return redis.call('SET', KEYS[1], 2)";
    const refusal = "OOM command not allowed when used memory > 'maxmemory'.";
    expect(await client.ask("EVAL", write, "1", "k")).toContain(refusal);
    expect(await client.ask("EVAL", `#!lua\n${write}`, "1", "k")).toContain(refusal);
    expect(await client.ask("EVAL", READS, "1", "k")).toBe("$1\r\n1\r\n");
    const allowed = `#!lua flags=allow-oom\n${write}`;
    expect(await client.ask("EVAL", allowed, "1", "k")).toBe("+OK\r\n");
    expect(await client.ask("EVAL", "return redis.call('DEL', KEYS[1])", "1", "k")).toBe(":1\r\n");
  });

  it("in a transaction may delete but not store data while memory is full, like plain commands", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("MSET", "a", "1", "b", "2");
    test.change({ maxMemoryBytes: 1 });
    await client.ask("MULTI");
    for (const request of [
      ["EVAL", "return redis.pcall('SET', 'c', 3)", "0"],
      ["GET", "a"],
      ["DEL", "a"],
      ["EVAL", "return redis.call('DEL', 'b')", "0"],
    ])
      expect(await client.ask(...request)).toBe("+QUEUED\r\n");
    expect(await client.ask("EXEC")).toMatch(/^\*4\r\n-OOM .*\r\n\$1\r\n1\r\n:1\r\n:1\r\n$/);
    await client.ask("MULTI");
    expect(await client.ask("SET", "c", "3")).toMatch(/^-OOM/);
    expect(await client.ask("EXEC")).toMatch(/^-EXECABORT/);
    test.change({ maxMemoryBytes: 0 });
    expect(await client.ask("EVAL", "return redis.call('SETNX', 'c', 3)", "0")).toBe(":1\r\n");
  });

  it("has its redis.log messages logged by the node that its client is connected to", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("EVAL", "redis.log(redis.LOG_WARNING, 'low', 'stock')", "0");
    expect(test.warnings.join("\n")).toContain("a script logged a message");
  });

  it("cannot flood the error statistics with error codes of its own", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    for (let at = 0; at < 200; at++) await client.ask("EVAL", `return {err = 'E${at} x'}`, "0");
    await client.ask("EVAL", `return {err = '${"E".repeat(1000)}'}`, "0");
    expect(test.server.statistics.errors().length).toBeLessThanOrEqual(128);
  });
});
