import { EntryKind, type Entry } from "@ferrite/raft";
import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { LEVEL_0_1, LEVEL_FIRST_RELEASE } from "../../../src/engine/feature-level.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import type { ApplyListener } from "../../../src/engine/state-machine/apply-listener.ts";
import {
  BatchBuilder,
  BatchKind,
  stamp,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import { encodeHeader, SnapshotReader } from "../../../src/engine/state-machine/snapshot-format.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import {
  renameInTransaction,
  TRANSACTION_HEADER_BYTES,
  writeTransactionHeader,
  writeWatchedKey,
} from "../../../src/engine/state-machine/transaction-record.ts";
import type { WriteClient } from "../../../src/engine/state-machine/write-client.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";

const NODE = uuidBytes("00112233-4455-4677-8899-aabbccddeeff");
const CONFIGURATION = { voters: ["a"], votersOutgoing: [], learners: [], learnersNext: [] };
const TABLE = createCommandTable();
const ACCESS = accessPorts(TABLE);
const NIL = "*-1\r\n";

const NO_CLIENTS: ApplyListener = {
  batch: () => null,
  commandThrew: (name, error) => {
    throw new Error(`${name} threw`, { cause: error });
  },
  expired: () => undefined,
  usersChanged: () => undefined,
  membersChanged: () => undefined,
};

function newMachine(level = LEVEL_0_1): StateMachine {
  const machine = new StateMachine({
    commands: TABLE,
    sha1,
    hashSeed: 1,
    configuration: CONFIGURATION,
    members: [],
    access: ACCESS,
  });
  machine.members.raise(level, "1.2.3");
  return machine;
}

interface Watched {
  readonly key: string;
  readonly wasThere: boolean;
}

interface Transaction {
  readonly commands: readonly string[];
  readonly changes?: number;
  readonly watched?: readonly Watched[];
  readonly aclRevision?: number;
}

const request = (line: string): Buffer => encodeRequest(line.split(" "));

function record({ commands, changes = 0, watched = [], aclRevision = 0 }: Transaction): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(TRANSACTION_HEADER_BYTES), ...commands.map(request)]);
  writeTransactionHeader(bytes, {
    database: 0,
    commands: commands.length,
    commandBytes: bytes.length - TRANSACTION_HEADER_BYTES,
    aclRevision,
    changes,
    watchedKeys: watched.length,
  });
  const keys = watched.map(({ key, wasThere }) => {
    const written = Buffer.alloc(5 + key.length);
    writeWatchedKey(written, 0, { key: Buffer.from(key), wasThere, database: 0 });
    return written;
  });
  return Buffer.concat([bytes, ...keys]);
}

/** Builds the next log entry from `records`, with the next sequence number of the node's session. */
function entry(machine: StateMachine, records: readonly Buffer[], timeMs?: number): Entry {
  const index = machine.appliedIndex + 1;
  const sequence = machine.sessions.sequenceOf(NODE.toString("latin1"), 1) + 1;
  const builder = new BatchBuilder(BatchKind.Commands);
  for (const bytes of records) builder.add(bytes, 0, bytes.length, 0);
  const data = builder.seal({ nodeBytes: NODE, incarnation: 1, sequence, aclRevision: 0 });
  stamp(data, { timeMs: timeMs ?? 1000 + index, seed: index });
  return { index, term: 1, kind: EntryKind.Normal, data };
}

/** Applies records as one entry and returns the replies. */
function apply(machine: StateMachine, records: readonly Buffer[], timeMs?: number): string {
  const reply = new RespReply();
  const client: WriteClient = {
    replyForWrite: () => reply,
    writeApplied: () => undefined,
    writeFailed: (text) => expect.fail(text),
    runInTransaction: (argv, atMs) => reply.simple(`here ${argv.latin1(0)} ${atMs}`),
  };
  machine.apply(entry(machine, records, timeMs), {
    ...NO_CLIENTS,
    batch: (reader) => Array.from({ length: reader.count }, () => client),
  });
  return reply.takePending().toString();
}

describe("a transaction that the state machine applies", () => {
  it("runs all of its commands despite errors, and runs its reads only on its client's node", () => {
    const machine = newMachine();
    const answer = apply(machine, [
      record({
        commands: ["SET word abc", "INCR word", "GET word", "LPUSH word x", "SET after 1"],
      }),
    ]);
    expect(answer).toBe(
      "*5\r\n+OK\r\n-ERR value is not an integer or out of range\r\n+here GET 1001\r\n" +
        "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n+OK\r\n",
    );
    const silent = newMachine();
    silent.apply(
      entry(silent, [
        record({
          commands: ["SET word abc", "INCR word", "GET word", "LPUSH word x", "SET after 1"],
        }),
      ]),
      NO_CLIENTS,
    );
    expect(silent.stateHash()).toBe(machine.stateHash());
  });

  it("does not run if a watched key has changed, even if the change is in the same log entry", () => {
    const machine = newMachine();
    apply(machine, [request("SET stock 5")]);
    const changes = machine.changes.stamps.count;
    const watched = [{ key: "stock", wasThere: true }];
    const take = record({ commands: ["DECR stock"], changes, watched });
    expect(apply(machine, [request("SET other 1"), take])).toBe("+OK\r\n*1\r\n:4\r\n");
    expect(apply(machine, [take])).toBe(NIL);
    const again = record({
      commands: ["DECR stock"],
      changes: machine.changes.stamps.count,
      watched,
    });
    expect(apply(machine, [request("SET stock 4"), again, request("GET stock")])).toContain(NIL);
  });

  it("does not run if a watched key has expired by the log entry's timestamp, whether or not the key has been removed yet", () => {
    for (const removes of [false, true]) {
      const machine = newMachine();
      apply(machine, [request("SET lease 1 PX 50")], 5000);
      const changes = machine.changes.stamps.count;
      const lease = record({
        commands: ["SET taken 1"],
        changes,
        watched: [{ key: "lease", wasThere: true }],
      });
      expect(apply(machine, [lease], 5050)).toBe("*1\r\n+OK\r\n");
      if (removes) {
        const builder = new BatchBuilder(BatchKind.Expiry);
        builder.add(Buffer.from("lease"), 0, 5, 0);
        const data = builder.seal({
          nodeBytes: NODE,
          incarnation: 0,
          sequence: 0,
          aclRevision: 0,
        });
        stamp(data, { timeMs: 5051, seed: 1 });
        const index = machine.appliedIndex + 1;
        machine.apply({ index, term: 1, kind: EntryKind.Normal, data }, NO_CLIENTS);
        expect(machine.keyspace.size).toBe(1);
      }
      expect(apply(machine, [lease], 5051)).toBe(NIL);
      // A client that watched the key after it had expired succeeds, even if the key is removed meanwhile.
      const gone = record({
        commands: ["SET taken 2"],
        changes,
        watched: [{ key: "lease", wasThere: false }],
      });
      expect(apply(machine, [gone], 5051)).toBe("*1\r\n+OK\r\n");
    }
  });

  it("gives the same WATCH result on the original node and on a node restored from its snapshot", () => {
    const machine = newMachine();
    for (let at = 0; at < 50; at++) apply(machine, [request(`SET k${at} v`)]);
    const changes = machine.changes.stamps.count;
    apply(machine, [request("SET k7 w")]);
    const restored = newMachine(0);
    const reader = new SnapshotReader(restored.keyspace.restore(), (header) =>
      restored.restoreHeader(header, {
        index: machine.appliedIndex,
        term: 1,
        configuration: CONFIGURATION,
      }),
    );
    reader.write(encodeHeader(machine.header()));
    const walk = machine.keyspace.beginSnapshot();
    const out = {
      length: 0,
      append: (buffer: Uint8Array, start: number, end: number) =>
        reader.write(buffer.subarray(start, end)),
    };
    while (!walk.step(out, { slots: 16, bytes: 1024 })) continue;
    reader.end();
    expect(restored.stateHash()).toBe(machine.stateHash());
    for (const key of ["k7", "k8"]) {
      const watched = [{ key, wasThere: true }];
      const records = [record({ commands: ["INCR n"], changes, watched })];
      const answer = apply(machine, records);
      expect(answer === NIL).toBe(key === "k7");
      expect(apply(restored, records)).toBe(answer);
    }
    expect(restored.stateHash()).toBe(machine.stateHash());
  });

  it("has each command's permissions rechecked if the ACL users have changed, and runs the commands that are still allowed", () => {
    const machine = newMachine();
    machine.users.setUser("default", ["-set", "resetkeys", "~a", "~n"], 1);
    const late =
      "-NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
      "This command is no longer allowed for the following reason: no permission to ";
    expect(apply(machine, [record({ commands: ["SET a 1", "INCR n", "INCR other"] })])).toBe(
      `*3\r\n${late}execute the command or subcommand\r\n:1\r\n${late}touch the specified keys\r\n`,
    );
  });

  it("stays in its database when SELECT is not allowed any more", () => {
    const machine = newMachine(LEVEL_0_1);
    const commands = ["SELECT 1", "SET a 1"];
    apply(machine, [record({ commands })]);
    machine.users.setUser("default", ["-select"], 1);
    apply(machine, [record({ commands })]);
    expect([0, 1].map((database) => machine.keyspace.sizeOf(database))).toEqual([1, 1]);
  });

  it("gets an error reply if its log record is malformed, and the next record is still applied", () => {
    const machine = newMachine();
    const whole = record({ commands: ["SET a 1"] });
    const cut = whole.subarray(0, 20);
    expect(apply(machine, [cut, request("SET b 1")])).toBe(
      "-ERR Protocol error: the record is not a transaction\r\n+OK\r\n",
    );
    const broken = Buffer.from(whole);
    broken[TRANSACTION_HEADER_BYTES] = 0x2b;
    expect(apply(machine, [broken])).toBe(
      "*1\r\n-ERR Protocol error: the record is not a command\r\n",
    );
  });

  it("runs no command if its log record is truncated or has forged lengths", () => {
    const machine = newMachine();
    const watched = [{ key: "w", wasThere: false }];
    const whole = record({ commands: ["SET a 1", "GET a"], watched });
    const refused = "-ERR Protocol error: the record is not a transaction\r\n";
    for (let length = 1; length < whole.length; length++) {
      expect(apply(machine, [whole.subarray(0, length)]), `${length} bytes`).toBe(refused);
    }
    // The offsets of the command count, the command bytes, the watched key count and the key length.
    for (const at of [4, 24, 28, whole.length - 6]) {
      const forged = Buffer.from(whole);
      forged.writeUInt32LE(0xffffffff, at);
      expect(apply(machine, [forged]), `at ${at}`).toBe(refused);
    }
    expect(machine.keyspace.size).toBe(0);
    expect(apply(machine, [whole])).toMatch(/^\*2\r\n\+OK\r\n\+here GET \d+\r\n$/);
  });

  it("needs no change tracking for WATCH at the feature level of the first release, so a write is not counted", () => {
    const machine = newMachine(LEVEL_FIRST_RELEASE);
    apply(machine, [request("SET a 1")]);
    expect(machine.changes.stamps.count).toBe(0);
  });

  it("is written to the Raft log with the original names of renamed commands", () => {
    const watched = [{ key: "k", wasThere: false }];
    const typed = record({ commands: ["PUT k 1", "GET k"], watched });
    const own = renameInTransaction(typed, (argv) =>
      argv.latin1(0) === "PUT" ? request("set k 1") : null,
    );
    expect(own).toEqual(record({ commands: ["set k 1", "GET k"], watched }));
  });
});
