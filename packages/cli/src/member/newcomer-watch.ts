/** Finds out whether a new member replicates, and why not. */
import { setTimeout as pause } from "node:timers/promises";
import { CliError } from "../errors.ts";
import { askMembers, type Member } from "../status/members.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import { linkProblemIn, readMembership, type MembershipReport } from "../status/member-report.ts";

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
