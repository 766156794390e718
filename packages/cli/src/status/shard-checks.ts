/** The checks between the shards of a cluster, for `ferrite status` and `ferrite doctor`. They do no I/O. */
import type { CheckResult } from "@ferrite/node/checkup";
import { countSlots, SLOT_COUNT } from "@ferrite/node/slots";
import {
  awaitedShards,
  type ListedMove,
  type ListedShard,
  type ShardList,
} from "../connection/shard-discovery.ts";
import { bytesText } from "../terminal/progress-line.ts";
import type { NodeReport } from "./node-report.ts";

/** A shard's share of slots or memory is uneven above this multiple of the mean. */
export const UNEVEN_RATIO = 1.25;
/** Less memory above the mean than this is not worth a warning. */
export const UNEVEN_BYTES_MIN: number = 64 * 1024 * 1024;

/** By shard ID, the reports of the members that responded. */
export type ShardReports = ReadonlyMap<number, readonly NodeReport[]>;

/** Returns only errors and warnings. */
export function shardChecks(list: ShardList, reports: ShardReports): CheckResult[] {
  const joined = list.shards.filter(({ clusterId }) => clusterId !== null);
  const repairs = repairChecks(list);
  const isQuiet = list.moves.length === 0 && repairs.length === 0;
  return [
    ...list.shards.flatMap((shard) => ownerChecks(shard, reports)),
    ...behindChecks(reports),
    ...(repairs.length > 0 ? repairs : moveChecks(list, reports)),
    ...(isQuiet ? balanceChecks(joined, reports) : []),
  ];
}

/** During an election two nodes can believe that they lead; the higher term is right. */
export function leaderOf(reports: readonly NodeReport[] = []): NodeReport | null {
  const leaders = reports.filter(({ role }) => role === "leader");
  return leaders.toSorted((one, other) => other.term - one.term).at(0) ?? null;
}

/** Why a shard that has joined serves no writes, or null. */
function outageOf(id: number, reports: ShardReports): string | null {
  const own = reports.get(id) ?? [];
  if (own.length === 0) return "cannot be reached";
  return own.some(({ leaderId }) => leaderId !== null) ? null : "has no leader";
}

function ownerChecks(shard: ListedShard, reports: ShardReports): CheckResult[] {
  const { id, clusterId, invited } = shard;
  const count = countSlots(shard.slots);
  const lost = count === 0 ? "" : `, so ${count} slots have no live owner`;
  if (clusterId === null) {
    return [
      {
        check: "shards",
        state: count === 0 ? "warning" : "error",
        symptom: `shard ${id} (${invited.join(", ")}) is invited but has not joined${lost}`,
        cause: "its nodes are not running, cannot reach the first shard, or were refused",
        command: `ferrite doctor --host HOST   # a node of shard ${id} reports the reason`,
      },
    ];
  }
  const outage = outageOf(id, reports);
  if (outage === null) return [];
  const consequence =
    id === 0
      ? "; users cannot be changed, and the other shards serve only if they are a majority"
      : "";
  const symptom = `shard ${id} ${outage}${lost}`;
  const cause = `a quorum of its nodes is down or unreachable${consequence}`;
  const command = `ferrite status   # start the nodes of shard ${id} that do not respond`;
  return [{ check: "shards", state: "error", symptom, cause, command }];
}

function behindChecks(reports: ShardReports): CheckResult[] {
  return (leaderOf(reports.get(0))?.shardsBehind ?? []).map((id) => ({
    check: "shared-state",
    state: "error",
    symptom: `shard ${id} is behind: it has not confirmed the latest users, functions, indexes or settings`,
    cause:
      "it has no quorum or cannot reach the first shard; if a change replied INCOMPLETE, it may " +
      "still accept revoked users",
    command: `ferrite doctor --host HOST   # a node of shard ${id}; stop its nodes if a revocation cannot wait`,
  }));
}

function repairChecks(list: ShardList): CheckResult[] {
  const awaited = awaitedShards(list).map(({ id }) => `shard ${id}`);
  if (awaited.length === 0 && list.lostSlots.length === 0) return [];
  const found =
    awaited.length > 0
      ? {
          symptom: `a restored shard serves no keys, because these shards have not reported their slots: ${awaited.join(", ")}`,
          cause: "they may have newer data of its slots; start or recover them, or give them up",
        }
      : {
          symptom: `${countSlots(list.lostSlots)} slots have no owner`,
          cause:
            "a shard was restored from a state that lacks them; restore a newer backup, or give their keys up",
        };
  return [{ check: "repair", state: "error", ...found, command: "ferrite shard repair" }];
}

function moveChecks({ runningMoves, failure }: ShardList, reports: ShardReports): CheckResult[] {
  if (runningMoves.length === 0) {
    if (failure === null) return [];
    const symptom = `the latest plan of moves stopped early: ${failure}`;
    const cause = "every slot has an owner, but the remaining slots did not move";
    const command = "ferrite shard rebalance   # after fixing the cause";
    return [{ check: "moves", state: "warning", symptom, cause, command }];
  }
  return runningMoves.flatMap((move) => stuckMoveChecks(move, reports));
}

function stuckMoveChecks(move: ListedMove, reports: ShardReports): CheckResult[] {
  const down = [move.from, move.to, 0].find((id) => outageOf(id, reports) !== null);
  const reason =
    down === undefined
      ? (leaderOf(reports.get(move.from))?.moveProblem ?? null)
      : `shard ${down} ${outageOf(down, reports)}`;
  if (reason === null) return [];
  return [
    {
      check: "moves",
      state: down === undefined ? "warning" : "error",
      symptom: `the move from shard ${move.from} to shard ${move.to} is stuck: ${reason}`,
      cause:
        "a move needs its source, its target and the first shard; it resumes when they return, and ends when a lost one is recovered",
      command: "ferrite shard list   # ferrite shard cancel drops the remaining moves",
    },
  ];
}

function balanceChecks(shards: readonly ListedShard[], reports: ShardReports): CheckResult[] {
  const counts = shards.map(({ slots }) => countSlots(slots));
  const share = SLOT_COUNT / shards.length;
  const isUneven = counts.some(
    (count) => count > share * UNEVEN_RATIO || count < share / UNEVEN_RATIO,
  );
  if (isUneven) {
    const symptom = `the shards own between ${Math.min(...counts)} and ${Math.max(...counts)} slots`;
    const cause = "a shard was added without rebalancing, or a plan of moves stopped early";
    const command = "ferrite shard rebalance";
    return [{ check: "balance", state: "warning", symptom, cause, command }];
  }
  const used = shards.flatMap(({ id }) => {
    const { dataBytes: bytes = null, nodeName = "" } = leaderOf(reports.get(id)) ?? {};
    return bytes === null ? [] : [{ id, bytes, nodeName }];
  });
  const mean = used.reduce((sum, { bytes }) => sum + bytes, 0) / used.length;
  return used
    .filter(({ bytes }) => bytes > mean * UNEVEN_RATIO && bytes - mean > UNEVEN_BYTES_MIN)
    .map(({ id, bytes, nodeName }) => ({
      check: "balance",
      state: "warning",
      symptom: `shard ${id} holds ${bytesText(bytes)} of data, and the mean is ${bytesText(mean)}`,
      cause: "a few keys are very large, or many keys share one hash tag",
      command: `redis-cli --memkeys   # on a node of shard ${id}`,
      on: [nodeName],
    }));
}
