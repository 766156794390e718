import { expect, it } from "vitest";
import type { ListedShard, ShardList } from "../../src/connection/shard-discovery.ts";
import type { NodeReport } from "../../src/status/node-report.ts";
import { shardChecks, UNEVEN_BYTES_MIN } from "../../src/status/cluster-report.ts";

const MOVES = [{ id: 1, from: 0, to: 1, slots: [[0, 0]] as const }];

function shard(id: number, first: number, last: number): ListedShard {
  const slots = first > last ? [] : [[first, last] as const];
  return { id, clusterId: `c${id}`, members: [], invited: [], slots, leaving: false, repair: null };
}

/**
 * Runs the shard checks and returns their findings. `nodes` has one item per shard: the fields in which the shard's node differs
 * from a healthy leader, or null if no node of the shard responds.
 */
function symptoms(list: Partial<ShardList>, ...nodes: (Partial<NodeReport> | null)[]): string[] {
  const shards = [shard(0, 0, 8191), shard(1, 8192, 16_383)];
  const healthy = { role: "leader", term: 1, leaderId: "a", dataBytes: 0, moveProblem: null };
  const reports = nodes.map((own, id): [number, NodeReport[]] => [
    id,
    own === null ? [] : [{ ...healthy, ...own } as NodeReport],
  ]);
  const shardList = {
    shards,
    moves: [],
    runningMoves: list.moves ?? [],
    lostSlots: [],
    failure: null,
    ...list,
  } as ShardList;
  return shardChecks(shardList, new Map(reports)).map(
    ({ state, symptom }) => `${state}: ${symptom}`,
  );
}

it("the shard checks find no problem in a balanced cluster, or in an unbalanced cluster while slots are moving", () => {
  expect(symptoms({}, {}, {})).toEqual([]);
  const shards = [shard(0, 0, 16_383), shard(1, 1, 0)];
  expect(symptoms({ shards, moves: MOVES }, {}, {})).toEqual([]);
});

it("the shard checks report a shard that has not yet reported its slots to a slot map repair, and slots without an owner", () => {
  const shards = [shard(0, 0, 8191), { ...shard(1, 8192, 16_383), repair: "awaited" }];
  expect(symptoms({ shards }, {}, {})).toEqual([
    expect.stringMatching(/^error: .* not reported their slots: shard 1$/),
  ]);
  expect(symptoms({ lostSlots: [[5, 7]] }, {}, {})).toEqual(["error: 3 slots have no owner"]);
});

it("the shard checks report the slots of a shard without a reachable leader, and a slot move that is stuck", () => {
  expect(symptoms({}, {}, { role: "candidate", leaderId: null })).toEqual([
    "error: shard 1 has no leader, so 8192 slots have no live owner",
  ]);
  expect(symptoms({ moves: MOVES }, {}, null)).toEqual([
    "error: shard 1 cannot be reached, so 8192 slots have no live owner",
    "error: the move from shard 0 to shard 1 is stuck: shard 1 cannot be reached",
  ]);
  expect(symptoms({ moves: MOVES }, { moveProblem: "no link" }, {})).toEqual([
    "warning: the move from shard 0 to shard 1 is stuck: no link",
  ]);
});

it("the shard checks report a shard that has not confirmed the latest users, functions, indexes or settings to the first shard's leader", () => {
  expect(symptoms({}, { shardsBehind: [1] }, {})).toEqual([
    "error: shard 1 is behind: it has not confirmed the latest users, functions, indexes or settings",
  ]);
});

it("the shard checks warn of an added shard that has not joined, a failed rebalancing and unevenly spread slots", () => {
  const invited = { ...shard(2, 1, 0), clusterId: null, invited: ["n7"] };
  const shards = [shard(0, 0, 12_287), shard(1, 12_288, 16_383), invited];
  expect(symptoms({ shards, failure: "OOM" }, {}, {})).toEqual([
    "warning: shard 2 (n7) is invited but has not joined",
    "warning: the latest plan of moves stopped early: OOM",
    "warning: the shards own between 4096 and 12288 slots",
  ]);
});

it("the shard checks warn of uneven data sizes only if the data exceeds a minimum size", () => {
  expect(symptoms({}, { dataBytes: 2 * UNEVEN_BYTES_MIN }, {})).toEqual([]);
  expect(symptoms({}, { dataBytes: 200e6 }, {})).toEqual([
    "warning: shard 0 holds 200 MB of data, and the mean is 100 MB",
  ]);
});
