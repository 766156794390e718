/** Combines the reports of all shards into one, without I/O. */
import { countSlots, type SlotRanges } from "@ferrite/node/slots";
import { movingSlots, type ShardList } from "../connection/shard-list.ts";
import type { ClusterReport } from "./cluster-report.ts";
import type { NodeReport } from "./node-report.ts";
import { leaderOf, shardChecks } from "./shard-checks.ts";

export interface ShardLine {
  readonly id: number;
  readonly clusterId: string | null;
  readonly state: "healthy" | "not healthy" | "invited";
  readonly leader: string | null;
  readonly slots: SlotRanges;
  readonly slotCount: number;
  /** The number of keys on its leader, including keys in transit; null without a leader. */
  readonly keys: number | null;
  readonly dataBytes: number | null;
  /** The names of its members. */
  readonly members: readonly string[];
}

/** Its `members`, `problems` and `warnings` cover all shards. `clusterId`, `leader` and `term` are those of the asked node's shard. */
export interface StatusReport extends ClusterReport {
  readonly sharding?: {
    readonly shards: readonly ShardLine[];
    /** Slot counts of the running plan; both are 0 if there is none. */
    readonly plannedSlots: number;
    readonly movedSlots: number;
  };
}

/** One Raft group, and the reports of its members that responded. */
export interface GroupAnswer {
  readonly report: ClusterReport;
  readonly responses: readonly NodeReport[];
}

/** @param groups by shard ID; it has the shard of the node that sent the list */
export function shardedReport(
  list: ShardList,
  groups: ReadonlyMap<number, GroupAnswer>,
): StatusReport {
  const checks = shardChecks(list, new Map([...groups].map(([id, each]) => [id, each.responses])));
  const sorted = [...groups].toSorted(([one], [other]) => one - other);
  const collect = (state: "error" | "warning", field: "problems" | "warnings"): string[] => [
    ...checks.filter((check) => check.state === state).map(({ symptom }) => symptom),
    ...sorted.flatMap(([id, { report }]) => report[field].map((text) => `shard ${id}: ${text}`)),
  ];
  const problems = collect("error", "problems");
  const plannedSlots = list.moves.length === 0 ? 0 : list.plannedSlots;
  const shards = list.shards.map(({ id, clusterId, slots }): ShardLine => {
    const group = groups.get(id);
    const leader = leaderOf(group?.responses);
    return {
      id,
      clusterId,
      state: clusterId === null ? "invited" : group?.report.healthy ? "healthy" : "not healthy",
      leader: leader?.nodeName ?? null,
      slots,
      slotCount: countSlots(slots),
      keys: leader?.keys ?? null,
      dataBytes: leader?.dataBytes ?? null,
      members: group?.report.members.map(({ name }) => name) ?? [],
    };
  });
  return {
    ...groups.get(list.shardId)!.report,
    healthy: problems.length === 0,
    members: sorted.flatMap(([, { report }]) => report.members),
    problems,
    warnings: collect("warning", "warnings"),
    sharding: { shards, plannedSlots, movedSlots: plannedSlots - movingSlots(list.moves) },
  };
}
