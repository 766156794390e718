import { describe, expect, it } from "vitest";
import { request } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const EVERYTHING = { slowLogMicroseconds: 0 };

/** Returns the arguments of each SLOWLOG entry as one string, newest entry first. */
async function logged(client: { ask(...words: string[]): Promise<string> }): Promise<string[]> {
  const reply = await client.ask("SLOWLOG", "GET", "-1");
  const entries = reply.split(/(?=\*6\r\n:)/).slice(1);
  return entries.map((entry) => {
    const [, words = ""] =
      /^\*6\r\n(?::\d+\r\n){3}\*\d+\r\n(.*)\$\d+\r\n[^\r]*\r\n\$\d+\r\n[^\r]*\r\n$/s.exec(entry) ??
      [];
    return words
      .replaceAll(/\$\d+\r\n/g, "")
      .trimEnd()
      .replaceAll("\r\n", " ");
  });
}

describe("SLOWLOG", () => {
  it("records reads, writes and other commands that reach the threshold, newest first", async () => {
    const test = await startTestServer({ config: EVERYTHING });
    const client = await test.connect();
    await client.ask("CLIENT", "SETNAME", "me");
    await client.ask("SET", "k", "v");
    await client.ask("GET", "k");
    expect(await logged(client)).toEqual(["GET k", "SET k v", "CLIENT SETNAME me"]);
    const [address] = [...test.server.clients()].map((one) => one.address);
    const newest = await client.ask("SLOWLOG", "GET", "1");
    expect(newest).toMatch(/^\*1\r\n\*6\r\n:3\r\n:1700000000\r\n:\d+\r\n\*3\r\n/);
    expect(newest.endsWith(`$${address.length}\r\n${address}\r\n$2\r\nme\r\n`)).toBe(true);
  });

  it("records blocking commands that found data at once", async () => {
    const client = await (await startTestServer({ config: EVERYTHING })).connect();
    await client.ask("RPUSH", "l", "a");
    await client.ask("XADD", "s", "1-1", "f", "v");
    await client.ask("SLOWLOG", "RESET");
    await client.ask("BLPOP", "l", "0");
    await client.ask("XREAD", "BLOCK", "0", "STREAMS", "s", "0");
    expect((await logged(client)).slice(0, 2)).toEqual(["XREAD BLOCK 0 STREAMS s 0", "BLPOP l 0"]);
  });

  it("omits a blocking command whose client disconnected before it was applied", async () => {
    const test = await startTestServer({ config: EVERYTHING });
    const [client, leaving] = [await test.connect(), await test.connect()];
    test.replica.autoCommit = false;
    leaving.write(request("BLPOP", "none", "0"));
    await until(() => test.replica.pending.length === 1);
    leaving.destroy();
    await until(() => [...test.server.clients()].length === 1);
    test.replica.commit();
    expect(await logged(client)).toEqual([]);
  });

  it("records the arguments of CLIENT UNBLOCK, not those of a command that the unblocked client had pipelined", async () => {
    const test = await startTestServer({ config: EVERYTHING });
    const [client, waiting] = [await test.connect(), await test.connect()];
    const id = (await waiting.ask("CLIENT", "ID")).slice(1, -2);
    waiting.write(request("WAIT", "5", "0") + request("AUTH", "default", "canary"));
    await until(() => [...test.server.clients()].some(({ isBlocked }) => isBlocked));
    await client.ask("SLOWLOG", "RESET");
    expect(await client.ask("CLIENT", "UNBLOCK", id)).toBe(":1\r\n");
    expect(await waiting.reply()).toBe(":0\r\n");
    await waiting.reply();
    expect((await logged(client)).join("; ")).toContain(`CLIENT UNBLOCK ${id}`);
    expect((await logged(client)).join("; ")).not.toContain("canary");
  });

  it("records a large read's own arguments, not those of another client that gets an invalidation and resumes while the read runs", async () => {
    const config = { ...EVERYTHING, trackingKeysMax: 1 };
    const test = await startTestServer({ config, limits: { outputChunkBytes: 64 } });
    const [client, reported] = [await test.connect(), await test.connect()];
    await client.ask("XADD", "s", "1-1", "f", "v".repeat(100));
    for (const one of [client, reported]) one.send("HELLO 3", "CLIENT TRACKING on");
    reported.send("GET its");
    await until(() => test.server.tracking.keys.keyCount === 1);
    client.send("CLIENT PAUSE 100000");
    await until(() => test.server.pause.isOn);
    reported.send("AUTH default canary");
    await until(() => [...test.server.clients()].some(({ isBlocked }) => isBlocked));
    client.send("CLIENT UNPAUSE", "GET own", "XREAD BLOCK 0 STREAMS s 0");
    await until(() =>
      test.server.watch.slowLog.newest(20).some(({ words }) => String(words[0]) === "AUTH"),
    );
    const words = test.server.watch.slowLog.newest(20).map((entry) => entry.words.join(" "));
    expect(words.join("; ")).toContain("XREAD BLOCK 0 STREAMS s 0");
    expect(words.join("; ")).not.toContain("canary");
  });

  it("records nothing below the threshold or when disabled", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    for (const slowLogMicroseconds of [10_000_000, -1]) {
      test.change({ slowLogMicroseconds });
      await client.ask("SET", "k", "v");
      await client.ask("CLIENT", "LIST");
      expect(await client.ask("SLOWLOG", "LEN")).toBe(":0\r\n");
    }
  });

  it("keeps the configured number of entries, and continues its IDs after a reset", async () => {
    const test = await startTestServer({ config: { ...EVERYTHING, slowLogLengthMax: 3 } });
    const client = await test.connect();
    for (const word of ["a", "b", "c", "d"]) await client.ask("ECHO", word);
    expect(await client.ask("SLOWLOG", "LEN")).toBe(":3\r\n");
    expect(await logged(client)).toEqual(["SLOWLOG LEN", "ECHO d", "ECHO c"]);
    expect(await client.ask("SLOWLOG", "RESET")).toBe("+OK\r\n");
    expect(await client.ask("SLOWLOG", "GET")).toMatch(/^\*1\r\n\*6\r\n:6\r\n/);
  });

  it("truncates long requests as Redis does", async () => {
    const test = await startTestServer({ config: EVERYTHING });
    const client = await test.connect();
    await client.ask("DEL", ...Array.from({ length: 40 }, (_, index) => String(index)));
    await client.ask("ECHO", "x".repeat(300));
    const [echo, del] = await logged(client);
    expect(echo).toBe(`ECHO ${"x".repeat(128)}... (172 more bytes)`);
    const kept = Array.from({ length: 30 }, (_, index) => index).join(" ");
    expect(del).toBe(`DEL ${kept} ... (10 more arguments)`);
  });

  it("redacts secrets in every command that takes them, including invalid requests", async () => {
    const settings = { isSecret: (name: string) => name === "requirepass" };
    const test = await startTestServer({ config: EVERYTHING, settings });
    const client = await test.connect();
    for (const words of [
      ["AUTH", "canary"],
      ["AUTH", "default", "canary"],
      ["AUTH", "default", "canary", "canary"],
      ["HELLO", "2", "AUTH", "default", "canary", "SETNAME", "x"],
      ["HELLO", "2", "AUTH", "canary"],
      ["ACL", "SETUSER", "x", ">canary"],
      ["ACL", "DRYRUN", "default", "AUTH", "default", "canary"],
      ["COMMAND", "GETKEYS", "AUTH", "default", "canary"],
      ["CONFIG", "SET", "timeout", "1", "requirepass", "canary"],
    ]) {
      await client.ask(...words);
    }
    const lines = await logged(client);
    expect(lines).toContain("CONFIG SET timeout 1 requirepass (redacted)");
    expect(lines).toContain("HELLO 2 AUTH (redacted) (redacted) SETNAME x");
    expect(lines).toContain("ACL SETUSER (redacted) (redacted)");
    expect(lines).toHaveLength(9);
    expect(lines.join("\n")).not.toContain("canary");
  });
});

describe("latency statistics", () => {
  it("include the execution time of writes, both in INFO commandstats and in LATENCY HISTOGRAM", async () => {
    const test = await startTestServer({ config: EVERYTHING });
    const client = await test.connect();
    client.write(request("SET", "k", "v").repeat(5));
    for (let count = 0; count < 5; count++) await client.reply();
    const statistics = await client.ask("INFO", "commandstats");
    expect(statistics).toMatch(/cmdstat_set:calls=5,usec=[1-9]\d*,usec_per_call=\d+\.\d\d,/);
    const histogram = await client.ask("LATENCY", "HISTOGRAM", "set", "nosuch");
    expect(histogram).toMatch(
      /^\*2\r\n\$3\r\nset\r\n\*4\r\n\$5\r\ncalls\r\n:5\r\n\$14\r\nhistogram_usec\r\n/,
    );
    expect(histogram).toMatch(/:5\r\n$/);
  });

  it("record a delay that reaches latency-monitor-threshold, and show it in LATENCY LATEST, HISTORY, GRAPH and DOCTOR", async () => {
    const test = await startTestServer({ config: { latencyThresholdMs: 5000 } });
    const client = await test.connect();
    test.server.watch.delayed("log-sync", 4999);
    expect(await client.ask("LATENCY", "LATEST")).toBe("*0\r\n");
    test.server.watch.delayed("log-sync", 20_000.5);
    test.server.watch.delayed("log-sync", 10_000);
    test.clock.time += 1000;
    test.server.watch.delayed("log-sync", 7000);
    const at = 1_700_000_000;
    expect(await client.ask("LATENCY", "LATEST")).toBe(
      `*1\r\n*4\r\n$8\r\nlog-sync\r\n:${at + 1}\r\n:7000\r\n:20000\r\n`,
    );
    expect(await client.ask("LATENCY", "HISTORY", "log-sync")).toBe(
      `*2\r\n*2\r\n:${at}\r\n:20000\r\n*2\r\n:${at + 1}\r\n:7000\r\n`,
    );
    const graph = await client.ask("LATENCY", "GRAPH", "log-sync");
    expect(graph.split("\r\n")[1]).toBe(
      `log-sync - high 20000 ms, low 7000 ms (all time high 20000 ms)\n${"-".repeat(80)}\n# \n| \n| \n|_\n  \n10\nss\n`,
    );
    expect(await client.ask("LATENCY", "DOCTOR")).toContain("1. log-sync: in 2 seconds, 13500 ms");
    expect(await client.ask("LATENCY", "RESET", "log-sync", "nosuch")).toBe(":1\r\n");
    expect(await client.ask("LATENCY", "GRAPH", "log-sync")).toBe(
      "-ERR No samples available for event 'log-sync'\r\n",
    );
  });
});
