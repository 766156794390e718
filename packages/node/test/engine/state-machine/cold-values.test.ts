import { describe, expect, it } from "vitest";
import { COLD_READ_NS } from "../../../src/engine/commands/costs.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { BatchKind } from "../../../src/engine/state-machine/batch.ts";
import {
  FORESEEN_WAITERS_MAX,
  NEEDED_BYTES_MAX,
} from "../../../src/engine/state-machine/needed-values.ts";
import { FREE_KEYS_MAX } from "../../../src/engine/state-machine/scripts/script-read-ahead.ts";
import { SEGMENT_BYTES_MAX, SEGMENT_BYTES_MIN } from "../../../src/engine/state-machine/spills.ts";
import { encodeClaim } from "../../../src/engine/state-machine/waiting-service.ts";
import { ColdMachine, request, transaction } from "./cold-machine.ts";

const LONG = "v".repeat(300);
const MANY = Array.from({ length: 100 }, (_, at) => `${at} member${at}`).join(" ");

/** Creates a node with strings of the given lengths, all of which have been moved to disk. */
function withStrings(lengths: Readonly<Record<string, number>>, level?: number): ColdMachine {
  const node = new ColdMachine(undefined, level);
  node.apply(Object.entries(lengths).map(([key, bytes]) => `SETRANGE ${key} ${bytes - 1} v`));
  node.moveToDisk(...Object.keys(lengths));
  return node;
}

function predictedReads(node: ColdMachine, line: string): [count: number, isIncomplete: boolean] {
  const { places, isIncomplete } = node.needed(node.entry(BatchKind.Commands, [request(line)]));
  return [places.length, isIncomplete];
}

/** Returns the number of disk reads that the request was charged for, assuming that its other costs are negligible. */
function chargedReads(node: ColdMachine, record: string | Buffer): number {
  expect(node.apply([record])).not.toMatch(/^-/);
  return Math.floor(node.machine.budget.workNs / COLD_READ_NS);
}

function script(text: string, ...keys: string[]): Buffer {
  return encodeRequest(["EVAL", text, String(keys.length), ...keys]);
}

describe("a Raft log entry that moves values to disk (a Spill entry)", () => {
  it("moves only as many values as fit into maxdisk, and raising maxdisk clears the `isExhausted` flag", () => {
    const node = new ColdMachine();
    const { settings, keyspace } = node.machine;
    settings.change(["maxdisk", "600"]);
    node.apply(["a", "b", "c"].map((key) => `SET ${key} ${LONG}`));
    node.spill(["a", "missing", "a", "b", "c"], { isExhausted: true });
    node.spill([], { compacts: true });
    expect(keyspace.cold.segments).toMatchObject({ count: 2, isExhausted: true });
    settings.change(["maxdisk", "900"]);
    expect(keyspace.cold.segments.isExhausted).toBe(false);
  });

  it("stops the node if its segment size is out of range", () => {
    new ColdMachine().spill([], { segmentBytes: SEGMENT_BYTES_MAX });
    for (const segmentBytes of [SEGMENT_BYTES_MIN - 1, SEGMENT_BYTES_MAX + 1]) {
      expect(() => new ColdMachine().spill([], { segmentBytes })).toThrow(/cannot be read/);
    }
  });
});

describe("the values that are loaded from disk before a Raft log entry is applied", () => {
  it("exclude values that the entry only replaces or deletes, and values of which it needs only the metadata", () => {
    const node = withStrings({ a: 300, b: 300 });
    for (const line of ["SET a x", "MSET a x b y", "DEL a b", "EXPIRE a 5", "SETNX a x"]) {
      expect(predictedReads(node, line), line).toEqual([0, false]);
    }
    expect(predictedReads(node, "RENAME a b")).toEqual([0, true]);
  });

  it("are limited to NEEDED_BYTES_MAX in total, unless the first value alone is larger", () => {
    const node = withStrings({ large: NEEDED_BYTES_MAX + 1, small: 300 });
    expect(predictedReads(node, "BITOP OR to large small")).toEqual([1, true]);
    expect(predictedReads(node, "BITOP OR to small large")).toEqual([1, true]);
    expect(predictedReads(node, "BITOP OR to small small")).toEqual([2, false]);
  });

  it.each(["ZRANGEBYSCORE sorted 0 5", "GEOSEARCH sorted FROMLONLAT 0 0 BYRADIUS 1 km"])(
    "include the values that every node needs to estimate the cost of %s in a transaction",
    (line) => {
      const node = new ColdMachine();
      node.apply([`ZADD sorted ${MANY}`]);
      node.moveToDisk("sorted");
      node.apply([transaction("SET x 1", line)], false);
      expect(node.unforeseenReads).toBe(0);
    },
  );

  it.each(["this node", "another node"])(
    "include the destination of a blocked BLMOVE when the element for it is pushed through %s",
    (where) => {
      const node = new ColdMachine();
      node.apply([`RPUSH to ${LONG}`, "BLMOVE from to LEFT LEFT 0"]);
      node.moveToDisk("to");
      node.timeMs += 1000;
      if (where === "another node") {
        node.origin = 2;
        node.apply(["RPUSH from job"]);
        node.origin = 1;
        node.apply([encodeClaim([...node.machine.waiting.clients.all()][0], 0)]);
      } else node.apply(["RPUSH from job"]);
      expect(node.unforeseenReads).toBe(0);
      expect(node.apply(["LPOP to"])).toBe("$3\r\njob\r\n");
    },
  );

  it("include the BLMOVE destinations of only the first FORESEEN_WAITERS_MAX clients that are blocked on a key", () => {
    const node = new ColdMachine();
    const keys = Array.from({ length: FORESEEN_WAITERS_MAX + 1 }, (_, at) => `to${at}`);
    node.apply(keys.flatMap((key) => [`RPUSH ${key} ${LONG}`, `BLMOVE from ${key} LEFT LEFT 0`]));
    node.moveToDisk(...keys);
    expect(predictedReads(node, "RPUSH from job")).toEqual([FORESEEN_WAITERS_MAX, false]);
  });
});

describe("the work budget for reading values from disk", () => {
  const reads = (...keys: string[]): string =>
    `for i = 1, 10 do ${keys.map((key) => `redis.call('GETBIT', '${key}', 0)`).join(" ")} end`;

  it("charges a script no disk reads for the first FREE_KEYS_MAX keys that it accesses without declaring them in KEYS", () => {
    const count = FREE_KEYS_MAX + 1000;
    const node = withStrings(
      Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${at}`, 300])),
    );
    const readsOf = (keys: number): number =>
      chargedReads(node, script(`for i = 0, ${keys - 1} do redis.call('GETBIT', 'k' .. i, 0) end`));
    expect(readsOf(FREE_KEYS_MAX)).toBeLessThan(1000);
    expect(readsOf(count) - readsOf(FREE_KEYS_MAX)).toBeGreaterThan(1000);
  });

  it("charges a script, below feature level 12, once for a small value that is not declared in KEYS, and never for a declared one", () => {
    const node = withStrings({ a: 300, b: 300 }, 11);
    const base = chargedReads(node, script(reads("a", "b"), "a", "b"));
    expect(base).toBeLessThan(2);
    expect(chargedReads(node, script(reads("a", "b"))) - base).toBeOneOf([1, 2]);
  });

  it("charges a script, below feature level 12, for every read of a value that is too large to stay in the cache", () => {
    const node = withStrings({ large: 1_000_000, declared: 300 }, 11);
    // Each of the ten reads of a megabyte is charged as 21 minimal disk reads.
    expect(chargedReads(node, script(reads("large", "declared"), "declared"))).toBeGreaterThan(200);
  });

  it("charges for a value that is declared in KEYS but was not loaded in advance because it exceeded NEEDED_BYTES_MAX", () => {
    const node = withStrings({ first: NEEDED_BYTES_MAX, second: 1_000_000 });
    const text = reads("first", "second");
    expect(chargedReads(node, script(text, "first", "second"))).toBeGreaterThan(200);
  });

  it("charges SORT one disk read each time that its GET pattern names a key on disk", () => {
    const node = withStrings({ "w:1": 300 });
    node.apply([`RPUSH ids${" 1".repeat(10)} 2`]);
    expect(chargedReads(node, "SORT ids BY nosort GET w:* STORE to")).toBe(10);
  });
});
