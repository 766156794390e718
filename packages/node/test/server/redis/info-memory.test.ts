import { describe, expect, it } from "vitest";
import { infoOf } from "./support/info-fields.ts";
import { startTestServer } from "./support/test-server.ts";

describe("INFO", () => {
  it("shows the number of keys, the number of keys with an expiry, and the memory used", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const empty = await infoOf(test, "keyspace");
    expect(empty.has("db0")).toBe(false);
    await client.ask("SET", "a", "1");
    await client.ask("SET", "b", "1", "PX", "5000");
    const info = await infoOf(test);
    expect(info.get("db0")).toBe("keys=2,expires=1,avg_ttl=5000,subexpiry=0");
    expect(Number(info.get("used_memory"))).toBeGreaterThan(0);
    expect(Number(info.get("used_memory_peak"))).toBeGreaterThanOrEqual(
      Number(info.get("used_memory")),
    );
    expect(Number(info.get("used_memory_dataset"))).toBe(test.replica.keyspace.dataBytes);
    expect(info.get("maxmemory_policy")).toBe("noeviction");
    expect(Number(info.get("used_memory"))).toBe(test.replica.keyspace.dataBytes);
    expect(info.get("mem_not_counted_for_evict")).toBe("0");
    expect(Number(info.get("used_memory_process"))).toBeGreaterThan(
      test.replica.keyspace.usedBytes,
    );
  });

  it("shows used_memory above maxmemory exactly when writes are rejected, and keeps the peak value", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "a", "v".repeat(100_000));
    const usedBytes = Number((await infoOf(test, "memory")).get("used_memory"));
    test.server.runMaintenance();
    test.change({ maxMemoryBytes: usedBytes - 1 });
    expect(await client.ask("SET", "a", "1")).toMatch(/^-OOM/);
    test.change({ maxMemoryBytes: usedBytes });
    expect(await client.ask("SET", "a", "1")).toBe("+OK\r\n");
    const info = await infoOf(test, "memory");
    expect(Number(info.get("used_memory"))).toBeLessThan(usedBytes - 90_000);
    expect(Number(info.get("used_memory_peak"))).toBe(usedBytes);
  });

  it("counts search indexes towards maxmemory", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const limitBytes = 2 ** 40;
    test.change({ maxMemoryBytes: limitBytes });
    expect(await client.ask("SET", "a", "1")).toBe("+OK\r\n");
    test.replica.indexBytes = limitBytes;
    expect(await client.ask("SET", "b", "1")).toMatch(/^-OOM/);
    const info = await infoOf(test, "memory");
    expect(Number(info.get("used_memory_search_indexes"))).toBe(limitBytes);
    expect(Number(info.get("used_memory"))).toBe(test.replica.keyspace.dataBytes + limitBytes);
    test.replica.indexBytes = 0;
    expect(await client.ask("SET", "b", "1")).toBe("+OK\r\n");
  });

  it("includes the memory of scripts and functions", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const register = (name: string): string => `redis.register_function('${name}', function() end)`;
    const library = `#!lua name=two\n${register("one")} ${register("other")}`;
    await client.ask("SCRIPT", "LOAD", "return 1");
    await client.ask("EVAL", "return 22", "0");
    await client.ask("FUNCTION", "LOAD", library);
    expect(Object.fromEntries(await infoOf(test, "memory"))).toMatchObject({
      number_of_cached_scripts: "2",
      number_of_functions: "2",
      number_of_libraries: "1",
      used_memory_scripts_eval: "17",
      used_memory_functions: String(library.length),
      used_memory_scripts: String(17 + library.length),
    });
  });

  it("has a counterpart in MEMORY STATS, which also reports the key count and the dataset size", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "a", "1");
    const reply = await client.ask("MEMORY", "STATS");
    const stats = new Map(
      reply.match(/[a-z.-]+\r\n[:$][^\r]*(\r\n[\d.]+)?/g)?.map((field) => {
        const [name, ...value] = field.split("\r\n");
        return [name, Number(value.at(-1)!.replace(":", ""))];
      }),
    );
    expect(stats.get("keys.count")).toBe(1);
    expect(stats.get("dataset.bytes")).toBe(test.replica.keyspace.dataBytes);
    expect(stats.get("total.allocated")).toBe(test.replica.keyspace.dataBytes);
    expect(stats.get("peak.percentage")).toBeGreaterThan(0);
    expect(await client.ask("MEMORY", "PURGE")).toBe("+OK\r\n");
  });
});
