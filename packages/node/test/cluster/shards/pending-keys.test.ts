/** Large values of every type are copied between two keyspaces with different hash seeds while commands change them. */
import { Keyspace, KeyspaceError } from "@ferrite/storage";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import {
  CollectedBytes,
  finish,
  snapshotOf,
} from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { PendingKeys, withoutKey, type Batch } from "../../../src/cluster/shards/pending-keys.ts";
import {
  BLESSED,
  CHUNK,
  readMovedKeys,
  storeMovedKey,
} from "../../../src/engine/state-machine/shards/moved-keys.ts";
import { KeyspaceClient, type Answer } from "../../engine/commands/keyspace-client.ts";

const FRAME_BYTES = 1024 * 1024;
const TARGET_SEED = 77;

class Move {
  readonly clock = { nowMs: 1_800_000_000_000 };
  readonly source = new KeyspaceClient({ nowMs: () => this.clock.nowMs });
  readonly target = new KeyspaceClient({ nowMs: () => this.clock.nowMs });
  readonly pending: PendingKeys;
  sentBytes = 0;

  constructor(chunkBytes: number) {
    const { clock } = this;
    this.target.evaluator.keyspace = new Keyspace({ hashSeed: TARGET_SEED });
    const machine = {
      keyspace: this.source.evaluator.keyspace,
      get expiryTimeMs() {
        return clock.nowMs;
      },
    };
    this.pending = new PendingKeys(machine, FRAME_BYTES, chunkBytes);
  }

  /** Runs a command on the source, and marks the keys `k` and `other` as changed if the command names them. */
  write(line: string): Answer {
    this.source.evaluator.keyspace.makeRoom();
    const words = line.split(" ");
    for (const key of ["k", "other"]) if (words.includes(key)) this.pending.add(key);
    return this.source.ask(line);
  }

  /** Sends one batch from the source to the target. A batch holds at most one chunk of a large value's elements. */
  step(): void {
    const batch: Batch = { records: [], costBytes: 0, keyCount: 0 };
    expect(this.pending.fillBatch(batch)).toBeTypeOf("boolean");
    const { keyspace } = this.target.evaluator;
    const { nowMs } = this.clock;
    const bytes = Buffer.concat(batch.records);
    this.sentBytes += bytes.length;
    for (const moved of readMovedKeys(bytes, true)) {
      const { key, type, value, expireAtMs } = moved;
      keyspace.makeRoom();
      if (type === BLESSED) {
        keyspace.blessed.set(keyspace.find(key.buffer, key.start, key.end, nowMs), true);
      } else if (type !== CHUNK) {
        keyspace.remove(key.buffer, key.start, key.end, nowMs);
        if (type !== null) storeMovedKey(keyspace, moved, { type, nowMs, featureLevel: 11 });
      } else if (keyspace.largeValues.import(key, value, nowMs) === "finished") {
        keyspace.setExpireAt(keyspace.find(key.buffer, key.start, key.end, nowMs), expireAtMs);
      }
    }
  }

  drain(): void {
    for (let steps = 0; this.pending.size > 0; steps++) {
      expect(steps).toBeLessThan(100_000);
      this.step();
    }
  }

  /** Checks that chunks which arrive during a snapshot do not alter that snapshot, and then restarts the target from a new snapshot. */
  restartTarget(): void {
    const { evaluator } = this.target;
    const hash = evaluator.keyspace.stateHash();
    const snapshot = evaluator.keyspace.beginSnapshot();
    this.step();
    this.step();
    expect(loaded(finish(snapshot, new CollectedBytes())).stateHash()).toBe(hash);
    evaluator.keyspace = loaded(snapshotOf(evaluator.keyspace));
  }

  /** Completes the move, and returns the number of bytes sent in the final phase, in which the slots would be frozen. */
  finish(): number {
    const before = this.sentBytes;
    this.pending.finishLargeValues();
    this.drain();
    this.pending.close();
    this.target.evaluator.keyspace.checkInvariants();
    for (const key of ["k", "other"]) {
      expect(contentsOf(this.target, key)).toEqual(contentsOf(this.source, key));
    }
    return this.sentBytes - before;
  }
}

function loaded(snapshot: Buffer): Keyspace {
  const keyspace = new Keyspace({ hashSeed: TARGET_SEED });
  const restore = keyspace.restore();
  restore.write(snapshot);
  restore.end();
  return keyspace;
}

/**
 * Reads everything about a key. Members of sets, hashes and sorted sets are also looked up one by one, which fails if the target
 * did not rehash them with its own seed.
 */
function contentsOf(client: KeyspaceClient, key: string): unknown {
  const ask = (line: string): Answer => client.ask(line.replace(" KEY", ` ${key}`));
  const each = (list: string, ...lines: string[]): unknown =>
    (ask(list) as string[])
      .toSorted()
      .map((name) => [name, ...lines.map((line) => ask(`${line} ${name}`))]);
  const readers: Record<string, (() => unknown) | undefined> = {
    none: () => null,
    string: () => ask("GET KEY"),
    list: () => ask("LRANGE KEY 0 -1"),
    set: () => each("SMEMBERS KEY", "SISMEMBER KEY"),
    hash: () => each("HKEYS KEY", "HGET KEY", "HPEXPIRETIME KEY FIELDS 1"),
    zset: () => each("ZRANGE KEY 0 -1", "ZSCORE KEY", "ZRANK KEY"),
    stream: () => [
      ask("XRANGE KEY - +"),
      (ask("XINFO GROUPS KEY") as string[][]).map((group) => [
        group,
        ask(`XPENDING KEY ${group[1]} - + 100000`),
        ask(`XPENDING KEY ${group[1]} - + 100000 c1`),
      ]),
    ],
    vectorset: () => each("VRANGE KEY - +", "VEMB KEY", "VGETATTR KEY"),
    "ReJSON-RL": () => ask("JSON.GET KEY"),
    "MBbloom--": () => ask(`BF.MEXISTS KEY ${words(300, (n) => `m${n}`)}`),
  };
  const type = ask("TYPE KEY") as string;
  return [type, ask("PEXPIRETIME KEY"), readers[type]!()];
}

function words(count: number, word: (n: number) => string): string {
  return Array.from({ length: count }, (_, n) => word(n)).join(" ");
}

function lines(count: number, line: (n: number) => string): string[] {
  return Array.from({ length: count }, (_, n) => line(n));
}

/** A value that is longer than both a transfer chunk and a memory block of the keyspace. */
const LONG = "x".repeat(20_000);

interface Kind {
  readonly fill: readonly string[];
  /** Each function builds a write command from a number `n` below 3,000. The first function builds the type's usual write. */
  readonly writes: readonly ((n: number) => string)[];
}

const KINDS: Record<string, Kind> = {
  string: {
    fill: [`SET k ${words(12_000, String).replaceAll(" ", "")}`],
    writes: [
      (n) => `APPEND k ${n}`,
      (n) => `SETRANGE k ${n * 30} ${n}`,
      (n) => `SETBIT k ${n * 100} 1`,
      (n) => `SET k ${"y".repeat(n * 20)}z`,
    ],
  },
  list: {
    fill: lines(30, (row) => `RPUSH k ${words(500, (n) => `job:${(row * 500 + n) % 3000}`)}`),
    writes: [
      () => "LMOVE k k LEFT RIGHT",
      (n) => `RPUSH k ${words(1 + (n % 900), (m) => `e${m}`)}`,
      (n) => `LPUSH k ${words(1 + (n % 900), (m) => `job:${m}`)}`,
      (n) => `LPOP k ${n}`,
      (n) => `RPOP k ${n}`,
      (n) => `LSET k ${n} ${n % 9 === 0 ? LONG : n}`,
      (n) => `LINSERT k BEFORE job:${n} new${n}`,
      (n) => `LREM k ${(n % 7) - 3} job:${n}`,
      (n) => `LTRIM k ${n} -${1 + (n % 50)}`,
    ],
  },
  set: {
    fill: [`SADD k ${words(3000, (n) => `m${n}`)}`],
    writes: [
      (n) => `SADD k new${n}`,
      (n) => `SADD k ${LONG}${n % 3}`,
      (n) => `SREM k ${words(100, (m) => `m${n + m}`)} ${LONG}${n % 3}`,
      (n) => `SPOP k ${n}`,
      () => "SUNIONSTORE k k other",
    ],
  },
  hash: {
    fill: [
      `HSET k ${words(1500, (n) => `f${n} v${n}`)}`,
      `HPEXPIRE k 200 FIELDS 500 ${words(500, (n) => `f${n * 3}`)}`,
    ],
    writes: [
      (n) => `HSET k f${n} w${n}`,
      (n) => `HSET k f${n} ${LONG}`,
      (n) => `HDEL k ${words(100, (m) => `f${n + m}`)}`,
      (n) => `HPEXPIRE k ${1 + (n % 300)} FIELDS 100 ${words(100, (m) => `f${(n >> 1) + m}`)}`,
      (n) => `HPERSIST k FIELDS ${1 + n} ${words(1 + n, (m) => `f${m}`)}`,
    ],
  },
  "sorted set": {
    fill: [`ZADD k ${words(2000, (n) => `${n} m${n}`)}`],
    writes: [
      (n) => `ZINCRBY k ${n % 100} m${n}`,
      (n) => `ZADD k ${n} ${LONG}${n % 3}`,
      (n) => `ZREM k m${n}`,
      (n) => `ZPOPMIN k ${n % 300}`,
      (n) => `ZREMRANGEBYRANK k ${n % 100} ${n >> 1}`,
    ],
  },
  stream: {
    fill: [
      ...lines(1500, (n) => `XADD k ${n + 1}-0 field value${n}`),
      ...lines(2, (n) => `XGROUP CREATE k g${n} 0`),
      "XREADGROUP GROUP g0 c0 COUNT 600 STREAMS k >",
      "XREADGROUP GROUP g1 c1 COUNT 300 STREAMS k >",
    ],
    writes: [
      (n) => `XADD k * field ${n}`,
      () => `XADD k * long ${LONG}`,
      (n) => `XADD k IDMP producer id${n % 20} * field ${n}`,
      (n) => `XDEL k ${n >> 1}-0`,
      (n) => `XTRIM k MINID ${n >> 2}`,
      (n) => `XREADGROUP GROUP g${n % 3} c${n % 2} COUNT ${n % 200} STREAMS k >`,
      (n) => `XACK k g${n % 3} ${words(300, (m) => `${(n >> 3) + m}-0`)}`,
      (n) => `XCLAIM k g${n % 3} c${n % 2} 0 ${n >> 3}-0`,
      (n) => `XGROUP DELCONSUMER k g${n % 3} c${n % 2}`,
      (n) => `XGROUP DESTROY k g${n % 3}`,
      (n) => `XGROUP CREATE k g${n % 3} 0`,
    ],
  },
  "vector set": {
    fill: lines(800, (n) => `VADD k VALUES 3 ${n} 1 -2 v${n}`),
    writes: [
      (n) => `VADD k VALUES 3 1 ${n} 2 v${n}`,
      (n) => `VREM k v${n % 800}`,
      (n) => `VSETATTR k v${n % 800} {"n":${n}}`,
    ],
  },
  JSON: {
    fill: [`JSON.SET k $ [${words(12_000, String).replaceAll(" ", ",")}]`],
    writes: [(n) => `JSON.ARRAPPEND k $ ${n}`, (n) => `JSON.DEL k $[${n}]`],
  },
  "Bloom filter": {
    fill: ["BF.RESERVE k 0.1 100000"],
    writes: [(n) => `BF.ADD k m${n % 300}`],
  },
};

const KEY_WRITES = [
  "RENAME k other",
  "RENAME other k",
  "COPY k other REPLACE",
  "DEL k",
  "PEXPIRE k 300",
  "PERSIST k",
  `SET k ${LONG}`,
];

function filled(fill: readonly string[], chunkBytes = 2000): Move {
  const move = new Move(chunkBytes);
  for (const line of fill) expect(String(move.write(line))).not.toMatch(/^-/);
  return move;
}

describe.each(Object.entries(KINDS))(
  "during a slot move, a large %s",
  (_name, { fill, writes }) => {
    it("arrives at the target identical to the source, whatever commands change it during the transfer", async () => {
      const action = fc.tuple(fc.nat(99), fc.nat(1000), fc.noBias(fc.nat(2999)));
      const actions = fc.array(fc.noBias(action), { maxLength: 60, size: "max" });
      await fc.assert(
        fc.property(actions, (all) => {
          const move = filled(fill);
          for (const [chance, choice, n] of all) {
            move.clock.nowMs += n % 10;
            if (chance < 60) move.write(writes[choice % writes.length](n));
            else if (chance < 63) move.write(KEY_WRITES[choice % KEY_WRITES.length]);
            else if (chance < 65) fill.forEach((line) => move.write(line));
            else if (chance < 68) move.restartTarget();
            else if (chance < 76) move.drain();
            else for (let left = choice % 20; left >= 0; left--) move.step();
          }
          move.finish();
        }),
        { numRuns: scaled(30) },
      );
    });

    it("that is written continuously needs only its last changes sent while the slots are frozen", () => {
      const move = filled(fill);
      for (let n = 0; n < 400; n++) {
        move.write(writes[0](n));
        move.step();
      }
      move.drain();
      move.write(writes[0](400));
      expect(move.finish()).toBeLessThan(6000);
    });

    it("can be deleted at the target in the middle of the transfer without corrupting the keyspace", () => {
      const move = filled(fill);
      const { keyspace } = move.target.evaluator;
      for (let steps = 0; steps < 12; steps++) move.step();
      expect(move.target.ask("DEL k")).toBe(1);
      keyspace.checkInvariants();
    });
  },
);

describe("when a value changes too much for a slot move to track the changes,", () => {
  it.each([
    [
      "changes at more than 1,024 separate positions of a list",
      "list",
      lines(1500, (n) => `LSET k ${n * 7} x`),
    ],
    [
      "removals of more than 16,384 members",
      "sorted set",
      [`ZADD k ${words(40_000, (n) => `${n} m${n}`)}`, "drain", "ZREMRANGEBYRANK k 5 17000"],
    ],
    [
      "more than 32 MiB of changed members",
      "set",
      lines(2200, (n) => `SADD k ${String(n).padEnd(15_900, "x")}`).concat(
        lines(2190, (n) => `SREM k ${String(n).padEnd(15_900, "x")}`),
      ),
    ],
  ])("%s cause the value to be sent again", (_name, kind, changes) => {
    const move = filled(KINDS[kind].fill, 20_000);
    for (const line of ["drain", ...changes]) {
      if (line === "drain") move.drain();
      else move.write(line);
    }
    expect(move.finish()).toBeGreaterThan(10_000);
  });
});

describe("a large value on a shard that keeps values on disk", () => {
  function tiered(): Move {
    const move = filled(KINDS["string"].fill, 5000);
    const { keyspace } = move.source.evaluator;
    keyspace.cold.spill(keyspace.find(Buffer.from("k"), 0, 1, 0), 4096);
    move.drain();
    return move;
  }

  it("is transferred completely before a slot move freezes the slots, so that the target can move the value to disk", () => {
    const move = tiered();
    const { keyspace } = move.target.evaluator;
    expect(keyspace.cold.isEligible(keyspace.find(Buffer.from("k"), 0, 1, 0))).toBe(true);
    expect(move.finish()).toBe(0);
  });

  it("is sent again in full after its first change, and only its changes are sent after that", () => {
    const move = tiered();
    const { keyspace } = move.source.evaluator;
    move.write("SET other value");
    keyspace.cold.spill(keyspace.find(Buffer.from("other"), 0, 5, 0), 4096);
    move.write("SETRANGE k 0 x");
    move.drain();
    move.write("SETRANGE k 1 y");
    expect(move.finish()).toBeLessThan(5000);
  });
});

it("a slot move transfers a hash field that is larger than a peer frame", () => {
  const move = filled([`HSET k small 1 large ${"x".repeat(2 * FRAME_BYTES)}`], 256 * 1024);
  expect(move.finish()).toBeGreaterThan(2 * FRAME_BYTES);
});

it("the target of a slot move refuses a truncated or out-of-order chunk, and its keyspace stays intact", () => {
  const { pending, target } = filled(KINDS["list"].fill, 5000);
  const chunks = [0, 1, 2].map(() => {
    const batch: Batch = { records: [], costBytes: 0, keyCount: 0 };
    pending.fillBatch(batch);
    return [...readMovedKeys(batch.records[0], true)][0];
  });
  const { keyspace } = target.evaluator;
  const store = (chunk: Buffer): string => keyspace.largeValues.import(chunks[0].key, chunk, 0);
  expect(store(chunks[1].value)).toBe("missing");
  expect(store(chunks[0].value)).toBe("unfinished");
  expect(() => store(chunks[2].value)).toThrow(KeyspaceError);
  expect(() => store(chunks[1].value.subarray(0, -1))).toThrow(KeyspaceError);
  keyspace.checkInvariants();
});

it("a chunk that exceeds a peer frame stops a slot move with an error that names the key, and `withoutKey` removes the key from that error for logging", () => {
  const move = new Move(FRAME_BYTES);
  const key = Buffer.from(`secret"\n\xff${"k".repeat(200)}`, "latin1");
  move.source.send(["SETRANGE", key, String(2 * FRAME_BYTES), "x"]);
  move.pending.add(key.toString("latin1"));
  const error = move.pending.fillBatch({ records: [], costBytes: 0, keyCount: 0 }) as string;
  expect(error).toMatch(
    /^ERR a value in slot \d+ is too large to move; .*; its key is "secret\\x22\\x0a\\xffk{91}"\.\.\. \(209 bytes\)$/,
  );
  expect(withoutKey(error)).toMatch(/too large to move; peer-frame-bytes-max allows \d+ bytes$/);
});
