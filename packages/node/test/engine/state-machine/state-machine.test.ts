import { EntryKind, type Entry } from "@ferrite/raft";
import { DATABASES } from "@ferrite/storage";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { PREFETCHED_KEYSPACE_MIN } from "../../../../storage/src/keyspace/entries/key-prefetcher.ts";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { LEVEL_0_1 } from "../../../src/engine/feature-level.ts";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  stamp,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import { inDatabase } from "../../../src/engine/state-machine/command-record.ts";
import { encodeHeader, SnapshotReader } from "../../../src/engine/state-machine/snapshot-format.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import type { ApplyListener } from "../../../src/engine/state-machine/apply-listener.ts";
import { encodeGiveBack } from "../../../src/engine/state-machine/waiting-service.ts";
import type { WriteClient } from "../../../src/engine/state-machine/write-client.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";

const NODE = uuidBytes("00112233-4455-4677-8899-aabbccddeeff");
const CONFIGURATION = { voters: ["a"], votersOutgoing: [], learners: [], learnersNext: [] };
const TABLE = createCommandTable();
const ACCESS = accessPorts(TABLE);

const NO_CLIENTS: ApplyListener = {
  batch: () => null,
  commandThrew: (name, error) => {
    throw new Error(`${name} threw`, { cause: error });
  },
  expired: () => undefined,
  usersChanged: () => undefined,
  membersChanged: () => undefined,
};

function machine(): StateMachine {
  return new StateMachine({
    commands: TABLE,
    sha1,
    hashSeed: 1,
    configuration: CONFIGURATION,
    members: [],
    access: ACCESS,
  });
}

function respBytes(...words: readonly string[]): Buffer {
  return Buffer.from(
    `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`,
  );
}

interface Batch {
  readonly commands: readonly (readonly string[])[];
  readonly timeMs?: number;
  readonly sequence?: number;
  readonly kind?: BatchKind;
}

function entry(index: number, batch: Batch): Entry {
  const builder = new BatchBuilder(batch.kind ?? BatchKind.Commands);
  for (const words of batch.commands) {
    const bytes = batch.kind === BatchKind.Expiry ? Buffer.from(words[0]) : respBytes(...words);
    builder.add(bytes, 0, bytes.length, 0);
  }
  const data = builder.seal({
    nodeBytes: NODE,
    incarnation: 1,
    sequence: batch.sequence ?? index,
    aclRevision: 0,
  });
  stamp(data, { timeMs: batch.timeMs ?? 1000 + index, seed: index });
  return { index, term: 1, kind: EntryKind.Normal, data };
}

/** Applies a batch whose clients are on this node, and returns their replies. */
function repliesTo(target: StateMachine, applied: Entry): string {
  const reply = new RespReply();
  const client: WriteClient = {
    replyForWrite: () => reply,
    writeApplied: () => undefined,
    writeFailed: (text) => expect.fail(text),
  };
  target.apply(applied, {
    ...NO_CLIENTS,
    batch: (reader) => Array.from({ length: reader.count }, () => client),
  });
  return reply.takePending().toString();
}

function has(target: StateMachine, key: string): boolean {
  const bytes = Buffer.from(key);
  return target.keyspace.find(bytes, 0, bytes.length, target.timeMs) !== 0;
}

describe("the replicated state machine", () => {
  it("returns the replies on the node that the clients are connected to, and reaches the same state on another node", () => {
    const here = machine();
    const otherMachine = machine();
    const applied = entry(1, {
      commands: [
        ["SET", "n", "41"],
        ["INCR", "n"],
        ["APPEND", "n", "x"],
        ["INCR", "n"],
      ],
    });
    expect(repliesTo(here, applied)).toBe(
      "+OK\r\n:42\r\n:3\r\n-ERR value is not an integer or out of range\r\n",
    );
    otherMachine.apply(applied, NO_CLIENTS);
    expect(otherMachine.stateHash()).toBe(here.stateHash());
  });

  it("R12, R01: applies a batch only once if it is in the log twice", () => {
    const target = machine();
    target.apply(entry(1, { commands: [["APPEND", "k", "x"]], sequence: 1 }), NO_CLIENTS);
    target.apply(entry(2, { commands: [["APPEND", "k", "x"]], sequence: 1 }), NO_CLIENTS);
    expect(repliesTo(target, entry(3, { commands: [["APPEND", "k", ""]], sequence: 2 }))).toBe(
      ":1\r\n",
    );
  });

  it("takes the current time only from log entries, and never lets that time go backwards", () => {
    const target = machine();
    target.apply(
      entry(1, { commands: [["SET", "k", "v", "PX", "100"]], timeMs: 5000 }),
      NO_CLIENTS,
    );
    target.apply(entry(2, { commands: [["SET", "other", "v"]], timeMs: 4000 }), NO_CLIENTS);
    expect(target.timeMs).toBe(5000);
    expect(
      repliesTo(target, entry(3, { commands: [["SET", "k", "w", "XX", "GET"]], timeMs: 5099 })),
    ).toBe("$1\r\nv\r\n");
    target.apply(entry(4, { commands: [["PEXPIRE", "k", "100"]], timeMs: 5099 }), NO_CLIENTS);
    expect(
      repliesTo(target, entry(5, { commands: [["SET", "k", "x", "GET"]], timeMs: 6000 })),
    ).toBe("$-1\r\n");
  });

  it("removes the keys that the leader lists as expired, unless they were written again meanwhile", () => {
    const target = machine();
    target.apply(
      entry(1, {
        commands: [
          ["SET", "gone", "v", "PX", "10"],
          ["SET", "kept", "v", "PX", "10"],
        ],
        timeMs: 1000,
      }),
      NO_CLIENTS,
    );
    target.apply(entry(2, { commands: [["SET", "kept", "new"]], timeMs: 2000 }), NO_CLIENTS);
    let expired = 0;
    target.apply(
      entry(3, { commands: [["gone"], ["kept"], ["never"]], kind: BatchKind.Expiry, timeMs: 2000 }),
      {
        ...NO_CLIENTS,
        expired: (count) => {
          expired += count;
        },
      },
    );
    expect([expired, target.keyspace.size, has(target, "kept")]).toEqual([1, 1, true]);
  });

  it.each([
    ["SET gone new", 1],
    ["SET gone new NX", 1],
    ["INCR gone", 1],
    ["APPEND gone new", 1],
    ["SETBIT gone 9 1", 1],
    ["MSET gone a gone b", 1],
    ["DEL gone", 1],
    ["LPUSH gone a", 1],
    ["SADD gone a", 1],
    ["HSET gone a 1", 1],
    ["ZADD gone 1 a", 1],
    ["XADD gone * a 1", 1],
    ["PFADD gone a", 1],
    ["RENAME set gone", 1],
    ["COPY set gone", 1],
    ["SUNIONSTORE gone set", 1],
    ["ZUNIONSTORE gone 1 set", 1],
    ["SORT set STORE gone", 1],
    ["SMOVE set gone 1", 1],
    ["BF.ADD gone a", 1],
    ["LPOP gone", 0],
    ["SET gone new XX", 0],
  ])(
    "counts an expired key once, whether a write or the leader's log entry removes it: %s",
    (line, byTheWrite) => {
      const target = machine();
      const counts: number[] = [];
      const listener = { ...NO_CLIENTS, expired: (count: number) => void counts.push(count) };
      const first = [
        ["SET", "gone", "v", "PX", "10"],
        ["SADD", "set", "1"],
      ];
      target.apply(entry(1, { commands: first, timeMs: 1000 }), listener);
      target.apply(entry(2, { commands: [line.split(" ")], timeMs: 2000 }), listener);
      expect(counts).toHaveLength(byTheWrite);
      const sweep = { commands: [["gone"]], kind: BatchKind.Expiry, timeMs: 2000 };
      target.apply(entry(3, sweep), listener);
      expect(counts).toEqual([1]);
    },
  );

  it("removes expired hash fields, and deletes the key when its last field expires", () => {
    const target = machine();
    const commands = [
      ["HSET", "some", "a", "1", "b", "2"],
      ["HPEXPIRE", "some", "10", "FIELDS", "1", "a"],
      ["HSET", "all", "a", "1"],
      ["HPEXPIRE", "all", "10", "FIELDS", "1", "a"],
    ];
    target.apply(entry(1, { commands, timeMs: 1000 }), NO_CLIENTS);
    const sweep = { commands: [["some"], ["all"]], kind: BatchKind.Expiry };
    target.apply(entry(2, { ...sweep, timeMs: 1010 }), NO_CLIENTS);
    expect(has(target, "all")).toBe(true);
    target.apply(entry(3, { ...sweep, timeMs: 1011 }), NO_CLIENTS);
    expect([has(target, "all"), !target.keyspace.deadlines.isEmpty]).toEqual([false, false]);
    const left = entry(4, { commands: [["HDEL", "some", "a", "b"]], sequence: 2 });
    expect(repliesTo(target, left)).toBe(":1\r\n");
  });

  it("throws on an entry of an unknown format", () => {
    const target = machine();
    const unknown = entry(1, { commands: [["SET", "k", "v"]] });
    unknown.data[0] = 9;
    expect(() => target.apply(unknown, NO_CLIENTS)).toThrow(
      /entry 1 .*format this version does not know/,
    );
  });

  it("refuses entries out of order", () => {
    expect(() => machine().apply(entry(2, { commands: [["SET", "k", "v"]] }), NO_CLIENTS)).toThrow(
      /entry 2 came after 0/,
    );
  });

  it("replies with an error to a malformed or unknown command, and continues with the next", () => {
    const target = machine();
    const builder = new BatchBuilder(BatchKind.Commands);
    for (const bytes of [
      Buffer.from("nonsense"),
      respBytes("GET", "k"),
      respBytes("SET", "k", "v"),
    ]) {
      builder.add(bytes, 0, bytes.length, 0);
    }
    const data = builder.seal({ nodeBytes: NODE, incarnation: 1, sequence: 1, aclRevision: 0 });
    const text = repliesTo(target, { index: 1, term: 1, kind: EntryKind.Normal, data });
    expect(text).toMatch(/^-ERR Protocol error.*\r\n-ERR unknown write command.*\r\n\+OK\r\n$/);
  });

  it("writes only to existing databases, whatever database number a record names", () => {
    const target = machine();
    target.members.raise(LEVEL_0_1, "1.2.3");
    const push = ["RPUSH", "q", "a"];
    const records = [
      ...[1, 16, 99, -1, NaN].map((database) => encodeGiveBack(push, database)),
      ...[1, 16, 255].map((database) => inDatabase(database, respBytes(...push))),
    ];
    const builder = new BatchBuilder(BatchKind.Commands);
    for (const bytes of records) builder.add(bytes, 0, bytes.length, NODE_ACTOR_ID);
    const marked = records.at(-1)!;
    for (let length = 1; length < marked.length; length++) {
      builder.add(marked, 0, length, NODE_ACTOR_ID);
    }
    const data = builder.seal({ nodeBytes: NODE, incarnation: 1, sequence: 1, aclRevision: 0 });
    target.apply({ index: 1, term: 1, kind: EntryKind.Normal, data }, NO_CLIENTS);
    const { keyspace } = target;
    keyspace.checkInvariants();
    expect(keyspace.database).toBe(0);
    const sizes = Array.from({ length: DATABASES }, (_, database) => keyspace.sizeOf(database));
    expect(sizes.reduce((sum, size) => sum + size)).toBe(keyspace.size);
  });

  it("is restored from a snapshot read in pieces of any size", () => {
    const source = machine();
    source.apply(
      entry(1, {
        commands: [
          ["SET", "a", "1"],
          ["SET", "b", "2", "PX", "5000"],
          ["SET", "c", "x".repeat(3000)],
        ],
      }),
      NO_CLIENTS,
    );
    const pieces: Buffer[] = [encodeHeader(source.header())];
    const walk = source.keyspace.beginSnapshot();
    const out = {
      length: 0,
      append: (buffer: Uint8Array, start: number, end: number) => {
        pieces.push(Buffer.from(buffer.subarray(start, end)));
      },
    };
    while (!walk.step(out, { slots: 16, bytes: 1024 })) continue;
    const bytes = Buffer.concat(pieces);
    for (const size of [1, 7, 1000, bytes.length]) {
      const copy = machine();
      const reader = new SnapshotReader(copy.keyspace.restore(), (header) => {
        copy.restoreHeader(header, { index: 1, term: 1, configuration: CONFIGURATION });
      });
      for (let at = 0; at < bytes.length; at += size) reader.write(bytes.subarray(at, at + size));
      reader.end();
      expect(copy.stateHash()).toBe(source.stateHash());
      expect([copy.appliedIndex, copy.appliedTerm]).toEqual([1, 1]);
    }
  });

  it("refuses a truncated snapshot or an invalid header", () => {
    const readerOf = (): SnapshotReader =>
      new SnapshotReader(machine().keyspace.restore(), () => undefined);
    expect(() => readerOf().end()).toThrow(/ends inside its header/);
    expect(() => readerOf().write(Buffer.of(255, 255, 255, 255))).toThrow(
      /claims 4294967295 bytes/,
    );
    const foreign = Buffer.of(3, 0, 0, 0, 0x81, 0xa1, 0x61);
    expect(() => readerOf().write(foreign)).toThrow();
  });
});

describe("key prefetching during apply", () => {
  it("changes neither the replies nor the state", async () => {
    const [ahead, plain] = [machine(), machine()];
    Object.defineProperty(plain.keyspace.prefetcher, "isOfUse", { value: false });
    const applyToBoth = (commands: readonly (readonly string[])[]): void => {
      const next = entry(ahead.appliedIndex + 1, { commands });
      expect(repliesTo(ahead, next)).toBe(repliesTo(plain, next));
    };
    applyToBoth(
      Array.from({ length: PREFETCHED_KEYSPACE_MIN }, (_, at) => ["SET", `filler${at}`, ""]),
    );
    expect(ahead.keyspace.prefetcher.isOfUse).toBe(true);
    const key = fc.constantFrom("a", "b", "longer", "k".repeat(200));
    const value = fc.oneof(
      fc.string({ maxLength: 120, size: "max" }),
      fc.constant("v".repeat(3000)),
    );
    const command = fc.oneof(
      fc.tuple(fc.constantFrom("SET", "GETSET", "APPEND", "RPUSH"), key, value),
      fc.tuple(fc.constantFrom("RENAME", "COPY", "DEL"), key, key),
      fc.array(key, { maxLength: 50, size: "max" }).map((words) => ["MSET", ...words]),
    );
    await fc.assert(
      fc.property(fc.array(command, { minLength: 1, maxLength: 40, size: "max" }), applyToBoth),
      { numRuns: scaled(100) },
    );
    expect(ahead.stateHash()).toBe(plain.stateHash());
  });
});
