/** Tests what happens when a keyspace runs out of addressable memory. The tests lower that limit to 16 MiB. */
import { describe, expect, it } from "vitest";
import { EntryKind, type Entry } from "@ferrite/raft";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import type { ApplyListener } from "../../../src/engine/state-machine/apply-listener.ts";
import {
  BatchBuilder,
  BatchKind,
  stamp,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import { request } from "../../server/redis/support/raw-client.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";

const NODE = uuidBytes("00112233-4455-4677-8899-aabbccddeeff");
const CONFIGURATION = { voters: ["a"], votersOutgoing: [], learners: [], learnersNext: [] };
const TABLE = createCommandTable();
const ACCESS = accessPorts(TABLE);
const MEBIBYTE = 1024 * 1024;
const CHUNKS_MAX = 16;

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
    keyspaceChunksMax: CHUNKS_MAX,
  });
}

function apply(machines: readonly StateMachine[], ...words: readonly string[]): void {
  const builder = new BatchBuilder(BatchKind.Commands);
  const bytes = Buffer.from(request(...words));
  builder.add(bytes, 0, bytes.length, 0);
  const index = machines[0].appliedIndex + 1;
  const data = builder.seal({ nodeBytes: NODE, incarnation: 1, sequence: index, aclRevision: 0 });
  stamp(data, { timeMs: 1000, seed: index });
  const entry: Entry = { index, term: 1, kind: EntryKind.Normal, data };
  for (const each of machines) each.apply(entry, NO_CLIENTS);
}

/** Returns a copy of the state, as on a node that has caught up from a snapshot. */
function restoredFrom(source: StateMachine): StateMachine {
  const copy = machine();
  const restore = copy.keyspace.restore();
  const snapshot = source.keyspace.beginSnapshot();
  const out = {
    length: 0,
    append: (buffer: Uint8Array, start: number, end: number) =>
      restore.write(buffer.subarray(start, end)),
  };
  while (!snapshot.step(out, { slots: 1e9, bytes: 1e9 }));
  restore.end();
  const { appliedIndex: index, appliedTerm: term, configuration } = source;
  copy.restoreHeader(source.header(), { index, term, configuration });
  return copy;
}

describe("members with different memory fragmentation", () => {
  it("reach the same state when writes fill the keyspace almost to its size limit", () => {
    const fragmented = machine();
    let count = 0;
    while (fragmented.keyspace.reservedBytes < (CHUNKS_MAX - 1) * MEBIBYTE) {
      apply([fragmented], "SET", `old:${count++}`, "o".repeat(1000));
    }
    for (let number = 0; number < count; number++) {
      if (number % 50 !== 0) apply([fragmented], "DEL", `old:${number}`);
    }
    const restored = restoredFrom(fragmented);
    expect(restored.keyspace.usedBytes).toBeLessThan(fragmented.keyspace.usedBytes / 4);
    expect(restored.keyspace.blockBytes).toBe(fragmented.keyspace.blockBytes);

    const { blockBytesMax } = restored.keyspace;
    for (let next = 0; restored.keyspace.blockBytes < blockBytesMax - 5000; next++) {
      apply([fragmented, restored], "SET", `new:${next}`, "n".repeat(4000));
    }
    expect(fragmented.stateHash()).toBe(restored.stateHash());
    expect(fragmented.keyspace.blockBytes).toBe(restored.keyspace.blockBytes);
  });
});

describe("a member that runs out of memory while applying a write", () => {
  it("stops with an error that says what to do", () => {
    const overfill = (): void => {
      const target = machine();
      for (let next = 0; next < 10_000; next++) apply([target], "SET", `${next}`, "n".repeat(4000));
    };
    expect(overfill).toThrow(expect.objectContaining({ code: "OWN_MEMORY" }));
    expect(overfill).toThrow(/^set cannot run in the memory of this node: .*Restart it/);
  });
});
