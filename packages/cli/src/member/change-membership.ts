/** Requests a membership change and waits for its outcome. */
import { setTimeout as pause } from "node:timers/promises";
import type { Command } from "commander";
import { withSession } from "../connection/operator-login.ts";
import { CliError } from "../errors.ts";
import { findMembers, askMembers, type Member } from "../status/node-report.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import {
  askChange,
  readMembership,
  describeChange,
  isOver,
  progressLine,
  linkProblemIn,
  type ChangeReport,
  type MemberReport,
  type MembershipReport,
} from "../status/member-report.ts";
import { withWaiting, type WaitFlags } from "../connection/connection-options.ts";

/** The command gives up when a link problem has lasted this long. Nodes forget a refusal sooner, so it must have recurred. */
export const PROBLEM_MS_MAX = 15_000;
const SURVEY_INTERVAL_MS = 1000;
/** A member that is down delays each survey by this much at most. */
const SURVEY_TIMEOUT_MS = 5000;

export const NO_CONTACT: string =
  "it has not contacted the cluster; check that it runs, that its seeds or peers name a member, " +
  "that it can reach that member's peer port, and that it trusts the members' CA; " +
  "`ferrite doctor --config FILE` on its machine tests the connection";

/** Asks all members, because only those that the new node dials know why they refuse it. */
export async function surveyMembers(
  world: World,
  members: readonly Member[],
): Promise<readonly MembershipReport[]> {
  const impatient = members.map((member) => ({
    ...member,
    flags: { ...member.flags, timeout: Math.min(member.flags.timeout, SURVEY_TIMEOUT_MS) },
  }));
  return (await askMembers(world, impatient, readMembership)).results.map(({ result }) => result);
}

/** Finds out whether a new member replicates, and why not. */
export class NewcomerWatch {
  /** Why the node has no working link, as of the last survey. */
  problem: string | null = null;
  readonly #world: World;
  readonly #members: readonly Member[];
  readonly #name: string;
  #leader: MembershipReport | undefined;
  #surveyAtMs = 0;
  #problemSinceMs: number | null = null;

  constructor(world: World, members: readonly Member[], name: string) {
    this.#world = world;
    this.#members = members;
    this.#name = name;
  }

  /** Surveys the members if that is due. Returns true once the node's link problem has lasted too long. */
  async isHopeless(): Promise<boolean> {
    if (Date.now() < this.#surveyAtMs) return false;
    const reports = await surveyMembers(this.#world, this.#members);
    this.#surveyAtMs = Date.now() + SURVEY_INTERVAL_MS;
    this.#leader = reports.find(({ goalIndex }) => goalIndex !== null);
    // Replication needs only the leader's link.
    const isLinked = (this.#leader === undefined ? reports : [this.#leader]).some(
      ({ members }) => members.findLast(({ name }) => name === this.#name)?.connected === true,
    );
    this.problem = isLinked ? null : linkProblemIn(reports, this.#name);
    if (this.problem === null) this.#problemSinceMs = null;
    else this.#problemSinceMs ??= Date.now();
    return Date.now() - (this.#problemSinceMs ?? Infinity) >= PROBLEM_MS_MAX;
  }

  /**
   * Waits until the member has the log as it was at the start of the wait. The cluster itself does not wait for a learner.
   * @throws CliError "unreachable" with the cause
   */
  async untilReplicating(endMs: number, show: (state: string) => void): Promise<void> {
    let goal: number | null = null;
    for (this.#surveyAtMs = 0; ; await pause(Math.max(0, this.#surveyAtMs - Date.now()))) {
      const isHopeless = await this.isHopeless();
      goal ??= this.#leader?.goalIndex ?? null;
      const state = this.problem ?? this.#lag(goal);
      if (state === null) return;
      if (isHopeless || Date.now() > endMs) {
        const text = `${this.#name} is a member, but is not known to replicate: ${state}`;
        throw new CliError("unreachable", printable(text));
      }
      show(state);
    }
  }

  /** Null if the member has reached the goal. */
  #lag(goal: number | null): string | null {
    if (this.#leader === undefined || goal === null)
      return "only the leader knows its progress, and no leader responds; name it with --host";
    const member = this.#leader.members.findLast(({ name }) => name === this.#name);
    if (member === undefined) return "the leader does not list it";
    if (!member.connected) {
      return `the leader has no connection to it at ${member.peerAddress}; check that it runs`;
    }
    const has = member.matchIndex ?? 0;
    return has >= goal ? null : `it is behind, with ${has} of ${goal} log entries`;
  }
}

/** A joining node may have to be started first, and must receive all data. */
const WAIT_SECONDS_DEFAULT = 600;
const WAIT_SECONDS_MAX = 86_400;
const POLL_MS = 250;
/** The command fails when no node has replied for this long, which exceeds a leader change. */
const SILENCE_MS_MAX = 15_000;
/** A node that knows no leader or does not know the change for this long may be partitioned, so the next node is asked. */
const BEHIND_MS_MAX = 5000;

/** Stands for the change that added an existing member. Real changes count from 1. */
const NO_CHANGE_ID = 0;

const WAITING = `
The command shows progress and waits until the change is complete. Interrupting the command does not stop the change:
\`ferrite member list\` shows it, and \`ferrite member cancel\` cancels it.`;

/** Adds the options that all changes share. */
export function withChange(command: Command): Command {
  return withWaiting(command, WAIT_SECONDS_DEFAULT, WAIT_SECONDS_MAX).addHelpText("after", WAITING);
}

/**
 * Sends the request, which the node acknowledges once the cluster has accepted or refused it, and prints the progress.
 * @throws CliError "refused" with the reason; "unreachable" on timeout
 */
export async function changeMembership(
  world: World,
  flags: WaitFlags,
  words: readonly string[],
): Promise<void> {
  const members = flags.wait ? await findMembers(world, flags) : [];
  const taken = await withSession(world, flags, (session) => askChange(session, words)).catch(
    (cause: unknown) => {
      if (!(cause instanceof CliError && cause.message.includes("change in progress"))) throw cause;
      throw new CliError(
        cause.code,
        `${cause.message}\nwait for it, or end it with \`ferrite member cancel\``,
        { cause },
      );
    },
  );
  await finishChange({ world, flags, members }, taken);
}

/**
 * Adds a node, or continues an earlier attempt: it follows the change if that is in progress, and only checks replication if the
 * node is a member with this role.
 * @throws CliError as `changeMembership` does
 */
export async function addMember(
  world: World,
  flags: WaitFlags & { readonly learner: boolean; readonly address?: string },
  name: string,
): Promise<void> {
  const { learner, address } = flags;
  const { change, members } = await withSession(world, flags, readMembership);
  const member = members.find((each) => each.name === name);
  const isUnderWay = change?.kind === "add" && change.name === name && !isOver(change);
  const isSame = isUnderWay
    ? change.learner === learner && (address === undefined || address === change.address)
    : member?.role === (learner ? "learner" : "voter") &&
      (address === undefined || address === member.peerAddress);
  if (!isSame) {
    const options = [
      ...(address === undefined ? [] : ["ADDRESS", address]),
      ...(learner ? ["LEARNER"] : []),
    ];
    return await changeMembership(world, flags, ["ADD", name, ...options]);
  }
  const earlier: ChangeReport = isUnderWay
    ? change
    : {
        id: NO_CHANGE_ID,
        kind: "add",
        name,
        newcomer: name,
        targetId: member?.id ?? null,
        replacedId: null,
        learner,
        phase: "done",
        reason: null,
      };
  if (!isUnderWay && !flags.json) world.complain(printable(`${name} is already a member`));
  await finishChange({ world, flags, members: await findMembers(world, flags) }, earlier);
}

async function finishChange(following: Following, taken: ChangeReport): Promise<void> {
  const { world, flags } = following;
  const over = flags.wait ? await follow(following, taken) : taken;
  if (flags.json) world.print(JSON.stringify(over, null, 2));
  else if (!isOver(over)) world.print(`${describeChange(over)}: accepted`);
  else if (over.phase === "done") world.print(`${describeChange(over)}: done`);
  if (isOver(over) && over.phase !== "done") {
    throw new CliError("refused", `${describeChange(over)}: ${over.reason ?? over.phase}`);
  }
}

interface Following {
  readonly world: World;
  readonly flags: WaitFlags;
  /** The members before the change. */
  readonly members: readonly Member[];
}

/** Polls until the change is over. It fails over to other nodes, because the change may remove the one that accepted it. */
async function follow(following: Following, taken: ChangeReport): Promise<ChangeReport> {
  const { world, flags, members } = following;
  const targets = [flags, ...members.map((member) => member.flags)];
  let target = 0;
  const startMs = Date.now();
  const endMs = startMs + flags.waitTimeout * 1000;
  let printed = "";
  const show = (line: string): void => {
    if (line !== printed && !flags.json) world.complain(line);
    printed = line;
  };
  const watch = taken.newcomer === null ? null : new NewcomerWatch(world, members, taken.newcomer);
  let heardMs = Date.now();
  /** The number of consecutive failed polls. */
  let silent = 0;
  let upToDateMs = Date.now();
  let change = taken;
  while (!isOver(change)) {
    const isHopeless = (await watch?.isHopeless()) ?? false;
    if (isHopeless || Date.now() > endMs) {
      const cause = watch?.problem ?? (isAbsent(change) ? NO_CONTACT : null);
      const state = cause === null ? printed : printable(`${change.newcomer}: ${cause}`);
      throw new CliError(
        "unreachable",
        `${describeChange(change)} is not complete${isHopeless ? "" : ` after ${flags.waitTimeout} s`} and continues: ` +
          "`ferrite member list` shows its progress, and `ferrite member cancel` cancels it" +
          (state === "" ? "" : `\n${state}`),
      );
    }
    await pause(POLL_MS);
    try {
      const report = await withSession(world, targets[target] ?? flags, readMembership);
      heardMs = Date.now();
      silent = 0;
      const now = report.change;
      const knowsIt = now !== null && now.id >= taken.id;
      if (knowsIt && report.members.some(({ leader }) => leader)) upToDateMs = heardMs;
      if (heardMs - upToDateMs > BEHIND_MS_MAX) {
        target = (target + 1) % targets.length;
        upToDateMs = heardMs;
      }
      if (!knowsIt) continue;
      change = now.id > taken.id ? outcomeByMembers(change, report.members) : now;
      const isLate = isAbsent(change) && Date.now() - startMs > PROBLEM_MS_MAX;
      const problem = watch?.problem ?? (isLate ? NO_CONTACT : null);
      const because = problem === null ? "" : printable(` (${problem})`);
      if (!isOver(change)) show(progressLine(report, change) + because);
    } catch (error) {
      const isSilence = error instanceof CliError && error.code === "unreachable";
      silent += 1;
      const areAllSilent = silent >= targets.length && Date.now() - heardMs > SILENCE_MS_MAX;
      if (!isSilence || areAllSilent) throw error;
      target = (target + 1) % targets.length;
    }
  }
  // The leader makes a node a voter only once it has caught up, so a voter that was just added needs no further check.
  const isNewVoter = change.kind === "add" && change.learner !== true && change.id !== NO_CHANGE_ID;
  const wasVoter = members.some(({ id, isLearner }) => id === change.replacedId && !isLearner);
  if (change.phase === "done" && !isNewVoter && !wasVoter) {
    const what = describeChange(change);
    await watch?.untilReplicating(endMs, (state) => show(printable(`${what}: ${state}`)));
  }
  return change;
}

function isAbsent({ phase, reason }: ChangeReport): boolean {
  return phase === "waiting" && reason === null;
}

const NOT_DONE =
  "another change superseded this one, and the membership differs from what was requested";

/** Infers the outcome of a superseded change from the members, because nodes remember only the latest change. */
export function outcomeByMembers(
  change: ChangeReport,
  members: readonly MemberReport[],
): ChangeReport {
  return isDone(change, members)
    ? { ...change, phase: "done", reason: null }
    : { ...change, phase: "cancelled", reason: NOT_DONE };
}

function isDone(change: ChangeReport, members: readonly MemberReport[]): boolean {
  const { kind, name, newcomer, targetId, replacedId } = change;
  const has = (wanted: string, ...roles: readonly string[]): boolean =>
    members.some((member) => member.name === wanted && roles.includes(member.role));
  const isGone = (id: string | null): boolean => members.every((member) => member.id !== id);
  switch (kind) {
    case "remove":
      return isGone(targetId);
    case "promote":
      return has(name, "voter");
    case "demote":
      return has(name, "learner");
    default:
      return has(newcomer ?? name, "voter", "learner") && isGone(replacedId);
  }
}
