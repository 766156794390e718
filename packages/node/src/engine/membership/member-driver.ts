/**
 * Decides the leader's next step in a membership change. All progress is in the replicated state, so a new leader
 * continues where the last one stopped; only timers are local. In order of priority:
 *
 *   raise the feature level ─▶ clean up an abandoned change ─▶ continue the current change ─▶ admit a joining node
 */
import {
  isJoint,
  type NodeId,
  type Index,
  type Configuration,
  type PeerProgress,
  type RaftStatus,
} from "@ferrite/raft";
import {
  isVoterIn,
  namedIn,
  becomesVoter,
  isFulfilled,
  stepTowards,
  wantedConfiguration,
} from "./configuration-roles.ts";
import { RELEASED_LEVEL } from "../feature-level.ts";
import * as limits from "./limits.ts";
import { departing, underWay, type ChangePhase, type MemberChange } from "./member.ts";
import type {
  Joiner,
  MemberEntry,
  PhaseStep,
  LeaderMemberWrite,
  BegunChange,
} from "./member-writes.ts";
import type { MembersTable } from "./members-table.ts";

export type DriverStep =
  /** Append a leader entry. */
  | { readonly step: "write"; readonly write: LeaderMemberWrite }
  | { readonly step: "raise"; readonly level: number }
  | { readonly step: "configure"; readonly configuration: Configuration }
  /** Transfer leadership; the next leader continues the change. */
  | { readonly step: "handOver" };

export interface DriverFacts {
  /** The applied state. */
  readonly members: MembersTable;
  /** The status of this node, which is the leader, with the latest configuration. */
  readonly status: RaftStatus;
  /** For measuring durations. */
  readonly monotonicMs: number;
  /** The cluster time, as in log entries. */
  readonly timeMs: number;
  readonly electionTimeoutMs: number;
  /** The highest feature level of this version. */
  readonly supportedLevel: number;
  connected(id: NodeId): boolean;
  /** The feature level that a node has announced; null if it is not connected. */
  levelOf(id: NodeId): number | null;
}

export class DriverView {
  readonly facts: DriverFacts;
  readonly members: MembersTable;
  readonly selfId: NodeId;
  /** The latest configuration, committed or not. */
  readonly configuration: Configuration;

  constructor(facts: DriverFacts) {
    this.facts = facts;
    this.members = facts.members;
    this.selfId = facts.status.id;
    this.configuration = facts.status.configuration;
  }

  progressOf(id: NodeId): PeerProgress | undefined {
    return this.facts.status.progress.get(id);
  }

  /** The leader has heard from the node within the last election timeout. */
  isActive(id: NodeId): boolean {
    return id === this.selfId || this.progressOf(id)?.active === true;
  }

  isConnected(id: NodeId): boolean {
    return id === this.selfId || this.facts.connected(id);
  }

  /** The node is certainly running. */
  isAlive(id: NodeId): boolean {
    return this.isActive(id) && this.isConnected(id);
  }

  /** The node is neither active nor connected. */
  isGone(id: NodeId): boolean {
    return !this.isActive(id) && !this.isConnected(id);
  }

  /**
   * Null if a quorum of these voters is in contact with the leader; otherwise the reason for refusing. A lost link
   * counts at once, because a recently active node may have died, and a configuration cannot be undone.
   */
  quorumLoss(voters: readonly NodeId[]): string | null {
    const inContact = voters.filter((id) => this.isAlive(id)).length;
    const majority = Math.floor(voters.length / 2) + 1;
    if (inContact >= majority) return null;
    return (
      `would lose quorum: of the ${voters.length} voters that there would be ${inContact} are in contact with the leader, ` +
      `and it takes ${majority}`
    );
  }
}

export class MemberDriver {
  /** The current round of replication to a learner (see `#isCaughtUp`). */
  #round: { readonly id: NodeId; readonly goal: Index; readonly sinceMs: number } | null = null;
  /** Since when the joining node has been unreachable, on the monotonic clock. */
  #absent: { readonly id: NodeId; readonly sinceMs: number } | null = null;
  /** Leadership transfer attempts for a change. */
  #handOver: { readonly changeId: number; attempts: number } | null = null;
  /** Until when the removal of a running node is delayed (see `#givesNotice`). */
  #notice: { readonly changeId: number; readonly untilMs: number } | null = null;

  /** When the level is raised although a member is unreachable. */
  #raiseAtMs: number | null = null;

  /** Resets the timers, as a new term requires. */
  forget(): void {
    this.#round = null;
    this.#absent = null;
    this.#handOver = null;
    this.#notice = null;
    this.#raiseAtMs = null;
  }

  /** Call only when all earlier steps are applied. Returns null if there is nothing to do yet. */
  next(facts: DriverFacts): DriverStep | null {
    const view = new DriverView(facts);
    // The Raft core leaves a joint configuration by itself, and nothing else may happen meanwhile.
    if (isJoint(view.configuration)) return null;
    const raise = this.#raiseLevel(view);
    if (raise !== null || view.members.awaitsRaise) return raise;
    const leftover = clearLeftovers(view);
    if (leftover !== null) return leftover;
    const change = underWay(view.members.change);
    if (change?.phase === "asked") return look(view, change);
    if (change?.phase === "waiting") return waitForJoiner(view, change);
    if (change?.phase === "catchingUp") return this.#bringUp(view, change);
    if (change !== null) return this.#bringAbout(view, change);
    this.forget();
    // With no change in progress, a permitted join request starts one.
    for (const joiner of view.members.joiners()) {
      const step = welcome(view, joiner);
      if (step !== null) return step;
    }
    return null;
  }

  /**
   * Raises the feature level to the highest that all nodes support. An unreachable node counts as one of the previous
   * release, because older ones are refused. It gets a moment to connect first, so that one raise is usually enough.
   */
  #raiseLevel(view: DriverView): DriverStep | null {
    const { facts, members } = view;
    const others = [...namedIn(view.configuration)].filter((id) => id !== view.selfId);
    const levels = others.map((id) => facts.levelOf(id));
    const level = Math.min(facts.supportedLevel, ...levels.map((each) => each ?? RELEASED_LEVEL));
    if (level <= members.level) return null;
    this.#raiseAtMs ??= facts.monotonicMs + limits.RAISE_WAIT_MS;
    const waits = levels.includes(null) && facts.monotonicMs < this.#raiseAtMs;
    return waits ? null : { step: "raise", level };
  }

  #bringUp(view: DriverView, change: MemberChange): DriverStep | null {
    const target = change.target!;
    const { configuration } = view;
    const successor = newerDisk(view, change);
    if (successor !== undefined && view.isGone(target)) {
      return move(change, "catchingUp", { target: successor.record.id });
    }
    if (!namedIn(configuration).has(target)) {
      const learners = [...configuration.learners, target];
      return { step: "configure", configuration: { ...configuration, learners } };
    }
    if (this.#isAbsentForLong(view, target)) {
      return move(change, "cancelled", {
        reason: `${target} was out of reach for ${limits.ABSENT_JOINER_MS / 60_000} minutes`,
      });
    }
    if (becomesVoter(change, configuration) && !this.#isCaughtUp(view, target)) return null;
    const { voters } = wantedConfiguration(change, configuration);
    return view.quorumLoss(voters) === null ? move(change, "changing") : null;
  }

  /**
   * Each round of replication lasts until the learner has the log as it was at the round's start. A round shorter than
   * an election timeout shows that the rest takes less time than an election would (Raft thesis, section 4.2.1).
   */
  #isCaughtUp(view: DriverView, id: NodeId): boolean {
    const progress = view.progressOf(id);
    if (progress === undefined || !view.isAlive(id)) {
      this.#round = null;
      return false;
    }
    const { status, electionTimeoutMs, monotonicMs: nowMs } = view.facts;
    const next = { id, goal: status.lastIndex, sinceMs: nowMs };
    if (this.#round?.id !== id) this.#round = next;
    if (progress.matchIndex < this.#round.goal) return false;
    if (nowMs - this.#round.sinceMs <= electionTimeoutMs) return true;
    this.#round = next;
    return false;
  }

  #isAbsentForLong(view: DriverView, id: NodeId): boolean {
    const nowMs = view.facts.monotonicMs;
    if (!view.isGone(id)) this.#absent = null;
    else if (this.#absent?.id !== id) this.#absent = { id, sinceMs: nowMs };
    return this.#absent !== null && nowMs - this.#absent.sinceMs >= limits.ABSENT_JOINER_MS;
  }

  #bringAbout(view: DriverView, change: MemberChange): DriverStep | null {
    const { configuration } = view;
    // The configuration is already in effect and will be applied soon.
    if (isFulfilled(change, configuration)) return null;
    const wanted = wantedConfiguration(change, configuration);
    // Refusing is still safe: the leader's log has no configuration entry for this change, and one in a former leader's
    // log can no longer commit.
    const loss = view.quorumLoss(wanted.voters);
    if (loss !== null) return move(change, "refused", { reason: loss });
    const leaves = isVoterIn(configuration, view.selfId) && !wanted.voters.includes(view.selfId);
    if (leaves && view.facts.status.transferTarget !== null) return null;
    if (leaves && this.#mayHandOver(view, change)) return { step: "handOver" };
    if (this.#givesNotice(view, change)) return null;
    return { step: "configure", configuration: stepTowards(configuration, wanted) };
  }

  /**
   * Whether to delay the removal of a running node. It will never apply the last entries before its removal, so it gets
   * time to stop submitting its clients' writes.
   */
  #givesNotice(view: DriverView, change: MemberChange): boolean {
    const id = departing(change);
    if (id === null || id === view.selfId || !view.isAlive(id)) return false;
    const nowMs = view.facts.monotonicMs;
    if (this.#notice?.changeId !== change.id) {
      this.#notice = { changeId: change.id, untilMs: nowMs + limits.DEPARTURE_NOTICE_MS };
    }
    return nowMs < this.#notice.untilMs;
  }

  /**
   * A departing leader transfers leadership first, which disturbs clients less. If that fails, the Raft core steps down
   * once the removal is committed.
   */
  #mayHandOver(view: DriverView, change: MemberChange): boolean {
    if (this.#handOver?.changeId !== change.id) {
      this.#handOver = { changeId: change.id, attempts: 0 };
    }
    if (this.#handOver.attempts >= limits.TRANSFER_ATTEMPTS_MAX) return false;
    const others = view.configuration.voters.filter((id) => id !== view.selfId);
    if (!others.some((id) => view.isActive(id))) return false;
    this.#handOver.attempts++;
    return true;
  }
}

/** Removes nodes that joined with an abandoned change. */
function clearLeftovers(view: DriverView): DriverStep | null {
  const leftover = view.members.all().find(({ isLeaving }) => isLeaving);
  if (leftover === undefined) return null;
  const { id } = leftover.record;
  if (!namedIn(view.configuration).has(id)) return { step: "write", write: { write: "drop", id } };
  const learners = view.configuration.learners.filter((learner) => learner !== id);
  return { step: "configure", configuration: { ...view.configuration, learners } };
}

/** Accepts or refuses a requested change. */
function look(view: DriverView, change: MemberChange): DriverStep {
  const { kind, name, target } = change;
  if (kind === "add" || (kind === "replace" && target === null)) return move(change, "waiting");
  if (target === null || view.members.get(target) === undefined) {
    return move(change, "refused", { reason: `unknown member: ${name}` });
  }
  if (kind === "replace") return move(change, "catchingUp");
  const wanted = wantedConfiguration(change, view.configuration);
  const reason =
    (wanted.voters.length === 0 ? `${name} is the last voter` : null) ??
    (kind === "promote" ? lagOf(view, target) : null) ??
    view.quorumLoss(wanted.voters);
  return reason === null ? move(change, "changing") : move(change, "refused", { reason });
}

/** Why a learner cannot be promoted now, or null. */
function lagOf(view: DriverView, id: NodeId): string | null {
  const progress = view.progressOf(id);
  if (progress === undefined || !progress.active) {
    return "not caught up: the leader does not hear of it";
  }
  const lag = view.facts.status.lastIndex - progress.matchIndex;
  if (lag <= limits.PROMOTE_LAG_ENTRIES_MAX) return null;
  return `not caught up: it lacks ${lag} entries, more than ${limits.PROMOTE_LAG_ENTRIES_MAX}`;
}

function waitForJoiner(view: DriverView, change: MemberChange): DriverStep | null {
  const waitedMs = view.facts.timeMs - change.startedMs;
  if (waitedMs >= limits.WAIT_FOR_JOINER_MS) {
    return move(change, "cancelled", {
      reason: `nobody came to join as ${change.newcomer} within ${limits.WAIT_FOR_JOINER_MS / 60_000} minutes`,
    });
  }
  const joiner = view.members.joiners().find(({ record }) => record.name === change.newcomer);
  const reason = joiner === undefined ? null : hindrance(view, change, joiner);
  if (reason !== null) return reason === change.reason ? null : move(change, "waiting", { reason });
  if (joiner === undefined) return null;
  const { replaces, name, newcomer } = change;
  // The old node's last messages may still be in flight.
  if (newcomer === name && replaces !== null && !view.isGone(replaces)) return null;
  return move(change, "catchingUp", { target: joiner.record.id });
}

/** Why the node cannot be admitted yet, or null. */
function hindrance(
  view: DriverView,
  { address, name, newcomer, replaces }: MemberChange,
  { record }: Joiner,
): string | null {
  if (address !== null && record.peerAddress !== address) {
    return `${record.name} asks to join from ${record.peerAddress}, and was invited from ${address}`;
  }
  if (newcomer === name && replaces !== null && view.isAlive(replaces)) {
    return `${name} is to be replaced by a new disk of its name, and runs on its old one still: stop it`;
  }
  return null;
}

/**
 * Finds a second join request with the joining node's name but another ID, which means that the node has lost its disk
 * meanwhile.
 */
function newerDisk(view: DriverView, change: MemberChange): Joiner | undefined {
  const { target, newcomer } = change;
  return view.members
    .joiners()
    .find(({ record }) => record.name === newcomer && record.id !== target);
}

function welcome(view: DriverView, { record, anybody }: Joiner): DriverStep | null {
  const { id, name } = record;
  const seat = view.members.named(name);
  if (seat !== undefined) return replaceDisk(view, seat, id);
  if (!anybody) return { step: "write", write: { write: "drop", id } };
  const isFull = view.members.all().length >= limits.MEMBERS_MAX;
  return begin({
    kind: "add",
    name,
    target: id,
    replaces: null,
    phase: isFull ? "refused" : "catchingUp",
    reason: isFull ? `there are ${limits.MEMBERS_MAX} members already` : null,
  });
}

/** A member has returned with an empty disk. It joins under a new ID, because its old identity may have voted. */
function replaceDisk(view: DriverView, seat: MemberEntry, id: NodeId): DriverStep | null {
  const { id: old, name } = seat.record;
  const about = { kind: "replace", name, target: id, replaces: old } as const;
  if (view.isAlive(old)) {
    return begin({
      ...about,
      phase: "refused",
      reason: `another disk (${id}) asks to take the place of ${name}, which is running on its own: two nodes have one name`,
    });
  }
  if (!view.isGone(old) || !namedIn(view.configuration).has(old)) return null;
  return begin({ ...about, phase: "catchingUp", reason: null });
}

function begin(change: Omit<BegunChange, "write">): DriverStep {
  return { step: "write", write: { write: "begin", ...change } };
}

function move(
  change: MemberChange,
  to: ChangePhase,
  { target = null, reason = null }: Partial<Pick<PhaseStep, "target" | "reason">> = {},
): DriverStep {
  const { id: changeId, phase: from } = change;
  return { step: "write", write: { write: "phase", changeId, from, to, target, reason } };
}
