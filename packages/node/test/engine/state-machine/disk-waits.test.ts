/**
 * Tests writes that need a value from disk. Each write runs on two nodes: one has to wait for the disk, and the other has the value
 * cached in memory.
 */
import type { ColdPlace, KeyspaceApi } from "@ferrite/storage";
import { describe, expect, it, vi } from "vitest";
import { REPEATED_RUNS_MAX, WAITS_MAX } from "../../../src/cluster/replica/tiering/cold-wait.ts";
import { PageReadAhead, WALKS_MAX } from "../../../src/cluster/replica/tiering/page-read-ahead.ts";
import { LOADED_COLLECTION_BYTES_MAX } from "../../../src/cluster/replica/tiering/tiering.ts";
import { PREFETCHES_MAX } from "../../../src/cluster/replica/tiering/value-loader.ts";
import { UPCOMING_ENTRIES_MAX } from "../../../src/cluster/replica/tiering/upcoming-entries.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { BatchKind } from "../../../src/engine/state-machine/batch.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../src/engine/state-machine/internal-writes.ts";
import {
  FRUITLESS_COMMANDS_MAX,
  NUMBERED_KEYS_AHEAD,
} from "../../../src/engine/state-machine/scripts/script-read-ahead.ts";
import { encodeGiveBack } from "../../../src/engine/state-machine/waiting-service.ts";
import { REHEARSED_RECORDS_MAX } from "../../../src/engine/state-machine/begun-entry.ts";
import { ColdMachine, request, transaction } from "./cold-machine.ts";
import { WaitingMachine } from "./waiting-machine.ts";

const MIB = 1024 * 1024;
const LONG = "v".repeat(300);

function script(text: string): Buffer {
  return encodeRequest(["EVAL", text, "0"]);
}

function names(count: number, name: (number: number) => string): string[] {
  return Array.from({ length: count }, (_, at) => name(at + 1));
}

class Twins {
  readonly waiting: WaitingMachine;
  readonly cached = new ColdMachine();

  constructor(fill: readonly (string | Buffer)[], coldKeys: readonly string[], hasCache = false) {
    this.waiting = new WaitingMachine(hasCache);
    this.each((node) => {
      node.apply(fill);
      node.moveToDisk(...coldKeys);
      return "";
    });
  }

  apply(...records: (string | Buffer)[]): string {
    return this.each((node) => node.apply(records));
  }

  /** Runs the step on both nodes, and checks that they give the same reply, charge the same work and reach the same state. */
  each(step: (node: ColdMachine) => string | void): string {
    const [one, other] = [this.waiting, this.cached].map((node) => {
      const reply = step(node) ?? "";
      return { reply, workNs: node.machine.budget.workNs, hash: node.machine.stateHash() };
    });
    expect(one).toEqual(other);
    return one.reply;
  }

  /**
   * How often the waiting node paused applying the Raft log for an asynchronous disk read, and how many synchronous (blocking)
   * reads it made.
   */
  get counts(): [pauses: number, blockingReads: number] {
    return [this.waiting.pauses, this.waiting.cold.tier.blockingReads];
  }
}

const LONG_LIST = script(`for i = 1, 20000 do redis.call('RPUSH', 'list', i .. '${LONG}') end`);
const LARGE_HASH = script(`for i = 1, 2000 do redis.call('HSET', 'hash', i, '${LONG}') end`);

function withCollections(): Twins {
  const add = `redis.call('SADD', 'set', m) redis.call('ZADD', 'zset', i * 7919 % 2000, m)`;
  const members = script(`for i = 1, 2000 do local m = i .. '${LONG}' ${add} end`);
  const fill = [LARGE_HASH, members, `RPUSH short ${LONG} ${LONG}`];
  return new Twins(fill, ["hash", "set", "zset", "short"]);
}

describe("applying the Raft log pauses for an asynchronous disk read", () => {
  it("in a plain write, a transaction and an import", () => {
    const twins = new Twins(
      names(3, (at) => `SET k${at} ${LONG}`),
      ["k1", "k2", "k3"],
    );
    expect(twins.apply("INCR n", "APPEND k1 w", "INCR n")).toBe(":1\r\n:301\r\n:2\r\n");
    expect(twins.apply(transaction("INCR n", "APPEND k2 w"))).toBe("*2\r\n:3\r\n:301\r\n");
    const imported = "FERRITE.IMPORT APPLY id 0 1 2 INCR n 3 APPEND k3 w";
    expect(twins.apply("FERRITE.IMPORT BEGIN id", imported, "INCR n")).toBe("+OK\r\n+OK\r\n:5\r\n");
    expect(twins.counts).toEqual([3, 0]);
  });

  it("while it serves a blocked client, which stays in the wait queue meanwhile", () => {
    const twins = new Twins([`RPUSH to ${LONG}`, "BLMOVE from to LEFT LEFT 0"], ["to"]);
    twins.waiting.onPause = () => expect(twins.waiting.machine.waiting.clients.count).toBe(1);
    expect(twins.apply("RPUSH from job", "LPOP to")).toBe(":1\r\n$3\r\njob\r\n");
    expect(twins.counts).toEqual([1, 0]);
  });

  it("while it pushes an element back onto a list, after the blocked client that popped it has disconnected", () => {
    const twins = new Twins([`RPUSH list ${LONG}`], ["list"]);
    expect(twins.apply(encodeGiveBack(["LPUSH", "list", "job"], 0), "LLEN list")).toMatch(/^:1/);
    expect(twins.apply("LPOP list")).toBe("$3\r\njob\r\n");
    expect(twins.counts).toEqual([1, 0]);
  });

  it("while it removes expired hash fields", () => {
    const fill = ["a", "b"].map((key) => `HSETEX ${key} PX 10 FIELDS 1 f ${LONG}`);
    const twins = new Twins([...fill, "HSET a kept 1", "SET gone 1 PX 10"], ["a", "b"]);
    twins.each((node) => {
      node.timeMs += 100;
      node.removeKeys(BatchKind.Expiry, ["gone", "a", "b"]);
    });
    expect(twins.waiting.machine.keyspace.size).toBe(1);
    expect(twins.counts[0]).toBeGreaterThan(0);
    expect(twins.counts[1]).toBe(0);
  });

  it("while it builds the stream for Redis replicas, which still contains each write once", () => {
    const twins = new Twins([LARGE_HASH, `SET a ${LONG}`], ["hash", "a"]);
    const streams = [twins.waiting, twins.cached].map(({ machine }) => {
      const parts: string[] = [];
      const appended = (_id: string, _at: number, bytes: Buffer): void =>
        void parts.push(String(bytes));
      machine.changes.feedListener = { appended, restricted: () => {}, interrupted: () => {} };
      return parts;
    });
    twins.apply(encodeInternalWrite(InternalWrite.RenewFeed, ["stream"]));
    twins.apply(transaction("INCR n", "HPEXPIRE hash 5000 FIELDS 2 7 1900"), "GETEX a PX 100");
    expect(streams[0]).toEqual(streams[1]);
    expect(streams[0].join("").match(/HPEXPIREAT/g)).toHaveLength(1);
    expect(twins.counts[0]).toBeGreaterThan(1);
    expect(twins.counts[1]).toBe(0);
  });

  it("only for writes that may need one, so a write that cannot need one opens no undo journal", () => {
    const twins = new Twins([`SET cold ${LONG}`, "HSET hot f 1"], ["cold"]);
    const { journal } = twins.cached.machine.keyspace;
    let begun = 0;
    const begin = journal.begin.bind(journal);
    journal.begin = (willCommit) => (begun++, begin(willCommit));
    twins.apply("HSET hot f 2", "EXPIRE cold 100", "INCR n");
    expect(begun).toBe(0);
    twins.apply("APPEND cold w");
    expect(begun).toBe(1);
  });
});

describe("reading values ahead from disk", () => {
  const keys = names(1000, (at) => `k${at}x`);
  const fill = keys.map((key) => `SET ${key} ${LONG}`);

  it.each(["#redis.call('GET', key)", "redis.call('APPEND', key, '')"])(
    "makes a script that runs %s on many undeclared keys wait for the disk only twice",
    (length) => {
      const twins = new Twins(fill, keys);
      const text = `local n = 0 for i = 1, 1000 do local key = 'k' .. i .. 'x' n = n + ${length} end return n`;
      expect(twins.apply(script(text))).toBe(":300000\r\n");
      expect([...twins.counts, twins.waiting.cold.tier.loader.diskReads]).toEqual([2, 0, 1000]);
    },
  );

  it("stops a speculative run of a script that loops forever on the placeholders that stand in for values not yet loaded", () => {
    const twins = new Twins([`SET a ${LONG}`, `SET b w${LONG}`], ["a", "b"]);
    const text = `local a = redis.call('GET', 'a') local b = redis.call('GET', 'b')
      local n = 0 while a == b do n = redis.call('INCR', 'n') end return n`;
    const counts: number[] = [];
    const { journal } = twins.waiting.machine.keyspace;
    const rollBack = journal.rollBack.bind(journal);
    journal.rollBack = (willRunAgain) => {
      counts.push(twins.waiting.machine.changes.stamps.count);
      rollBack(willRunAgain);
    };
    expect(twins.apply(script(text))).toBe(":0\r\n");
    expect(counts[1] - counts[0]).toBe(FRUITLESS_COMMANDS_MAX + 1);
  });

  it.each([
    "local c = '0' repeat c = redis.call('HSCAN', 'hash', c)[1] until c == '0'",
    "local c = '0' repeat c = redis.call('SSCAN', 'set', c)[1] until c == '0'",
    "while redis.call('LPOP', 'short') do end",
    "while redis.call('ZCARD', 'zset') > 0 do redis.call('ZPOPMIN', 'zset') end",
  ])(
    "stops a speculative run of a script that keeps asking for the same page that is not yet loaded: %s",
    (loop) => {
      const twins = withCollections();
      const { cold } = twins.waiting.machine.keyspace;
      let reads = 0;
      const readAt = cold.segments.readAt.bind(cold.segments);
      cold.segments.readAt = (place) => (reads++, readAt(place));
      const first = "redis.call('RPUSH', 'short2', 1) redis.call('LPOP', 'short2')";
      expect(twins.apply(script(`${first} ${loop} return 1`))).toBe(":1\r\n");
      expect(reads).toBeLessThan(50_000);
      expect(twins.counts[1]).toBe(0);
    },
  );

  const members = names(2000, (at) => `${at}${LONG}`);
  const fields = names(2000, String);
  it.each([
    ["HDEL", `HDEL hash ${fields.join(" ")}`],
    ["HSET", `HSET hash ${fields.join(" v ")} v`],
    ["HEXPIRE", `HEXPIRE hash 100 FIELDS 2000 ${fields.join(" ")}`],
    ["SREM", `SREM set ${members.join(" ")}`],
    ["ZREM", `ZREM zset ${members.toReversed().join(" ")}`],
    ["a transaction", transaction(...fields.map((field) => `HDEL hash ${field}`))],
    ["a script", script("for i = 1, 2000 do redis.call('HDEL', 'hash', i) end")],
    ["COPY", "COPY hash copy"],
  ])(
    "makes %s wait for the disk only a few times to read all pages of a collection",
    (_name, record) => {
      const twins = withCollections();
      expect(twins.apply(record)).not.toMatch(/^-ERR/);
      expect(twins.counts[0]).toBeLessThan(5);
      expect(twins.counts[1]).toBe(0);
    },
  );

  it("makes SORT wait for the disk only once for all keys of a pattern", () => {
    const twins = new Twins([...fill, `RPUSH ids ${names(1000, String).join(" ")}`], keys);
    expect(twins.apply("SORT ids GET k*x STORE to")).toBe(":1000\r\n");
    expect(twins.counts).toEqual([1, 0]);
  });

  it("makes a traversal of 400 pages wait only a few times, while a single lookup reads one page", () => {
    const twins = new Twins([LONG_LIST, LARGE_HASH], ["list", "hash"]);
    const { store } = twins.waiting.cold;
    expect(twins.apply(script("return #redis.call('HGET', 'hash', 77)"))).toBe(":300\r\n");
    expect([...twins.counts, store.readCount]).toEqual([1, 0, 1]);
    expect(twins.apply("LREM list 0 absent")).toBe(":0\r\n");
    expect(twins.counts[0]).toBeLessThan(12);
    expect(twins.counts[1]).toBe(0);
  });

  it.each([
    ["LRANGE", "for i = 0, n - 1, 500 do redis.call('LRANGE', 'list', i, i + 499) end"],
    ["short ranges", "for i = 0, n - 1, 20 do redis.call('LRANGE', 'list', i, i + 19) end"],
    ["LINDEX from the end", "for i = 1, n, 3 do redis.call('LINDEX', 'list', -i) end"],
    ["LPOP", "for i = 1, n, 100 do redis.call('LPOP', 'list', 100) end"],
  ])(
    "keeps the page reads of a script that walks a list with %s within a constant factor of one run",
    (_name, loop) => {
      for (const count of [4000, 40_000]) {
        const twins = new Twins([LONG_LIST, LONG_LIST], ["list"]);
        const reads = [twins.waiting, twins.cached].map(({ machine }) =>
          vi.spyOn(machine.keyspace.cold.segments, "readAt"),
        );
        expect(twins.apply(script(`local n = ${count} ${loop} return 1`))).toBe(":1\r\n");
        expect(twins.counts[1]).toBe(0);
        const [waiting, cached] = reads.map(({ mock }) => mock.calls.length);
        expect(waiting).toBeLessThan(2.5 * cached);
      }
    },
  );

  it("reads ahead in a list whose elements are much longer than a page", () => {
    const fill = "for i = 1, 100 do redis.call('RPUSH', 'list', i .. string.rep('v', 100000)) end";
    const twins = new Twins([script(fill)], ["list"]);
    expect(twins.apply("LREM list 0 absent")).toBe(":0\r\n");
    expect(twins.counts[0]).toBeLessThan(10);
  });

  it("stays ahead of a consumer that pops a long list over many requests", () => {
    const twins = new Twins([LONG_LIST], ["list"], true);
    for (let count = 0; count < 200; count++) twins.waiting.apply(["LPOP list 100"]);
    expect(twins.waiting.machine.keyspace.size).toBe(0);
    expect(twins.counts[0]).toBeLessThan(20);
  });

  it("loads the pages for a batch of writes concurrently, so that the batch waits only once", () => {
    const twins = new Twins([LARGE_HASH], ["hash"], true);
    twins.apply(...names(30, (at) => `HSET hash ${at * 50} new`));
    expect(twins.counts).toEqual([1, 0]);
  });

  it("runs up to REHEARSED_RECORDS_MAX writes of a log entry speculatively at a time, to find the pages that they need", () => {
    const twins = new Twins([LARGE_HASH], ["hash"], true);
    const repeated = names(REHEARSED_RECORDS_MAX, () => "HSET hash 1 new");
    twins.apply(...repeated, "HSET hash 700 new", "HSET hash 1400 new", "HSET hash 2000 new");
    expect(twins.counts).toEqual([2, 0]);
  });

  it("stops following a sequential traversal after WALKS_MAX unrelated pages were requested", () => {
    const place = (offsetBytes: number) =>
      ({ segmentId: 1, offsetBytes, lengthBytes: 16_000 }) as ColdPlace;
    const placesAfter = ({ offsetBytes }: ColdPlace, bytesMax: number) =>
      bytesMax === 0
        ? { places: [], next: place(offsetBytes + 1) }
        : { places: [1, 2].map((step) => place(offsetBytes + step)), next: null };
    const keyspace = { cold: { pages: { placesAfter } } } as unknown as KeyspaceApi;
    const aheadAfter = (others: number): number => {
      const readAhead = new PageReadAhead();
      for (let at = 0; at <= others; at++) readAhead.after(keyspace, place(at * 10), MIB);
      return readAhead.after(keyspace, place(1), MIB).length;
    };
    expect([WALKS_MAX - 1, WALKS_MAX].map(aheadAfter)).toEqual([2, 0]);
  });

  it("has at most PREFETCHES_MAX disk reads in flight for log entries that are not committed yet", () => {
    const { waiting } = new Twins(fill, keys, true);
    waiting.cold.store.finish();
    const records = keys.map((key) => request(`APPEND ${key} w`));
    waiting.cold.tiering.upcoming.add([waiting.entry(BatchKind.Commands, records)]);
    expect(waiting.cold.tier.loader.diskReads).toBe(PREFETCHES_MAX);
  });

  it("does not load a collection that is larger than LOADED_COLLECTION_BYTES_MAX as a whole, as a search index or a slot move would request", () => {
    const { waiting } = new Twins([LONG_LIST, LONG_LIST, LARGE_HASH], ["list", "hash"]);
    const { store, tiering } = waiting.cold;
    store.finish();
    expect(tiering.facts().coldBytes).toBeGreaterThan(LOADED_COLLECTION_BYTES_MAX);
    expect(tiering.lackingBytes("list")).toBe(0);
    expect(tiering.lackingBytes("hash")).toBeGreaterThan(600_000);
  });

  it("predicts the next keys of scripts that use consecutively numbered keys", () => {
    const jobs = names(3 * NUMBERED_KEYS_AHEAD, (at) => `job:${at}`);
    const twins = new Twins(
      jobs.map((key) => `HSET ${key} data ${LONG}`),
      jobs,
      true,
    );
    const take = script("return redis.call('HSET', 'job:' .. redis.call('INCR', 'n'), 'done', 1)");
    for (const _job of jobs) twins.waiting.apply([take]);
    expect([...twins.counts, twins.waiting.cold.tier.loader.diskReads]).toEqual([
      2,
      0,
      jobs.length,
    ]);
  });
});

describe("a request stops pausing and reads its remaining values synchronously", () => {
  /** A script follows keys that name each other, so that no read-ahead can help. */
  function followChain(count: number, prefix = ""): Twins {
    const keys = names(count, (at) => `k${at}x`);
    const twins = new Twins(
      keys.map((key, at) => `SET ${key} k${at + 2}x,${LONG}`),
      keys,
    );
    const text = `${prefix} local key, n = 'k1x', 0
      repeat local value = redis.call('GET', key) n = n + 1 local last = key
        key = value and value:match('[^,]*') assert(key ~= last) until not key return n`;
    expect(twins.apply(script(text))).toBe(`:${count + 1}\r\n`);
    return twins;
  }

  it("once repeating a script costs more than its waits do", () => {
    expect(followChain(20).counts).toEqual([20, 0]);
    const [pauses, blockingReads] = followChain(1000).counts;
    expect(pauses + blockingReads).toBe(1000);
    expect(pauses).toBeLessThan(WAITS_MAX);
  });

  it("once it has repeated a slow script REPEATED_RUNS_MAX times", () => {
    const [pauses] = followChain(100, "for i = 1, 1e6 do end redis.call('PING')").counts;
    expect(pauses).toBe(REPEATED_RUNS_MAX + 1);
  });

  it("after it has waited for the disk WAITS_MAX times", () => {
    const { waiting } = new Twins([`SET cold ${LONG}`], ["cold"]);
    const { store, tier, tiering } = waiting.cold;
    store.finish();
    const { keyspace } = waiting.machine;
    const place = keyspace.cold.placeOf(keyspace.find(Buffer.from("cold"), 0, 4, 0))!;
    const wait = tiering.newWait();
    wait.waits = WAITS_MAX - 1;
    wait.begin();
    expect(() => tier.read(place)).toThrow("not in memory");
    wait.waits++;
    wait.end();
    wait.begin();
    expect(String(tier.read(place))).toBe(LONG);
    expect(tier.blockingReads).toBe(1);
  });

  it("once it holds 64 MiB of loaded values in memory, which may be far more than the cache's size", () => {
    const keys = names(9, (at) => `k${at}x`);
    const twins = new Twins(
      keys.map((key) => `SETRANGE ${key} ${9 * MIB} v`),
      keys,
      true,
    );
    twins.waiting.cold.maxMemoryBytes = 16 * MIB;
    const text = "for i = 1, 9 do redis.call('GETBIT', 'k' .. i .. 'x', 0) end return 1";
    expect(twins.apply(script(text))).toBe(":1\r\n");
    expect(twins.counts[1]).toBe(2);
    expect(twins.waiting.cold.tiering.facts().cacheMisses).toBe(9);
  });
});

describe("an entry that is in the Raft log but not applied yet", () => {
  function withUpcoming(...records: (string | Buffer)[]) {
    const { waiting: node } = new Twins([`SET cold ${LONG}`, "SET hot 1"], ["cold"], true);
    node.cold.store.finish();
    const bytes = records.map((one) => (typeof one === "string" ? request(one) : one));
    const entry = node.entry(BatchKind.Commands, bytes);
    const { cold } = node;
    cold.tiering.upcoming.add([entry]);
    cold.readIndex = entry.index;
    const spares = (key: string): boolean => cold.tiering.isUnchangedSinceApply(key, false);
    return { node, cold, entry, spares };
  }

  it("has its values read from disk before it is committed", () => {
    const { node, cold, entry } = withUpcoming("APPEND cold w");
    cold.store.finish();
    expect([cold.tiering.gate.admits(entry, node.machine), cold.store.readCount]).toEqual([
      true,
      1,
    ]);
  });

  it("delays lease reads only for the keys that it writes", () => {
    const { spares } = withUpcoming("APPEND cold w", transaction("GET hot", "RENAME a b"));
    expect(["hot", "cold", "a", "b"].map(spares)).toEqual([true, false, false, false]);
  });

  it.each([
    ["a script", script("return 1")],
    ["FLUSHALL", "FLUSHALL"],
    ["SWAPDB in a transaction", transaction("SWAPDB 0 1")],
    ["an internal write", encodeGiveBack(["LPUSH", "list", "job"], 0)],
  ])("delays lease reads of all keys if it contains %s", (_name, record) => {
    expect(withUpcoming(record).spares("hot")).toBe(false);
  });

  it("delays reads of all keys if the node has no lease, or if not all entries up to the read index are tracked", () => {
    const { cold, entry, spares } = withUpcoming("APPEND cold w");
    for (cold.readIndex of [Infinity, entry.index + 1]) expect(spares("hot")).toBe(false);
    cold.readIndex = entry.index;
    cold.tiering.upcoming.add([{ ...entry, term: 0 }]);
    expect(spares("hot")).toBe(false);
    for (let count = 0; count <= UPCOMING_ENTRIES_MAX; count++) {
      cold.tiering.upcoming.add([{ ...entry, index: (cold.readIndex = entry.index + count) }]);
      expect(spares("hot")).toBe(count < UPCOMING_ENTRIES_MAX);
    }
  });

  it("delays reads of a key that it may change indirectly, by serving a blocked BLMOVE", () => {
    const { node, cold } = withUpcoming("APPEND cold w");
    node.apply(["BLMOVE from to LEFT LEFT 0"]);
    const entry = node.entry(BatchKind.Commands, [request("RPUSH from job")]);
    cold.tiering.upcoming.add([entry]);
    cold.readIndex = entry.index;
    expect(cold.tiering.isUnchangedSinceApply("to", true)).toBe(false);
    expect(cold.tiering.isUnchangedSinceApply("hot", false)).toBe(true);
  });
});
