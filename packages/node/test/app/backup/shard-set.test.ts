import { Keyspace } from "@ferrite/storage";
import { expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { consistentEnds, LoggedMoves, shardSetProblem } from "../../../src/app/backup/shard-set.ts";
import { BatchBuilder, BatchKind, NO_ORIGIN } from "../../../src/engine/state-machine/batch.ts";
import {
  encodeShardWrite,
  type ShardWrite,
} from "../../../src/engine/state-machine/shards/shard-writes.ts";
import { EntryKind } from "@ferrite/raft";
import type { ShardFacts } from "../../../src/app/export/state-head.ts";
import { readKeys } from "../export/read-keys.ts";
import type { ShardRecord } from "../../../src/engine/shards/shard-state.ts";
import type { SlotMap } from "../../../src/engine/shards/slot-map.ts";
import { slotOf, type SlotRanges } from "../../../src/engine/shards/slots.ts";
import { encodeHeader } from "../../../src/engine/state-machine/snapshot-format.ts";

const OWNED: readonly SlotRanges[] = [[[0, 8191]], [[8192, 16_383]]];
const MAP = {
  lineage: "a",
  revision: 7,
  nextMoveId: 3,
  moves: [],
  shards: OWNED.map((slots, id) => ({ id, slots })),
} as unknown as SlotMap;

function part(id: number, changes: object = {}, aclRevision = 5): ShardFacts {
  const idle = { outgoing: null, incoming: null, cleanupIndex: 0, definitionsRevision: 2 };
  return {
    record: { id, map: MAP, owned: OWNED[id], ...idle, ...changes } as ShardRecord,
    aclRevision,
  };
}

it("a set of shard snapshots is accepted even if another shard has an older slot map and older users than the first shard", () => {
  const older = { map: { ...MAP, revision: 6 }, incoming: { moveId: 2, phase: "owned" } };
  expect(shardSetProblem([part(0), part(1, older, 4)])).toBeNull();
});

it.each<[string, ShardFacts[]]>([
  ["the first shard is missing", [part(1)]],
  ["do not cover every slot exactly once", [part(0)]],
  ["do not cover every slot exactly once", [part(0), part(1), part(1)]],
  ["slots are being moved", [part(0, { map: { ...MAP, moves: [{ id: 2 }] } }), part(1)]],
  ["another cluster", [part(0), part(1, { map: { ...MAP, lineage: "b" } })]],
  ["shard 1 is moving", [part(0), part(1, { incoming: { moveId: 2, phase: "prepared" } })]],
  ["shard 1 is moving", [part(0), part(1, { outgoing: { moveId: 2, phase: "frozen" } })]],
  ["shard 1 owns other slots", [part(0), part(1, { owned: [[8191, 16_383]] })]],
  ["shard 1 has changes", [part(0), part(1, {}, 6)]],
  ["shard 1 has changes", [part(0), part(1, { definitionsRevision: 3 })]],
  ["shard 1 has changes", [part(0), part(1, { map: { ...MAP, revision: 8 } })]],
  ["shard 1 has changes", [part(0), part(1, { outgoing: { moveId: 3, phase: "failed" } })]],
])('a set of shard snapshots is refused with the problem "%s" (case %#)', (problem, parts) => {
  expect(shardSetProblem(parts)).toContain(problem);
});

it("An export skips keys that have moved to another shard but are not deleted from the old shard yet", () => {
  const keyspace = new Keyspace({ hashSeed: 7 });
  const names = Array.from({ length: 20 }, (_, at) => `key:${at}`);
  for (const name of names) {
    const range = { buffer: Buffer.from(name), start: 0, end: name.length };
    keyspace.setString(range, range, { expireAtMs: 0, nowMs: 0 });
  }
  const shard = part(0, { cleanupIndex: 9 }).record;
  const header = encodeHeader({
    sessions: [],
    timeMs: 0,
    users: { users: [] } as never,
    anchors: [],
    shard,
  });
  const read = readKeys([Buffer.concat([header, snapshotOf(keyspace)])]).map(({ name }) => name);
  const own = names.filter((name) => slotOf(Buffer.from(name)) < 8192);
  expect(own.length).toBeLessThan(names.length);
  expect(read.toSorted()).toEqual(own.toSorted());
});

/** A log with one write of a move in each entry, from index 1. */
function logOf(...writes: readonly ShardWrite[]): LoggedMoves {
  const moves = new LoggedMoves();
  for (const [at, write] of writes.entries()) {
    const builder = new BatchBuilder(BatchKind.Commands);
    const record = encodeShardWrite(write);
    builder.add(record, 0, record.length, 0);
    moves.add({ index: at + 1, term: 1, kind: EntryKind.Normal, data: builder.seal(NO_ORIGIN) });
  }
  return moves;
}

const begin = (moveId: number): ShardWrite => ({ kind: "begin", moveId });
const give = (attempt: number): ShardWrite => ({ kind: "give", attempt, keyCount: 0 });
const own = (moveId: number, attempt: number): ShardWrite => ({
  kind: "own",
  moveId,
  attempt,
  timeMs: 0,
  changeCount: 0,
});

it.each([
  ["both logs have a handover", [[begin(1), give(1)], [own(1, 1)]], [Infinity, Infinity]],
  ["only the source has it", [[begin(1), give(1)], []], [1, Infinity]],
  ["only the target has it", [[begin(1)], [own(1, 1)]], [Infinity, 0]],
  [
    "the attempt was aborted",
    [[begin(1), { kind: "abort", attempt: 1 }, give(1)], []],
    [Infinity, Infinity],
  ],
  [
    "the move began again",
    [[begin(1), give(1), begin(1), give(3)], [own(1, 3)]],
    [Infinity, Infinity],
  ],
  [
    "one cut removes another handover",
    [[begin(1), give(1), own(2, 1)], [], [begin(2), give(1)]],
    [1, Infinity, 1],
  ],
] as const)(
  "the logs of shards are replayed only as far as every slot has one owner: %s",
  (_, logs, ends) => {
    expect(consistentEnds(logs.map((writes) => logOf(...writes)))).toEqual(ends);
  },
);
