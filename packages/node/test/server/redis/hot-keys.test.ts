import { describe, expect, it } from "vitest";
import {
  HeaviestKeys,
  KEPT_KEYS,
  KEY_NAME_BYTES_MAX,
  keyId,
} from "../../../src/server/monitoring/hot-keys.ts";
import { request } from "./support/raw-client.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";

function bytesByKey({ server }: TestServer): Record<string, number> {
  const { byNet } = server.watch.hotKeys.report()!;
  return Object.fromEntries(byNet.map(({ name, weight }) => [String(name), weight]));
}

describe("HOTKEYS", () => {
  it("times every call of a fast command while tracking is on, but not before HOTKEYS START or after HOTKEYS STOP", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const timesEveryCall = (): boolean =>
      test.server.watch.times({ isBrief: true, calls: 1 } as never, 1);
    expect(timesEveryCall()).toBe(false);
    await client.ask("HOTKEYS", "START", "METRICS", "2", "CPU", "NET");
    test.change({ slowLogMicroseconds: 20_000 });
    for (let call = 0; call < 100; call++) await client.ask("GET", "k");
    await client.ask("HOTKEYS", "STOP");
    expect(timesEveryCall()).toBe(false);
    await client.ask("GET", "k");
    expect(bytesByKey(test)).toEqual({ k: 100 * (request("GET", "k").length + "$-1\r\n".length) });
    expect(test.server.watch.hotKeys.report()!.byCpu[0].weight).toBeGreaterThan(0);
  });

  it("stops tracking after its DURATION, even if no request arrives", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("HOTKEYS", "START", "METRICS", "1", "NET", "DURATION", "2");
    test.clock.time += 1999;
    await client.ask("GET", "in-time");
    test.clock.time += 500;
    await client.ask("GET", "late");
    expect(Object.keys(bytesByKey(test))).toEqual(["in-time"]);
    expect(test.server.watch.hotKeys.report()!.durationMs).toBe(2000);
    expect(await client.ask("HOTKEYS", "START", "METRICS", "1", "NET", "DURATION", "1")).toBe(
      "+OK\r\n",
    );
    test.clock.time += 1000;
    test.server.runMaintenance();
    expect(test.server.watch.hotKeys.isOn).toBe(false);
  });

  it("attributes only the sampled calls to keys, and all calls to the total", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("HOTKEYS", "START", "METRICS", "1", "NET", "SAMPLE", "4");
    for (let call = 0; call < 1000; call++) await client.ask("GET", "k");
    const callBytes = request("GET", "k").length + "$-1\r\n".length;
    expect(test.server.watch.hotKeys.report()!.all.bytes).toBe(1000 * callBytes);
    // About 250 calls are sampled. The bounds are seven standard deviations from that mean, so that the test does not fail by
    // chance.
    expect(bytesByKey(test)["k"] / callBytes).toBeGreaterThan(150);
    expect(bytesByKey(test)["k"] / callBytes).toBeLessThan(350);
  });
});

describe("the tracker of the most heavily used keys", () => {
  it("finds the heavy keys among very many rarely used keys, with bounded memory and a bounded error", () => {
    const keys = new HeaviestKeys();
    const LIGHT_KEYS = 100 * KEPT_KEYS;
    for (let index = 0; index < LIGHT_KEYS; index++) {
      keys.add(`light:${index}`, 1 + (index % 3));
      if (index % 128 === 0) keys.add("steady", 1);
      if (index >= LIGHT_KEYS - 500) keys.add("late", 1);
    }
    const top = keys.top(Infinity);
    expect(top.length).toBeLessThanOrEqual(2 * KEPT_KEYS);
    expect(top.slice(0, 2).map(({ name }) => String(name))).toEqual(["steady", "late"]);
    for (const [rank, weight] of [LIGHT_KEYS / 128, 500].entries()) {
      expect(top[rank].weight).toBeLessThanOrEqual(weight);
      expect(top[rank].weight).toBeGreaterThanOrEqual(weight - keys.totalWeight / KEPT_KEYS);
    }
  });

  it("truncates long key names without merging different keys", () => {
    const keys = new HeaviestKeys();
    const prefix = "\u00ff".repeat(KEY_NAME_BYTES_MAX);
    const long = prefix + "x".repeat(1_000_000);
    const ids = [prefix, `${long}a`, `${long}b`].map((name) => keyId(Buffer.from(name, "latin1")));
    for (const [index, id] of ids.entries()) keys.add(id, 3 - index);
    expect(Math.max(...ids.map(({ length }) => length))).toBeLessThan(KEY_NAME_BYTES_MAX + 100);
    const truncated = `${prefix}... (1000001 more bytes)`;
    expect(keys.top(10).map(({ name, weight }) => [name.toString("latin1"), weight])).toEqual([
      [prefix, 3],
      [truncated, 2],
      [truncated, 1],
    ]);
  });
});
