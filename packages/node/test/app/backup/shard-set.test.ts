import { Keyspace } from "@ferrite/storage";
import { expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { shardSetProblem } from "../../../src/app/backup/shard-set.ts";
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
