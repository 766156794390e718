/**
 * Decides the leader's next step in a membership change. All progress is in the replicated state, so a new leader
 * continues where the last one stopped; only timers are local. In order of priority:
 *
 *   raise the feature level ─▶ clean up an abandoned change ─▶ continue the current change ─▶ admit a joining node
 */
import { isJoint, type NodeId, type Index } from "@ferrite/raft";
import { isVoterIn, namedIn } from "./configuration-roles.ts";
import { DriverView, type DriverFacts, type DriverStep } from "./driver-view.ts";
import { RELEASED_LEVEL } from "../feature-level.ts";
import {
  ABSENT_JOINER_MS,
  DEPARTURE_NOTICE_MS,
  MEMBERS_MAX,
  PROMOTE_LAG_ENTRIES_MAX,
  RAISE_WAIT_MS,
  TRANSFER_ATTEMPTS_MAX,
  WAIT_FOR_JOINER_MS,
} from "./limits.ts";
import { departing, underWay, type ChangePhase, type MemberChange } from "./member-record.ts";
import type { Joiner, MemberEntry } from "./member-schema.ts";
import type { PhaseStep } from "./member-writes.ts";
import {
  becomesVoter,
  isFulfilled,
  stepTowards,
  wantedConfiguration,
  withLearner,
  withoutLearner,
} from "./wanted-configuration.ts";

export class MemberDriver {
  readonly #catchUp: CatchUp = new CatchUp();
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
    this.#catchUp.forget();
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
    if (change !== null) return this.#goOn(view, change);
    this.forget();
    return takeJoiner(view);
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
    this.#raiseAtMs ??= facts.monotonicMs + RAISE_WAIT_MS;
    const waits = levels.includes(null) && facts.monotonicMs < this.#raiseAtMs;
    return waits ? null : { step: "raise", level };
  }

  #goOn(view: DriverView, change: MemberChange): DriverStep | null {
    switch (change.phase) {
      case "asked":
        return look(view, change);
      case "waiting":
        return waitForJoiner(view, change);
      case "catchingUp":
        return this.#bringUp(view, change);
      default:
        return this.#bringAbout(view, change);
    }
  }

  #bringUp(view: DriverView, change: MemberChange): DriverStep | null {
    const target = change.target!;
    const { configuration } = view;
    const successor = newerDisk(view, change);
    if (successor !== undefined && view.isGone(target)) {
      return move(change, "catchingUp", { target: successor.record.id });
    }
    if (!namedIn(configuration).has(target)) {
      return { step: "configure", configuration: withLearner(configuration, target) };
    }
    if (this.#isAbsentForLong(view, target)) {
      return move(change, "cancelled", {
        reason: `${target} was out of reach for ${ABSENT_JOINER_MS / 60_000} minutes`,
      });
    }
    if (becomesVoter(change, configuration) && !this.#isCaughtUp(view, target)) return null;
    const { voters } = wantedConfiguration(change, configuration);
    return view.quorumLoss(voters) === null ? move(change, "changing", {}) : null;
  }

  #isCaughtUp(view: DriverView, id: NodeId): boolean {
    const progress = view.progressOf(id);
    if (progress === undefined || !view.isAlive(id)) {
      this.#catchUp.forget();
      return false;
    }
    const { status, electionTimeoutMs, monotonicMs: nowMs } = view.facts;
    const { lastIndex } = status;
    const { matchIndex } = progress;
    return this.#catchUp.isDone({ id, matchIndex }, { lastIndex, electionTimeoutMs, nowMs });
  }

  #isAbsentForLong(view: DriverView, id: NodeId): boolean {
    const nowMs = view.facts.monotonicMs;
    if (!view.isGone(id)) this.#absent = null;
    else if (this.#absent?.id !== id) this.#absent = { id, sinceMs: nowMs };
    return this.#absent !== null && nowMs - this.#absent.sinceMs >= ABSENT_JOINER_MS;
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
      this.#notice = { changeId: change.id, untilMs: nowMs + DEPARTURE_NOTICE_MS };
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
    if (this.#handOver.attempts >= TRANSFER_ATTEMPTS_MAX) return false;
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
  return { step: "configure", configuration: withoutLearner(view.configuration, id) };
}

/** Accepts or refuses a requested change. */
function look(view: DriverView, change: MemberChange): DriverStep {
  const { kind, name, target } = change;
  if (kind === "add" || (kind === "replace" && target === null)) return move(change, "waiting", {});
  if (target === null || view.members.get(target) === undefined) {
    return move(change, "refused", { reason: `unknown member: ${name}` });
  }
  if (kind === "replace") return move(change, "catchingUp", {});
  const wanted = wantedConfiguration(change, view.configuration);
  const reason =
    (wanted.voters.length === 0 ? `${name} is the last voter` : null) ??
    (kind === "promote" ? lagOf(view, target) : null) ??
    view.quorumLoss(wanted.voters);
  return reason === null ? move(change, "changing", {}) : move(change, "refused", { reason });
}

/** Why a learner cannot be promoted now, or null. */
function lagOf(view: DriverView, id: NodeId): string | null {
  const progress = view.progressOf(id);
  if (progress === undefined || !progress.active) {
    return "not caught up: the leader does not hear of it";
  }
  const lag = view.facts.status.lastIndex - progress.matchIndex;
  if (lag <= PROMOTE_LAG_ENTRIES_MAX) return null;
  return `not caught up: it lacks ${lag} entries, more than ${PROMOTE_LAG_ENTRIES_MAX}`;
}

function waitForJoiner(view: DriverView, change: MemberChange): DriverStep | null {
  const waitedMs = view.facts.timeMs - change.startedMs;
  if (waitedMs >= WAIT_FOR_JOINER_MS) {
    return move(change, "cancelled", {
      reason: `nobody came to join as ${change.newcomer} within ${WAIT_FOR_JOINER_MS / 60_000} minutes`,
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

/** With no change in progress, a permitted join request starts one. */
function takeJoiner(view: DriverView): DriverStep | null {
  for (const joiner of view.members.joiners()) {
    const step = welcome(view, joiner);
    if (step !== null) return step;
  }
  return null;
}

function welcome(view: DriverView, { record, anybody }: Joiner): DriverStep | null {
  const { id, name } = record;
  const seat = view.members.named(name);
  if (seat !== undefined) return replaceDisk(view, seat, id);
  if (!anybody) return { step: "write", write: { write: "drop", id } };
  const isFull = view.members.all().length >= MEMBERS_MAX;
  return begin({
    kind: "add",
    name,
    target: id,
    replaces: null,
    phase: isFull ? "refused" : "catchingUp",
    reason: isFull ? `there are ${MEMBERS_MAX} members already` : null,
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

function begin(change: {
  readonly kind: MemberChange["kind"];
  readonly name: string;
  readonly target: NodeId;
  readonly replaces: NodeId | null;
  readonly phase: ChangePhase;
  readonly reason: string | null;
}): DriverStep {
  return { step: "write", write: { write: "begin", ...change } };
}

function move(
  change: MemberChange,
  to: ChangePhase,
  { target = null, reason = null }: Partial<Pick<PhaseStep, "target" | "reason">>,
): DriverStep {
  const { id: changeId, phase: from } = change;
  return { step: "write", write: { write: "phase", changeId, from, to, target, reason } };
}

/**
 * Decides whether a learner has caught up. Each round of replication lasts until the learner has the log as it was at
 * the round's start. A round shorter than an election timeout shows that the rest takes less time than an election
 * would (Raft thesis, section 4.2.1).
 */
class CatchUp {
  #learner: NodeId | null = null;
  #goal: Index = 0;
  #beganAtMs = 0;

  /** Restarts the rounds. */
  forget(): void {
    this.#learner = null;
  }

  /** Poll this. It returns true once a round was short enough. */
  isDone(
    learner: { readonly id: NodeId; readonly matchIndex: Index },
    leader: {
      readonly lastIndex: Index;
      readonly electionTimeoutMs: number;
      readonly nowMs: number;
    },
  ): boolean {
    if (this.#learner !== learner.id) {
      this.#learner = learner.id;
      this.#begin(leader);
    }
    if (learner.matchIndex < this.#goal) return false;
    const tookMs = leader.nowMs - this.#beganAtMs;
    if (tookMs <= leader.electionTimeoutMs) return true;
    this.#begin(leader);
    return false;
  }

  #begin({ lastIndex, nowMs }: { readonly lastIndex: Index; readonly nowMs: number }): void {
    this.#goal = lastIndex;
    this.#beganAtMs = nowMs;
  }
}
