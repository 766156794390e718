/** Changes the slot map, and watches it through whichever node responds until the change is complete. */
import { withoutSlots, countSlots, formatSlots } from "@ferrite/node/slots";
import { withSession, openSession } from "../connection/operator-login.ts";
import {
  decodeMoves,
  movingSlots,
  readShardList,
  shardsOf,
  openShardSession,
  awaitedShards,
  type ShardList,
  type ListedMove,
} from "../connection/shard-discovery.ts";
import { CliError, nullOnFailure, badArgument } from "../errors.ts";
import { barText, ProgressLine } from "../terminal/progress-line.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import { planLines, progressText } from "./render-shards.ts";
import type { WaitFlags } from "../connection/connection-options.ts";
import { setTimeout as pause } from "node:timers/promises";
import type { NodeSession } from "../connection/node-session.ts";
import { readStatus, findMembers } from "../status/node-report.ts";
import { isLoopbackAddress } from "@ferrite/node/config";
import { linkProblemIn } from "../status/member-report.ts";
import { surveyMembers } from "../member/change-membership.ts";
import { withTypedCommands } from "../terminal/typed-command.ts";

/** The map as of a change that was just accepted, and the node that has it. */
export interface Accepted {
  readonly list: ShardList;
  readonly nodeId: string;
}

const POLL_MS = 250;
/** A node whose map does not change for this long may be partitioned, so the next node is asked. */
const UNCHANGED_MS_MAX = 10_000;
/** The command fails when no node has responded for this long. */
export const SILENCE_MS_MAX = 60_000;

/** Call this on the session that made the change. @throws CliError */
export async function readAccepted(session: NodeSession): Promise<Accepted> {
  const list = await readShardList(session);
  if (list === null) throw new CliError("refused", "this cluster is not sharded");
  return { list, nodeId: (await readStatus(session)).nodeId };
}

/**
 * Resolves with the first map for which `isOver` holds. It never sees a map older than one that it has seen.
 * @param watch.what names the change in an error
 * @throws CliError "unreachable" when the time is up or no node responds
 */
export async function watchMap(
  world: World,
  flags: WaitFlags,
  watch: Accepted & { readonly what: string; readonly isOver: (list: ShardList) => boolean },
): Promise<ShardList> {
  let { list } = watch;
  const targets = shardsOf(list, watch.nodeId, flags).flatMap(({ nodes }) => nodes);
  const endMs = Date.now() + flags.waitTimeout * 1000;
  let session: NodeSession | null = null;
  let attempts = 0;
  let failures = 0;
  let heardMs = Date.now();
  let changedMs = heardMs;
  try {
    while (!watch.isOver(list)) {
      if (Date.now() > endMs) {
        throw new CliError(
          "unreachable",
          `${watch.what} is not complete after ${flags.waitTimeout} s and continues: ` +
            "`ferrite shard list` shows its progress",
        );
      }
      await pause(POLL_MS);
      try {
        // Every second attempt uses the given address, which may be the only one that is reachable from here.
        const target = attempts % 2 === 0 ? flags : targets[(attempts >> 1) % targets.length].flags;
        session ??= await openSession(world, target);
        const seen = await readShardList(session);
        heardMs = Date.now();
        failures = 0;
        if (seen?.lineage === list.lineage && seen.revision > list.revision) {
          list = seen;
          changedMs = heardMs;
        }
        if (heardMs - changedMs < UNCHANGED_MS_MAX) continue;
      } catch (error) {
        // A refusal is retried too, because the node may be restarting or its shard may have just been removed.
        if (!(error instanceof CliError)) throw error;
        if (++failures >= 2 * targets.length && Date.now() - heardMs > SILENCE_MS_MAX) throw error;
      }
      session?.close();
      session = null;
      attempts++;
      changedMs = Date.now();
    }
    return list;
  } finally {
    session?.close();
  }
}

const WHAT_CHANGES = [
  "This cluster is now shard 0 of a sharded cluster. For its clients this means:",
  "  - The keys of one command, transaction or script must be in one slot, or the reply is CROSSSLOT.",
  "    Keys with the same {hash tag} are in one slot.",
  "  - Only database 0 exists.",
  "  - Clients must run in cluster mode before you rebalance, because keys of other shards get MOVED.",
  "",
];

export interface AddFlags extends WaitFlags {
  readonly endSentinel?: boolean;
}

/**
 * `ferrite shard add`: invites a group, says how to start it, and waits until it has joined. Does nothing if these nodes already
 * form the shard. @throws CliError
 */
export async function addShard(
  world: World,
  flags: AddFlags,
  id: number,
  names: readonly string[],
): Promise<void> {
  const announce = (line: string): void => {
    if (flags.json) world.complain(line);
    else world.print(line);
  };
  let isKnown = false;
  const hasJoined = (list: ShardList | null): boolean => {
    const shard = list?.shards.find((each) => each.id === id);
    return (
      shard !== undefined && (isKnown || (shard.clusterId !== null && shard.invited.length === 0))
    );
  };
  const accepted = await withSession(world, flags, async (session) => {
    const before = await readShardList(session);
    if (before === null || !(await isServing(world, session, flags, before, id, names))) {
      const confirmation = flags.endSentinel === true ? ["ENDSENTINEL"] : [];
      await session.askOne("FERRITE.SHARD", "ADD", ...confirmation, String(id), ...names);
    } else isKnown = true;
    if (before === null) for (const line of WHAT_CHANGES) announce(line);
    return await readAccepted(session);
  });
  let { list } = accepted;
  if (!hasJoined(list)) for (const line of startLines(list, id, names)) announce(printable(line));
  if (flags.wait) {
    const isGone = ({ shards }: ShardList): boolean => !shards.some((each) => each.id === id);
    if (!hasJoined(list)) world.complain(`waiting for shard ${id} to join`);
    const isOver = (seen: ShardList): boolean => hasJoined(seen) || isGone(seen);
    list = await watchMap(world, flags, { ...accepted, what: `adding shard ${id}`, isOver }).catch(
      (error: unknown) => explainAbsence(world, flags, names, error),
    );
    if (isGone(list)) throw new CliError("refused", `shard ${id} was removed before it joined`);
  }
  const shard = list.shards.find((each) => each.id === id);
  if (hasJoined(list)) refuseLoopback(list, id);
  if (flags.json)
    return world.print(JSON.stringify({ ...shard, joined: hasJoined(list) }, null, 2));
  if (!hasJoined(list)) return;
  const isEmpty = shard?.slots.length === 0 && list.moves.length === 0;
  const next = isEmpty ? "; `ferrite shard rebalance` gives it slots" : "";
  world.print(withTypedCommands(world, `shard ${id} has joined${next}`));
}

/** Adds to a timeout why the invited nodes have not joined. @throws CliError */
async function explainAbsence(
  world: World,
  flags: WaitFlags,
  names: readonly string[],
  error: unknown,
): Promise<never> {
  if (!(error instanceof CliError) || !error.message.includes("is not complete")) throw error;
  const reports = await surveyMembers(world, await findMembers(world, flags));
  const refused = names.flatMap((name) => {
    const problem = linkProblemIn(reports, name);
    return problem === null ? [] : [printable(`${name}: ${problem}`)];
  });
  const absent =
    "the nodes have not formed their group or cannot reach the first shard; their logs and " +
    "/readyz give the reason";
  const lines = [error.message, ...(refused.length > 0 ? refused : [absent])];
  throw new CliError(error.code, lines.join("\n"), { cause: error });
}

/** A shard joins over its own connection, but slots move only if the other shards can dial it. @throws CliError */
function refuseLoopback({ shards }: ShardList, id: number): void {
  const membersOf = (shard: number) => shards.find((each) => each.id === shard)?.members ?? [];
  const local = membersOf(id).find(({ peerAddress }) => isLoopbackAddress(peerAddress));
  if (local === undefined || membersOf(0).some(({ peerAddress }) => isLoopbackAddress(peerAddress)))
    return;
  const text =
    `shard ${id} has joined, but ${local.name} announces the loopback address ${local.peerAddress}, ` +
    "which other machines cannot reach; set node-address on it and restart it";
  throw new CliError("refused", printable(text));
}

/** Whether these nodes already run as that shard. If not, a new invitation lets a restored group replace it. */
async function isServing(
  world: World,
  session: NodeSession,
  flags: WaitFlags,
  before: ShardList,
  id: number,
  names: readonly string[],
): Promise<boolean> {
  const { nodeId } = await readStatus(session);
  const shard = shardsOf(before, nodeId, flags).find((each) => each.id === id);
  const named = shard?.nodes.filter(({ name }) => names.includes(name)) ?? [];
  if (shard === undefined || id === 0 || named.length === 0) return false;
  const clusterIdThere = async (): Promise<string> => {
    using session = await openShardSession(world, { ...shard, nodes: named });
    return (await readStatus(session)).clusterId;
  };
  const clusterId = await clusterIdThere().catch(nullOnFailure());
  return clusterId !== null && clusterId === shard.clusterId;
}

function startLines(
  { shards: [first] }: ShardList,
  id: number,
  names: readonly string[],
): string[] {
  const firstShard = first.members.map(({ name, peerAddress }) => `${name}=${peerAddress}`);
  const peers = names.map((name) => `${name}=HOST:PORT`).join(",");
  return [
    `Shard ${id} is invited. Start ${names.join(", ")} with the cluster-token of this cluster, ` +
      "certificates from its peer CA, and these settings:",
    "",
    `  shard-id ${id}`,
    `  first-shard ${firstShard.join(",")}`,
    ...(names.length === 1 ? [] : [`  peers ${peers}`]),
    "",
  ];
}

export interface RepairFlags extends WaitFlags {
  /** The revision of the slot map whose losses the operator accepts. */
  readonly yesIGiveUpTheKeys?: number;
}

/**
 * `ferrite shard repair`: reports what a restore has lost and, after a confirmation, serves those slots again without their keys.
 * @throws CliError
 */
export async function repairShards(world: World, flags: RepairFlags): Promise<void> {
  const { list, moves } = await withSession(world, flags, async (session) => {
    const { list: seen } = await readAccepted(session);
    const isWhole = awaitedShards(seen).length === 0 && seen.lostSlots.length === 0;
    const words = ["FERRITE.SHARD", "REPAIR", String(seen.revision), "DRYRUN"];
    return { list: seen, moves: isWhole ? null : decodeMoves(await session.askOne(...words)) };
  });
  const report = (state: string, text: string): void => {
    const givenUpShards = awaitedShards(list).map(({ id }) => id);
    const facts = { state, givenUpShards, emptiedSlots: moves?.at(0)?.slots ?? [] };
    world.print(flags.json ? JSON.stringify(facts, null, 2) : text);
  };
  if (moves === null) return report("done", "every slot has an owner; there is nothing to repair");
  for (const line of lossLines(list, moves)) world.complain(printable(line));
  await confirm(world, list.revision, flags.yesIGiveUpTheKeys);
  const accepted = await withSession(world, flags, async (session) => {
    await session.askOne("FERRITE.SHARD", "REPAIR", String(list.revision));
    return await readAccepted(session);
  });
  if (!flags.wait) return report("accepted", "repairing: accepted");
  const isOver = (seen: ShardList): boolean => seen.moves.length === 0;
  await watchMap(world, flags, { ...accepted, what: "repairing", isOver });
  return report("done", "repairing: done; every slot has an owner");
}

function lossLines(list: ShardList, moves: readonly ListedMove[]): string[] {
  return [
    ...awaitedShards(list).map(({ id, members, invited }) => {
      const names = [...members.map(({ name }) => name), ...invited].join(", ");
      return (
        `Shard ${id} (${names}) has not reported its slots. It will be removed with all its keys. ` +
        "To keep it, start or recover it instead."
      );
    }),
    ...moves.map(
      ({ to, slots }) =>
        `No shard has the keys of ${countSlots(slots)} slots: ${formatSlots(slots)}. Shard ${to} will serve ` +
        "them empty. If a newer backup has them, restore that instead.",
    ),
  ];
}

async function confirm(world: World, revision: number, given: number | undefined): Promise<void> {
  if (given === revision) return;
  if (given === undefined && world.input.isTerminal) {
    if ((await world.input.readHidden("To accept this loss, type yes: ")).trim() === "yes") return;
    throw badArgument("nothing was changed");
  }
  throw badArgument(
    `nothing was changed: to accept the loss above, pass --yes-i-give-up-the-keys ${revision}`,
  );
}

export interface MoveFlags extends WaitFlags {
  readonly dryRun: boolean;
}

/**
 * `ferrite shard rebalance` and `remove`: starts a plan of moves, or finds it running, and follows it to its end. @param leavingId
 * the shard to remove, or null to rebalance @throws CliError, with the reason if the plan stops early
 */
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
  using bar = new ProgressLine(screen);
  let printed = "";
  const isOver = (list: ShardList): boolean => {
    if (list.moves.length === 0) return true;
    const line = progressText(list);
    bar.draw(() => `${barText(1 - movingSlots(list.moves) / list.plannedSlots)}  ${line}`);
    if (screen === null && !flags.json && line !== printed) world.complain(line);
    printed = line;
    return false;
  };
  return await watchMap(world, flags, { ...accepted, isOver });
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
