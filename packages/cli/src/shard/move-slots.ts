/** `ferrite shard rebalance` and `remove`: starts a plan of moves, or finds it running, and follows it to its end. */
import { withoutSlots } from "@ferrite/node/slots";
import { withSession, openSession } from "../connection/operator-login.ts";
import {
  decodeMoves,
  movingSlots,
  readShardList,
  type ShardList,
} from "../connection/shard-discovery.ts";
import { CliError } from "../errors.ts";
import { barText, ProgressLine } from "../terminal/progress-line.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import { planLines, progressText } from "./render-shards.ts";
import { readAccepted, watchMap, type Accepted } from "./watch-map.ts";
import type { WaitFlags } from "../connection/connection-options.ts";

export interface MoveFlags extends WaitFlags {
  readonly dryRun: boolean;
}

/** @param leavingId the shard to remove, or null to rebalance @throws CliError, with the reason if the plan stops early */
export async function moveSlots(
  world: World,
  flags: MoveFlags,
  leavingId: number | null,
): Promise<void> {
  const words = leavingId === null ? ["REBALANCE"] : ["REMOVE", String(leavingId)];
  const what = leavingId === null ? "rebalancing" : `removing shard ${leavingId}`;
  if (flags.dryRun) return await showPlan(world, flags, words);
  const isLeaving = ({ shards }: ShardList): boolean =>
    shards.some(({ id, leaving }) => id === leavingId && leaving);
  const accepted = await withSession(world, flags, async (session) => {
    const before = await readShardList(session);
    const isRunning =
      before !== null && (leavingId === null ? before.moves.length > 0 : isLeaving(before));
    if (!isRunning) await session.askOne("FERRITE.SHARD", ...words);
    else world.complain("slots are already moving; this command follows that plan");
    return await readAccepted(session);
  });
  const { moves } = accepted.list;
  const absent = leavingId === null ? absentShards(accepted.list) : [];
  warnOfAbsent(world, absent);
  const list = flags.wait ? await follow(world, flags, { ...accepted, what }) : accepted.list;
  const isOver = list.moves.length === 0;
  const problem = isOver ? problemOf(accepted.list, list, leavingId) : null;
  const state = problem !== null ? "failed" : isOver ? "done" : "accepted";
  if (flags.json) {
    world.print(JSON.stringify({ state, reason: problem, moves, shards: list.shards }, null, 2));
  }
  if (problem !== null) throw new CliError("refused", printable(`${what} stopped: ${problem}`));
  if (flags.json) return;
  const result =
    leavingId !== null
      ? "; its nodes can be stopped"
      : moves.length === 0
        ? absent.length === 0
          ? "; the slots are divided evenly"
          : "; no slots moved"
        : `; ${list.plannedSlots} slots moved`;
  world.print(`${what}: ${state}${isOver ? result : ""}`);
}

/** A plan gives no slots to a shard that is only invited. */
function absentShards({ shards }: ShardList): number[] {
  return shards.filter(({ clusterId }) => clusterId === null).map(({ id }) => id);
}

function warnOfAbsent(world: World, ids: readonly number[]): void {
  for (const id of ids) {
    world.complain(`shard ${id} has not joined, so it gets no slots; rebalance again when it has`);
  }
}

async function showPlan(world: World, flags: MoveFlags, words: readonly string[]): Promise<void> {
  using session = await openSession(world, flags);
  const list = words[0] === "REBALANCE" ? await readShardList(session) : null;
  if (list !== null) warnOfAbsent(world, absentShards(list));
  const moves = decodeMoves(await session.askOne("FERRITE.SHARD", ...words, "DRYRUN"));
  if (flags.json) world.print(JSON.stringify({ state: "planned", moves }, null, 2));
  else for (const line of planLines(moves, world.style)) world.print(line);
}

/** Shows a progress bar on a terminal, and otherwise a line for each move. */
async function follow(
  world: World,
  flags: MoveFlags,
  accepted: Accepted & { readonly what: string },
): Promise<ShardList> {
  const screen = world.screens.notices;
  const bar = new ProgressLine(screen);
  let printed = "";
  const isOver = (list: ShardList): boolean => {
    if (list.moves.length === 0) return true;
    const line = progressText(list);
    bar.draw(() => `${barText(1 - movingSlots(list.moves) / list.plannedSlots)}  ${line}`);
    if (screen === null && !flags.json && line !== printed) world.complain(line);
    printed = line;
    return false;
  };
  try {
    return await watchMap(world, flags, { ...accepted, isOver });
  } finally {
    bar.clear();
  }
}

/** Decides by where the slots are, because a later plan overwrites the map's record of a failure. */
function problemOf(planned: ShardList, ended: ShardList, leavingId: number | null): string | null {
  const slotsOf = (shardId: number) => ended.shards.find(({ id }) => id === shardId)?.slots;
  const reason = ended.failure ?? "the plan was cancelled";
  if (leavingId !== null) return slotsOf(leavingId) === undefined ? null : reason;
  // A short plan can finish before the map is first read.
  if (planned.moves.length === 0) return ended.failure;
  const isLeft = planned.moves.some(
    ({ to, slots }) => withoutSlots(slots, slotsOf(to) ?? []).length > 0,
  );
  return isLeft ? reason : null;
}
