import { beforeEach, describe, expect, it } from "vitest";
import { EntryKind, encodeConfiguration, type Configuration } from "@ferrite/raft";
import { decodeMessagePack } from "@ferrite/storage";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { memberWriteText } from "../../../src/engine/membership/member-writes.ts";
import type { MemberWrite } from "../../../src/engine/membership/member-writes.ts";
import {
  BatchBuilder,
  BatchKind,
  isWholeBatch,
  NODE_ACTOR_ID,
  NO_ORIGIN,
  stamp,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import {
  InternalClient,
  type InternalOutcome,
} from "../../../src/cluster/replica/context/internal-client.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../src/engine/state-machine/internal-writes.ts";
import { encodeHeader, SnapshotReader } from "../../../src/engine/state-machine/snapshot-format.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import type { ApplyListener } from "../../../src/engine/state-machine/apply-listener.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";

const TABLE = createCommandTable();
const ACCESS = accessPorts(TABLE);
const FOUNDERS = [1, 2, 3].map((number) => ({
  id: uuid(number),
  name: `n${number}`,
  peerAddress: `n${number}:1`,
  clientAddress: `n${number}:2`,
}));
const THREE: Configuration = {
  voters: [1, 2, 3].map(uuid),
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
};
const TIME_MS = 1_700_000_000_000;

function uuid(number: number): string {
  return `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;
}

function newMachine(supportedLevel = 1): StateMachine {
  return new StateMachine({
    commands: TABLE,
    sha1,
    hashSeed: 1,
    configuration: THREE,
    members: FOUNDERS,
    access: ACCESS,
    supportedLevel,
  });
}

let machine: StateMachine;
let changes: number;
const sequences = new Map<number, number>();

beforeEach(() => {
  machine = newMachine();
  changes = 0;
  sequences.clear();
});

const listener: ApplyListener = {
  batch: () => null,
  commandThrew: (name, error) => {
    throw new Error(`${name} threw`, { cause: error });
  },
  expired: () => undefined,
  usersChanged: () => undefined,
  membersChanged: () => {
    changes++;
  },
};

function apply(data: Uint8Array, kind: EntryKind = EntryKind.Normal, heard = listener): void {
  const index = machine.appliedIndex + 1;
  machine.apply({ index, term: 1, kind, data }, heard);
}

/** Builds a log entry of a kind that only a leader creates. */
function leaderEntry(
  kind: typeof BatchKind.Raise | typeof BatchKind.Leader,
  ...words: string[]
): Buffer {
  const [name, ...rest] = words;
  const record = encodeInternalWrite(name as InternalWrite, rest);
  const builder = new BatchBuilder(kind);
  builder.add(record, 0, record.length, NODE_ACTOR_ID);
  const bytes = builder.seal(NO_ORIGIN);
  stamp(bytes, { timeMs: TIME_MS, seed: 0 });
  return bytes;
}

function raise(level: number, version = "7.8.9"): void {
  apply(leaderEntry(BatchKind.Raise, InternalWrite.RaiseLevel, String(level), version));
}

/** Builds the next batch from node number `origin`, with a single record. */
function batch(origin: number, record: Buffer, userId = NODE_ACTOR_ID, aclRevision = 0): Buffer {
  const sequence = (sequences.get(origin) ?? 0) + 1;
  sequences.set(origin, sequence);
  const builder = new BatchBuilder(BatchKind.Commands);
  builder.add(record, 0, record.length, userId);
  const nodeBytes = uuidBytes(uuid(origin));
  const bytes = builder.seal({ nodeBytes, incarnation: 1, sequence, aclRevision });
  stamp(bytes, { timeMs: TIME_MS, seed: 0 });
  return bytes;
}

function written(origin: number, write: MemberWrite, userId = NODE_ACTOR_ID): InternalOutcome {
  let outcome: InternalOutcome | null = null;
  const client = new InternalClient((ended) => {
    outcome = ended;
  });
  const record = encodeInternalWrite(InternalWrite.Members, [memberWriteText(write)]);
  apply(batch(origin, record, userId), EntryKind.Normal, { ...listener, batch: () => [client] });
  return outcome!;
}

const REMOVE: MemberWrite = {
  write: "change",
  kind: "remove",
  name: "n3",
  newcomer: null,
  address: null,
  asLearner: false,
};

describe("the state machine's handling of feature levels (O13)", () => {
  it("rejects membership writes until the cluster reaches level 1", () => {
    expect(written(1, REMOVE, 0)).toMatchObject({ ok: false });
    expect(machine.members.change).toBeNull();
    raise(1);
    expect(written(1, REMOVE, 0)).toMatchObject({ ok: true, count: 1 });
    expect(changes).toBe(2);
  });

  it("stops the node at an unsupported level, with an error that names the version to run", () => {
    raise(1);
    expect(() => raise(20, "3.0.0")).toThrow(
      "the cluster is at feature level 20, this version knows levels up to 1; run version 3.0.0 or later on this node",
    );
    expect(machine.members.level).toBe(1);
  });

  it("stops a node whose version predates feature levels", () => {
    machine = newMachine(0);
    expect(() => raise(1)).toThrow(/levels up to 0; run version 7\.8\.9 or later/);
  });

  it("also stops the node when the unsupported level arrives in a snapshot", () => {
    const later = newMachine(50);
    later.members.raise(50, "9.9.9");
    const body = encodeHeader(later.header());
    const reader = new SnapshotReader(machine.keyspace.restore(), (header) =>
      machine.restoreHeader(header, { index: 1, term: 1, configuration: THREE }),
    );
    expect(() => reader.write(body)).toThrow(/feature level 50.*run version 9\.9\.9 or later/);
  });

  it.each([2, 8])(
    "refuses level %i, which only development builds used, in a log entry or a snapshot",
    (level) => {
      machine = newMachine(FEATURE_LEVEL_MAX);
      const advice = /only development builds .* run version 0\.3\.0/;
      expect(() => raise(level)).toThrow(advice);
      const header = newMachineAt(level).header();
      const at = { index: 1, term: 1, configuration: THREE };
      expect(() => newMachine(FEATURE_LEVEL_MAX).restoreHeader(header, at)).toThrow(advice);
    },
  );

  it("never lowers the level", () => {
    machine = newMachine(30);
    raise(30, "3.0.0");
    raise(20, "2.0.0");
    expect([machine.members.level, machine.members.levelVersion]).toEqual([30, "3.0.0"]);
  });

  it("switches to snapshot format 3 at level 1, so that versions without a member table refuse the snapshot", () => {
    const header = (): unknown => decodeMessagePack(encodeHeader(machine.header()).subarray(4));
    expect(header()).toMatchObject({ format: 2 });
    raise(1);
    expect(header()).toMatchObject({ format: 3 });
  });

  it("stops a node at an unknown kind of entry, with an error that says what to do", () => {
    const bytes = leaderEntry(BatchKind.Leader, InternalWrite.LeadMembers, "{}");
    bytes[1] = 99;
    expect(() => apply(bytes)).toThrow(/format this version does not know; run the version/);
  });

  it.each([
    ["a new kind of membership write", InternalWrite.LeadMembers, '{"write":"something new"}'],
    ["a write name from a later version", "members.something", "{}"],
  ])("stops a node at a leader-only write that it does not know: %s", (_what, name, text) => {
    raise(1);
    expect(() => apply(leaderEntry(BatchKind.Leader, name, text))).toThrow(
      /does not know; run the version/,
    );
  });
});

describe("permissions for membership writes", () => {
  beforeEach(() => raise(1));

  it("writes that only a leader may make use entry kinds that no node can forward", () => {
    const word = memberWriteText({ write: "drop", id: uuid(2) });
    expect(isWholeBatch(leaderEntry(BatchKind.Leader, InternalWrite.LeadMembers, word))).toBe(
      false,
    );
    expect(isWholeBatch(leaderEntry(BatchKind.Raise, InternalWrite.RaiseLevel, "1", ""))).toBe(
      false,
    );
    // In a node's ordinary batch, such writes have no effect.
    const record = encodeInternalWrite(InternalWrite.RaiseLevel, ["1", "x"]);
    apply(batch(1, record));
    expect(machine.members.levelVersion).toBe("7.8.9");
  });

  it("a member's announcement of its own record is accepted only from that node, not from a user or another node", () => {
    const { record } = machine.members.all()[0];
    expect(written(1, { write: "announce", record }, 0)).toEqual({
      ok: false,
      errorText: "NOPERM only a node itself may write this",
    });
    expect(written(2, { write: "announce", record })).toMatchObject({ ok: false });
    expect(written(1, { write: "announce", record: { ...record, version: "2" } })).toMatchObject({
      ok: true,
    });
    expect(machine.members.get(uuid(1))?.record.version).toBe("2");
  });

  it("an operator needs permission for the command when the change is applied (S03)", () => {
    machine.users.setUser("op", ["on", "+ferrite.member|remove"], TIME_MS);
    machine.users.setUser("guest", ["on", "+ferrite.member|list"], TIME_MS);
    const id = (name: string): number => machine.users.get(name)!.id;
    expect(written(1, REMOVE, id("guest"))).toMatchObject({
      ok: false,
      errorText: expect.stringMatching(/^NOPERM .*ferrite\.member\|remove/),
    });
    expect(written(1, { ...REMOVE, kind: "demote" }, id("op"))).toMatchObject({ ok: false });
    expect(machine.members.change).toBeNull();
    expect(written(1, REMOVE, id("op"))).toMatchObject({ ok: true });
    expect(written(1, { write: "cancel" }, id("op"))).toMatchObject({ ok: false });
  });

  it("an invalid membership write leaves the member table unchanged", () => {
    const record = encodeInternalWrite(InternalWrite.Members, ['{"write":"begin"}']);
    const before = machine.stateHash();
    apply(batch(1, record));
    expect(machine.members.record()).toEqual(newMachineAt(1).members.record());
    expect(machine.stateHash()).not.toBe(before);
  });
});

function newMachineAt(level: number): StateMachine {
  const other = newMachine();
  other.members.raise(level, "7.8.9");
  return other;
}

describe("a member that is removed", () => {
  it("loses its audit log anchor, and no write that arrives from it later is applied, even after a snapshot restore (R12)", () => {
    raise(1);
    const set = Buffer.from("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\n1\r\n");
    const first = batch(3, set);
    apply(first);
    apply(batch(3, encodeInternalWrite(InternalWrite.Anchor, ["1", "ab"])));
    expect([machine.keyspace.size, machine.anchors.all.size]).toEqual([1, 1]);
    apply(encodeConfiguration({ ...THREE, voters: [uuid(1), uuid(2)] }), EntryKind.Configuration);
    expect(machine.anchors.all.size).toBe(0);
    const del = Buffer.from("*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n");
    apply(batch(3, del));
    apply(first);
    expect(machine.keyspace.size).toBe(1);
    const other = newMachine();
    other.restoreHeader(machine.header(), {
      index: machine.appliedIndex,
      term: 1,
      configuration: machine.configuration,
    });
    machine = other;
    apply(batch(3, set));
    expect(machine.keyspace.size).toBe(0);
  });
});

describe("a snapshot", () => {
  it("without a member table restores the cluster's initial members", () => {
    const { members: _none, ...old } = newMachine().header();
    raise(1);
    machine.restoreHeader(old, { index: 9, term: 1, configuration: THREE });
    expect(machine.members.record()).toEqual(newMachine().members.record());
  });

  it("with an unreadable member table is refused", () => {
    const header = { ...machine.header(), members: { seats: 5 } as never };
    expect(() =>
      machine.restoreHeader(header, { index: 9, term: 1, configuration: THREE }),
    ).toThrow(/^the members in the snapshot: seats/);
  });
});
