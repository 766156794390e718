/**
 * The replicated membership: member records and the one change in progress. Only Raft's configuration decides who
 * votes. A change passes through these phases (`ChangePhase`):
 *
 *   asked ──▶ waiting ──▶ catchingUp ──▶ changing ──▶ done
 *     │          │            │
 *     └──────────┴────────────┴──▶ refused, cancelled
 *
 * An operator's command or a join request starts a change, the leader's entries advance it (member-driver.ts), and the
 * Raft configuration entry that fulfils it ends it. Each step names the phase that it leaves, so that a stale leader's
 * entry has no effect.
 */
import type { Configuration, NodeId } from "@ferrite/raft";
import {
  underWay,
  type Member,
  type MemberAlarm,
  type MemberChange,
  type MemberRole,
  type MemberRecord,
} from "./member.ts";
import { isLearnerIn, isVoterIn, namedIn, isFulfilled } from "./configuration-roles.ts";
import { FEATURE_LEVEL_MIN, RELEASED_LEVEL } from "../feature-level.ts";
import * as limits from "./limits.ts";
import {
  snapshotSchema,
  type Joiner,
  type MembersSnapshot,
  type MemberEntry,
  type AlarmWrite,
  type AnnounceWrite,
  type AskedChange,
  type BegunChange,
  type JoinWrite,
  type LeaderMemberWrite,
  type PhaseStep,
} from "./member-writes.ts";

/** The members that an applied entry removed. */
export interface Departures {
  readonly removed: readonly NodeId[];
  /** Nodes removed so long ago that they are no longer remembered. */
  readonly forgotten: readonly NodeId[];
}

export type AskOutcome =
  | { readonly ok: true; readonly changeId: number }
  | { readonly ok: false; readonly errorText: string };

const NOBODY: Departures = { removed: [], forgotten: [] };

export class MembersTable {
  readonly founders: readonly Member[];
  readonly #initial: MembersSnapshot;
  #seats: Map<NodeId, MemberEntry> = new Map();
  #joiners: Map<NodeId, Joiner> = new Map();
  /** Oldest first, with names for display. */
  #removed: Map<NodeId, string> = new Map();
  #alarms: Map<string, MemberAlarm> = new Map();
  /** The current or most recent change. */
  change: MemberChange | null = null;
  #lastChangeId = 0;
  /** The feature level that the cluster has reached. */
  level: number = FEATURE_LEVEL_MIN;
  /** The version that raised it. */
  levelVersion = "";

  constructor(founders: readonly Member[]) {
    this.founders = founders;
    const facts = {
      priority: limits.PRIORITY_DEFAULT,
      featureLevel: FEATURE_LEVEL_MIN,
      version: "",
    };
    for (const member of founders) this.#seat({ ...member, tlsAddress: null, ...facts }, 0);
    this.#initial = this.record();
  }

  // ---- Queries ----

  /** The cluster is new, or was last run by a release before the previous one. Nodes propose nothing until the leader has raised it. */
  get awaitsRaise(): boolean {
    return this.level < RELEASED_LEVEL;
  }

  get(id: NodeId): MemberEntry | undefined {
    return this.#seats.get(id);
  }

  /** Initial members first, then in the order of joining, with ties broken by name. */
  all(): MemberEntry[] {
    return [...this.#seats.values()].sort(
      (left, right) => left.since - right.since || (left.record.name < right.record.name ? -1 : 1),
    );
  }

  /** The newest node with this name. */
  named(name: string): MemberEntry | undefined {
    return this.all().findLast(({ record }) => record.name === name);
  }

  /** Whether the node was once a member. */
  isRemoved(id: NodeId): boolean {
    return this.#removed.has(id);
  }

  removedIds(): NodeId[] {
    return [...this.#removed.keys()];
  }

  /** In the order of arrival. */
  joiners(): Joiner[] {
    return [...this.#joiners.values()];
  }

  joiner(id: NodeId): Joiner | undefined {
    return this.#joiners.get(id);
  }

  alarms(): readonly MemberAlarm[] {
    return [...this.#alarms.values()];
  }

  roleOf(id: NodeId, configuration: Configuration): MemberRole {
    if (this.#seats.get(id)?.isLeaving === true) return "leaving";
    if (configuration.voters.includes(id)) return "voter";
    if (configuration.votersOutgoing.includes(id)) {
      return configuration.learnersNext.includes(id) ? "voter" : "leaving";
    }
    return configuration.learners.includes(id) ? "learner" : "joining";
  }

  // ---- Writes by nodes ----

  /** A member refreshes its own record. This never changes its role. */
  announce(origin: NodeId, { record }: AnnounceWrite): string | null {
    const seat = this.#seats.get(origin);
    if (seat === undefined) return "ERR only a member may announce its record";
    if (record.id !== origin || record.name !== seat.record.name) {
      return "ERR a member may announce itself only, under the name it has";
    }
    const { priority: announcedPriority, ...facts } = record;
    // An operator's priority holds until the member's own setting changes.
    const isChange = announcedPriority !== seat.announcedPriority;
    const priority = isChange ? announcedPriority : seat.record.priority;
    this.#put({ ...seat, announcedPriority, record: { ...facts, priority } });
    return null;
  }

  /** Records a join request that a member has received, after dropping expired ones. */
  join(origin: NodeId, asked: JoinWrite, timeMs: number): string | null {
    const { record, anybody } = asked;
    const { id, name } = record;
    if (this.#seats.get(origin) === undefined) return "ERR only a member may say who wants to join";
    if (this.isRemoved(id)) return `REFUSED the disk ${id} of ${name} was removed from the cluster`;
    if (this.#seats.get(id) !== undefined) return `ERR ${name} (${id}) is a member`;
    if (record.featureLevel < this.level) {
      return `REFUSED ${name} supports feature level ${record.featureLevel}, the cluster is at ${this.level}: run ${this.levelVersion} or later`;
    }
    if (!anybody && !this.isWelcome(name)) {
      return `REFUSED ${name} is not invited: FERRITE.MEMBER ADD ${name}`;
    }
    for (const [other, joiner] of this.#joiners) {
      if (timeMs - joiner.sinceMs >= limits.JOINER_KEPT_MS || other === id)
        this.#joiners.delete(other);
      else if (joiner.record.name === name) {
        return `ERR another new node of the name ${name} (${other}) asks to join already`;
      }
    }
    if (this.#joiners.size >= limits.JOINERS_MAX) {
      return `ERR ${limits.JOINERS_MAX} nodes ask to join already; try again later`;
    }
    this.#joiners.set(id, { record, anybody, sinceMs: timeMs });
    return null;
  }

  /** Whether a node of this name may join: a current member with a new disk, or a name that an operator has invited. */
  isWelcome(name: string): boolean {
    if (this.named(name) !== undefined) return true;
    return underWay(this.change)?.newcomer === name;
  }

  // ---- Writes by operators ----

  /** Starts a change or refuses it. The leader later checks whether it is safe. */
  ask(asked: AskedChange, configuration: Configuration, timeMs: number): AskOutcome {
    const current = underWay(this.change);
    if (current !== null) return refuse(`change in progress: ${describeChange(current)}`);
    const seat = this.named(asked.name);
    if (asked.kind === "add") {
      if (seat !== undefined) return refuse(`name taken: ${asked.name} is a member`);
      if (this.#seats.size >= limits.MEMBERS_MAX)
        return refuse(`there are ${limits.MEMBERS_MAX} members already`);
      return this.#begin(asked, { target: null, replaces: null, newcomer: asked.name }, timeMs);
    }
    if (seat === undefined) return refuse(`unknown member: ${asked.name}`);
    const { id } = seat.record;
    if (seat.isLeaving) return refuse(`${asked.name} is leaving already`);
    switch (asked.kind) {
      case "replace":
        return this.#askReplace(asked, id, configuration, timeMs);
      case "promote":
        if (isVoterIn(configuration, id)) return refuse(`${asked.name} is a voter already`);
        if (!isLearnerIn(configuration, id))
          return refuse(`not caught up: ${asked.name} is joining`);
        break;
      case "demote":
        if (!isVoterIn(configuration, id)) return refuse(`${asked.name} is a learner already`);
        if (isLastVoter(configuration, id)) return refuse(`${asked.name} is the last voter`);
        break;
      default:
        if (isLastVoter(configuration, id)) return refuse(`${asked.name} is the last voter`);
    }
    return this.#begin(asked, { target: id, replaces: null, newcomer: null }, timeMs);
  }

  #askReplace(
    asked: AskedChange,
    id: NodeId,
    configuration: Configuration,
    timeMs: number,
  ): AskOutcome {
    const newcomer = asked.newcomer ?? asked.name;
    const other = newcomer === asked.name ? undefined : this.named(newcomer);
    if (other !== undefined && !isLearnerIn(configuration, other.record.id)) {
      return refuse(`name taken: ${newcomer} is a voter and can not take the place of another`);
    }
    if (other === undefined && this.#seats.size >= limits.MEMBERS_MAX) {
      return refuse(`there are ${limits.MEMBERS_MAX} members already`);
    }
    return this.#begin(asked, { target: other?.record.id ?? null, replaces: id, newcomer }, timeMs);
  }

  #begin(
    asked: AskedChange,
    about: Pick<MemberChange, "target" | "replaces" | "newcomer">,
    timeMs: number,
  ): AskOutcome {
    const { kind, name, asLearner, address } = asked;
    this.change = {
      id: ++this.#lastChangeId,
      kind,
      name,
      ...about,
      asLearner,
      address,
      phase: "asked",
      reason: null,
      startedMs: timeMs,
    };
    return { ok: true, changeId: this.#lastChangeId };
  }

  /** Cancels the current change, unless its configuration may already be in the log. */
  cancel(): AskOutcome {
    const change = underWay(this.change);
    if (change === null) return refuse("no change is under way");
    if (change.phase === "changing") {
      return refuse(`${describeChange(change)} is being made and can not be cancelled any more`);
    }
    this.#end(change, "cancelled", "an operator cancelled it");
    return { ok: true, changeId: change.id };
  }

  prioritize(name: string, priority: number): string | null {
    const seat = this.named(name);
    if (seat === undefined) return `REFUSED unknown member: ${name}`;
    this.#put({ ...seat, record: { ...seat.record, priority } });
    return null;
  }

  // ---- Writes by the leader ----

  /** Stale or obsolete writes have no effect. Returns the removed members. */
  lead(write: LeaderMemberWrite, configuration: Configuration, timeMs: number): Departures {
    if (write.write === "drop") return this.#drop(write.id, configuration);
    if (write.write === "begin") this.#beginByLeader(write, timeMs);
    else if (write.write === "phase") this.#moveOn(write);
    else this.#alarm(write, timeMs);
    return NOBODY;
  }

  #beginByLeader(begun: BegunChange, timeMs: number): void {
    const joiner = this.joiner(begun.target);
    if (underWay(this.change) !== null || joiner === undefined) return;
    const { write: _write, ...about } = begun;
    this.change = {
      id: ++this.#lastChangeId,
      ...about,
      asLearner: false,
      newcomer: joiner.record.name,
      address: null,
      startedMs: timeMs,
    };
    this.#joiners.delete(begun.target);
    if (underWay(this.change) !== null) this.#seat(joiner.record, this.#lastChangeId);
  }

  #moveOn(step: PhaseStep): void {
    const change = underWay(this.change);
    if (change === null || change.id !== step.changeId || change.phase !== step.from) return;
    if (step.to === "refused" || step.to === "cancelled") {
      this.#end(change, step.to, step.reason);
      return;
    }
    const target = step.target ?? change.target;
    if (target !== null && this.#seats.get(target) === undefined) {
      const joiner = this.joiner(target);
      if (joiner === undefined || this.#seats.size >= 2 * limits.MEMBERS_MAX) return;
      if (change.target !== null) this.#markLeaving(change.target);
      this.#joiners.delete(target);
      this.#seat(joiner.record, change.id);
    }
    this.change = { ...change, target, phase: step.to, reason: step.reason };
  }

  #seat(record: MemberRecord, since: number): void {
    this.#put({ record, announcedPriority: record.priority, since, isLeaving: false });
  }

  #put(seat: MemberEntry): void {
    this.#seats.set(seat.record.id, seat);
  }

  #markLeaving(id: NodeId): void {
    const seat = this.#seats.get(id);
    if (seat !== undefined) this.#put({ ...seat, isLeaving: true });
  }

  #drop(id: NodeId, configuration: Configuration): Departures {
    this.#joiners.delete(id);
    const seat = this.#seats.get(id);
    if (seat?.isLeaving !== true || namedIn(configuration).has(id)) return NOBODY;
    return this.#remove([id]);
  }

  #alarm(alarm: AlarmWrite, timeMs: number): void {
    const { kind, nodeId, text } = alarm;
    const key = `${kind} ${nodeId}`;
    const known = this.#alarms.get(key);
    this.#alarms.delete(key);
    if (text === null || this.#alarms.size >= limits.ALARMS_MAX) return;
    this.#alarms.set(key, { kind, nodeId, text, sinceMs: known?.sinceMs ?? timeMs });
  }

  /** The level never decreases. */
  raise(level: number, version: string): void {
    if (level <= this.level) return;
    this.level = level;
    this.levelVersion = version;
  }

  // ---- Configurations ----

  /**
   * Applies a configuration entry: removes the members that it no longer names, and completes the change that it
   * fulfils.
   */
  configured(before: Configuration, now: Configuration): Departures {
    const after = namedIn(now);
    const gone = [...namedIn(before)].filter((id) => !after.has(id));
    const change = underWay(this.change);
    const isDone = change !== null && isFulfilled(change, now);
    if (isDone) this.change = { ...change, phase: "done", reason: null };
    // A replaced node is removed even if no configuration ever named it.
    if (isDone && change.replaces !== null && !gone.includes(change.replaces))
      gone.push(change.replaces);
    return gone.length === 0 ? NOBODY : this.#remove(gone);
  }

  #remove(ids: readonly NodeId[]): Departures {
    const forgotten: NodeId[] = [];
    for (const id of ids) {
      this.#removed.set(id, this.#seats.get(id)?.record.name ?? id);
      this.#seats.delete(id);
      for (const oldest of this.#removed.keys()) {
        if (this.#removed.size <= limits.REMOVED_MEMBERS_MAX) break;
        this.#removed.delete(oldest);
        forgotten.push(oldest);
      }
      for (const [key, { nodeId }] of this.#alarms) {
        if (nodeId === id) this.#alarms.delete(key);
      }
    }
    return { removed: ids, forgotten };
  }

  /** A node that joined with the abandoned change must leave again. */
  #end(change: MemberChange, phase: "refused" | "cancelled", reason: string | null): void {
    const { target } = change;
    if (target !== null && this.#seats.get(target)?.since === change.id) {
      this.#markLeaving(target);
    }
    this.change = { ...change, phase, reason };
  }

  // ---- Snapshots --------------------------------------------------------------------------------------------

  record(): MembersSnapshot {
    return {
      seats: this.all(),
      joiners: this.joiners(),
      removed: [...this.#removed],
      change: this.change,
      lastChangeId: this.#lastChangeId,
      level: this.level,
      levelVersion: this.levelVersion,
      alarms: [...this.alarms()],
    };
  }

  /**
   * Restores from a snapshot. `undefined`, from versions without membership data, gives the initial members.
   * @throws RangeError if the data is invalid
   */
  restore(value: unknown): void {
    if (value === undefined) return this.#load(this.#initial);
    const parsed = snapshotSchema.safeParse(value);
    if (!parsed.success) {
      const [issue] = parsed.error.issues;
      const place = issue.path.join(".");
      throw new RangeError(`${place}: ${issue.message}`, { cause: parsed.error });
    }
    this.#load(parsed.data);
  }

  #load(from: MembersSnapshot): void {
    this.#seats = new Map(from.seats.map((seat) => [seat.record.id, seat]));
    this.#joiners = new Map(from.joiners.map((joiner) => [joiner.record.id, joiner]));
    this.#removed = new Map(from.removed);
    this.#alarms = new Map(from.alarms.map((alarm) => [`${alarm.kind} ${alarm.nodeId}`, alarm]));
    this.change = from.change;
    this.#lastChangeId = from.lastChangeId;
    this.level = from.level;
    this.levelVersion = from.levelVersion;
  }
}

/** For example "replace n3 (waiting)". */
export function describeChange({ kind, name, phase }: MemberChange): string {
  return `${kind} ${name} (${phase})`;
}

function isLastVoter({ voters }: Configuration, id: NodeId): boolean {
  return voters.length === 1 && voters[0] === id;
}

function refuse(reason: string): AskOutcome {
  return { ok: false, errorText: `REFUSED ${reason}` };
}
