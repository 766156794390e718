import { EntryKind, type Entry } from "@ferrite/raft";
import { describe, expect, it, vi } from "vitest";
import { emptyState, replay } from "../../../src/app/backup/loaded-state.ts";
import { entriesBefore, restOfLog, findSlowCommand } from "../../../src/app/backup/survivor.ts";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { incr } from "../../../src/engine/commands/string/counter-commands.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  stamp,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import { inDatabase, withoutMemory } from "../../../src/engine/state-machine/command-record.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../src/engine/state-machine/internal-writes.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import {
  TRANSACTION_HEADER_BYTES,
  writeTransactionHeader,
} from "../../../src/engine/state-machine/transaction-record.ts";
import { request } from "../../server/redis/support/raw-client.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";

const CLUSTER = "0f8fad5b-d9cb-469f-a165-70867728950e";
const NODE = uuidBytes("00112233-4455-4677-8899-aabbccddeeff");
const CONFIGURATION = { voters: ["a"], votersOutgoing: [], learners: [], learnersNext: [] };

function command(...words: readonly string[]): Buffer {
  return Buffer.from(request(...words));
}

const append = (text: string): Buffer => command("APPEND", "key", text);

/**
 * Builds a log entry with a timestamp of `index` seconds. Each entry claims a new run (incarnation) of the node, so that its
 * sequence number can always be 1.
 */
function batch(index: number, records: readonly Buffer[], userId = 0): Entry {
  const builder = new BatchBuilder(BatchKind.Commands);
  for (const record of records) builder.add(record, 0, record.length, userId);
  const data = builder.seal({ nodeBytes: NODE, incarnation: index, sequence: 1, aclRevision: 0 });
  stamp(data, { timeMs: 1000 * index, seed: index });
  return { index, term: 1, kind: EntryKind.Normal, data };
}

function election(index: number): Entry {
  return { index, term: 1, kind: EntryKind.NoOp, data: Buffer.alloc(0) };
}

function valueIn({ keyspace }: StateMachine): string {
  const ref = keyspace.find(Buffer.from("key"), 0, 3, 0);
  const start = keyspace.valueStart(ref);
  const bytes = keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
  return Buffer.from(bytes).toString();
}

const LOG = [
  batch(1, ["a", "b"].map(append)),
  election(2),
  batch(3, ["c", "d", "e"].map(append)),
  batch(4, [append("f")]),
  batch(5, [encodeInternalWrite(InternalWrite.RaiseLevel, [])], NODE_ACTOR_ID),
];

it.each([
  [1, 2, "a", 4],
  [3, 1, "ab", 3],
  [3, 3, "abcd", 1],
  [4, 1, "abcde", 0],
])(
  "a log replay that stops before log entry %i, command %i leaves the key's value at %s and counts %i later writes",
  (index, at, value, behind) => {
    const place = { index, command: at };
    const machine = emptyState(CLUSTER, CONFIGURATION);
    replay(machine, entriesBefore(LOG, place), expect.unreachable);
    expect(valueIn(machine)).toBe(value);
    expect(restOfLog(LOG, place, machine)).toEqual({
      place,
      name: "append",
      user: "default",
      sizeBytes: append("a").length,
      timeMs: 1000 * index,
      writesBehind: behind,
      lastTimeMs: 4000,
    });
  },
);

it.each([
  [LOG, 6, 1, "after its snapshot, this data directory has entries 1 to 5, not 6"],
  [LOG.slice(2), 1, 1, "after its snapshot, this data directory has entries 3 to 5, not 1"],
  [[], 1, 1, "after its snapshot, this data directory has no entries, not 1"],
  [LOG, 3, 4, "entry 3 has no command 4: it has 3"],
  [LOG, 2, 1, "entry 2 has no command 1: it has 0"],
])(
  "a log replay refuses to stop at an entry or command that is not in the log (case %#)",
  (entries, index, at, message) => {
    expect(() => entriesBefore(entries, { index, command: at })).toThrow(message);
  },
);

it("a log replay reports a command that throws, with the command's log index, and applies the later commands", () => {
  vi.spyOn(incr, "run").mockImplementation(() => {
    throw new TypeError("planted\n\u001B[2J");
  });
  const machine = emptyState(CLUSTER, CONFIGURATION);
  const reported: string[] = [];
  const entries = [...LOG, batch(6, [command("INCR", "n"), append("g")])];
  replay(machine, entries, (text) => reported.push(text));
  expect(reported).toEqual([
    "incr at index 6 threw an exception and may be partly applied (TypeError: planted??[2J): " +
      "this is a defect, please report it",
  ]);
  expect(valueIn(machine)).toBe("abcdefg");
});

function transaction(commands: Buffer): Buffer {
  const header = Buffer.alloc(TRANSACTION_HEADER_BYTES);
  const facts = { database: 0, aclRevision: 0, changes: 0, watchedKeys: 0 };
  writeTransactionHeader(header, { ...facts, commands: 1, commandBytes: commands.length });
  return Buffer.concat([header, commands]);
}

it.each([
  ["eval", inDatabase(3, withoutMemory(command("EvAl", "return 'secret'", "0")))],
  ["function|load", command("FUNCTION", "LOAD", "secret")],
  ["exec", transaction(append("secret"))],
  [null, encodeInternalWrite(InternalWrite.RaiseLevel, ["secret"])],
  [null, command("secret")],
])(
  "the report of where a log replay stopped gives the command's name (%s), but none of the command's arguments",
  (name, record) => {
    const { users } = emptyState(CLUSTER, CONFIGURATION);
    const rest = restOfLog(
      [batch(1, [record], 7)],
      { index: 1, command: 1 },
      { users, table: createCommandTable() },
    );
    expect(rest).toMatchObject({ name, user: null });
    expect(JSON.stringify(rest)).not.toContain("secret");
  },
);

describe("The search for a command that hangs a log replay", () => {
  /** Longer than any stall of a busy test machine, so that a fast command is never mistaken for a slow one. */
  const TIMEOUT_MS = 3000;
  const sleep = (durationMs: number): Buffer => command("SLEEP", `${durationMs}`);

  function machineThatSleeps(): StateMachine {
    const table = createCommandTable();
    const cell = new Int32Array(new SharedArrayBuffer(4));
    const commands: ConstructorParameters<typeof StateMachine>[0]["commands"] = {
      lookup: (argv) => table.lookup(argv),
      resolve: (argv) => table.resolve(argv),
      lookupWrite(argv) {
        if (argv.latin1(0) === "SLEEP") Atomics.wait(cell, 0, 0, Number(argv.latin1(1)));
        return table.lookupWrite(argv);
      },
    };
    const access = accessPorts(table);
    return new StateMachine({
      commands,
      sha1,
      hashSeed: 1,
      configuration: CONFIGURATION,
      members: [],
      access,
    });
  }

  it("finds the hanging command in the middle of a log entry, and does not blame earlier commands that exceed the timeout only in total", () => {
    const slowish = Array.from({ length: 8 }, () => sleep(TIMEOUT_MS / 7));
    const entries = [...LOG, batch(6, [...slowish, append("g"), sleep(Infinity), append("h")])];
    const machine = machineThatSleeps();
    expect(findSlowCommand(machine, entries, TIMEOUT_MS, expect.unreachable)).toEqual({
      index: 6,
      command: 10,
    });
    expect(valueIn(machine)).toBe("abcdefg");
  });

  it("finds nothing and applies the whole log if all commands are fast", () => {
    const machine = machineThatSleeps();
    expect(findSlowCommand(machine, LOG, 60_000, expect.unreachable)).toBeNull();
    expect([machine.appliedIndex, valueIn(machine)]).toEqual([5, "abcdef"]);
  });
});
