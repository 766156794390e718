import { describe, expect, it } from "vitest";
import { BatchKind } from "../../../src/engine/state-machine/batch.ts";
import { writeCeiling } from "../../../src/engine/state-machine/budget/budget.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { spillChanged } from "../../../src/engine/state-machine/spills.ts";
import { ColdMachine, transaction } from "./cold-machine.ts";

const MIB = 1024 * 1024;
const MAX_MEMORY_BYTES = 16 * MIB;
/** When no disk quota is left, the state machine limits the data in memory to 15/16 of `maxmemory`. */
const LIMIT_BYTES = 15 * MIB;
const KEYS = Array.from({ length: 20 }, (_, at) => `k${at}`);
const LONG = "x".repeat(3000);

const words = (count: number, word: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => word(at)).join(" ");
const member = (at: number): string => String(at).padEnd(100, "m");
const script = (text: string, key: string): Buffer => encodeRequest(["EVAL", text, "0", key]);

/**
 * Creates a state machine with the values of all `KEYS` on disk, `maxdisk` set to 0, and `freeBytes` of memory left below the
 * limit.
 */
function coldMachine(create: (key: string) => string, freeBytes: number): ColdMachine {
  const cold = new ColdMachine();
  const { keyspace, settings } = cold.machine;
  cold.apply(KEYS.map(create));
  spillChanged(
    keyspace,
    KEYS.map((key) => ({ key: Buffer.from(key), database: 0 })),
    256,
  );
  keyspace.cold.segments.seal();
  cold.apply([`SETRANGE filler ${LIMIT_BYTES - freeBytes - keyspace.sizes.totalBytes} x`]);
  settings.change(["maxdisk", "0"]);
  cold.ceilingBytes = writeCeiling(MAX_MEMORY_BYTES, { processBytes: Infinity, heapBytes: 0 });
  return cold;
}

const packedHash = (key: string): string =>
  `HSET ${key} ${words(100, (at) => `f${at} ${"v".repeat(60)}`)}`;
const session = (key: string): string => `HSET ${key} a 1 b 2 cart ${LONG}`;
const list = (key: string): string => `RPUSH ${key} ${words(400, member)}`;
const set = (key: string): string => `SADD ${key} ${words(400, member)}`;

describe("at the memory limit, a write to a value on disk leaves that value on disk", () => {
  it.each<[string, (key: string) => string, (key: string) => string | Buffer]>([
    ["HDEL of a packed hash", packedHash, (key) => `HDEL ${key} f1`],
    ["HDEL of a hash that is stored in pages", session, (key) => `HDEL ${key} a`],
    ["HEXPIRE that converts a packed hash", packedHash, (key) => `HEXPIRE ${key} 99 FIELDS 1 f1`],
    ["LPOP", list, (key) => `LPOP ${key}`],
    ["LREM", list, (key) => `LREM ${key} 0 ${member(200)}`],
    ["SREM", set, (key) => `SREM ${key} ${words(20, member)}`],
    [
      "SMOVE that splits a storage page of the set",
      (key) => `${set(key)}${key}`,
      (key) => `SMOVE ${key} k${(Number(key.slice(1)) + 1) % 20} ${member(399)}${key}`,
    ],
    [
      "ZPOPMIN",
      (key) => `ZADD ${key} ${words(400, (at) => `${at} ${member(at)}`)}`,
      (key) => `ZPOPMIN ${key}`,
    ],
    [
      "JSON.DEL",
      (key) => `JSON.SET ${key} $ {"a":1,"b":"${LONG}"}`,
      (key) => `JSON.DEL ${key} $.a`,
    ],
    [
      "a transaction that also renames the key",
      packedHash,
      (key) => transaction(`HDEL ${key} f1`, `RENAME ${key} new${key}`),
    ],
    ["a script", session, (key) => script("return redis.call('HDEL', ARGV[1], 'a')", key)],
  ])("%s", (_name, create, change) => {
    const [roomy, full, replica] = [MIB, -1, -1].map((free) => coldMachine(create, free));
    const { sizes } = full.machine.keyspace;
    const before = [roomy, full].map(({ machine }) => machine.keyspace.sizes.totalBytes);
    full.rehearses = true;
    const replies = full.apply(KEYS.map(change));
    expect(replies).not.toContain("-");
    expect(replies).toBe(roomy.apply(KEYS.map(change)));
    const returnedBytes = roomy.machine.keyspace.sizes.totalBytes - before[0];
    expect(returnedBytes).toBeGreaterThan(KEYS.length * 2000);
    expect(sizes.totalBytes - before[1]).toBeLessThan(returnedBytes / 8);
    replica.apply(KEYS.map(change), false);
    full.restart();
    expect(replica.machine.stateHash()).toBe(full.machine.stateHash());
    full.machine.keyspace.checkInvariants();
  });
});

it("on-disk values that a write modifies move into memory until the memory limit is reached", () => {
  const cold = coldMachine(session, 16_000);
  cold.apply(KEYS.map((key) => `HDEL ${key} a`));
  const { keyspace } = cold.machine;
  expect(keyspace.sizes.totalBytes).toBeGreaterThan(LIMIT_BYTES - 4000);
  expect(keyspace.sizes.totalBytes).toBeLessThanOrEqual(LIMIT_BYTES);
});

it("on-disk values that a write modifies move into memory even beyond the memory limit, if disk quota is left for moving other values out", () => {
  const cold = coldMachine(session, -MIB);
  cold.machine.settings.change(["maxdisk", String(MIB)]);
  cold.apply(KEYS.map((key) => `HDEL ${key} a`));
  expect(cold.machine.keyspace.cold.segments.count).toBe(0);
});

it("a queue on disk can be drained at the memory limit", () => {
  const cold = coldMachine(list, -MIB);
  for (let at = 0; at < 400; at++)
    expect(cold.apply(["LPOP k0"])).toBe(`$100\r\n${member(at)}\r\n`);
  expect(cold.apply(["DEL k0"])).toBe(":0\r\n");
});

it("a large in-memory value that is renamed over an on-disk value is not moved to disk when no disk quota is left", () => {
  const cold = coldMachine(packedHash, -MIB);
  cold.apply(["RENAME filler k0"]);
  expect(cold.machine.keyspace.cold.segments.liveBytes).toBeLessThan(MIB);
});

it("a hash stays on disk when one of its fields expires, although memory is free", () => {
  const cold = coldMachine((key) => `HSETEX ${key} PX 500 FIELDS 1 code 1`, MIB);
  cold.apply(KEYS.map(session));
  const { keyspace } = cold.machine;
  spillChanged(
    keyspace,
    KEYS.map((key) => ({ key: Buffer.from(key), database: 0 })),
    256,
  );
  cold.timeMs += 1000;
  cold.removeKeys(BatchKind.Expiry, KEYS);
  expect(cold.apply(["HDEL k0 code"])).toBe(":0\r\n");
  expect(keyspace.cold.segments.count).toBe(KEYS.length);
});

describe("a request that would load far more data from disk than the memory limit allows is stopped and rolled back", () => {
  const keys = Array.from({ length: 80 }, (_, at) => `big${at}`);
  it.each([
    ["a script", script("for i = 0, 79 do redis.call('JSON.DEL', ARGV[1] .. i, '$.a') end", "big")],
    ["a transaction", transaction(...keys.map((key) => `JSON.DEL ${key} $.a`))],
  ])("%s", (_name, request) => {
    const cold = coldMachine(session, 0);
    const { keyspace, settings } = cold.machine;
    settings.change(["request-work-limit", "60000"]);
    for (const key of keys) {
      cold.apply([`JSON.SET ${key} $ {"a":1,"b":"${"x".repeat(MIB)}"}`]);
      spillChanged(keyspace, [{ key: Buffer.from(key), database: 0 }], 256);
    }
    expect(cold.apply([request])).toMatch(/memory limit.*undone/);
    expect(keyspace.sizes.totalBytes).toBeLessThan(LIMIT_BYTES + MIB);
  });
});
