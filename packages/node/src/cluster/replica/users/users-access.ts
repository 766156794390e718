/**
 * The server's interface to the replicated users. A change is proposed as an internal write and acknowledged once it is
 * "settled": applied by every member in contact with the leader. Credentials are rejected while this node's ACL state
 * may be stale.
 */
import type { UsersChange, UserTable } from "@ferrite/acl";
import type { Index, NodeId } from "@ferrite/raft";
import type { AccessState, UsersOutcome } from "../../../security/access-state.ts";
import {
  encodeUsersWrite,
  type UsersProposal,
} from "../../../engine/state-machine/internal-writes.ts";
import { NODE_ACTOR_ID } from "../../../engine/state-machine/batch.ts";
import type { InternalOutcome } from "../context/internal-client.ts";
import { LOADING } from "../../../engine/commands/error-texts.ts";
import { FEATURE_LEVEL_MIN } from "../../../engine/feature-level.ts";
import { sharedLevel, SHARDS_NOT_UPGRADED } from "../../../engine/commands/shared-level.ts";
import { configuresAtOnce, hasWorkRules } from "../../../engine/replay/level-rules.ts";
import type { PeerPayload } from "../transport.ts";
import type { ShardActor } from "../../../engine/shards/shard-state.ts";
import { Freshness, type Confirmation } from "./freshness.ts";
import { SettleWaiters } from "./settle-waiters.ts";
import { Settlements } from "./settlements.ts";
import type { ReplicaContext } from "../context/context.ts";

/** The assumed maximum relative drift between the nodes' clocks. */
const CLOCK_DRIFT = 0.01;

export const STOPPED_BEFORE_SETTLED =
  "UNKNOWNOUTCOME the change was applied, but this node is stopping before all others have confirmed it";

type SettlePayload = Extract<
  PeerPayload,
  { readonly kind: "settleQuery" | "settleAnswer" | "appliedQuery" | "appliedAnswer" }
>;

/** The interface to the other shards, all of which use the users of shard 0 (the "first shard"). */
export interface SharedUsers {
  /** This group's users are a copy, or will be once it has joined. */
  readonly isSecondary: boolean;
  /** This node accepts credentials only while other shards confirm its users. */
  readonly needsOtherShards: boolean;
  /** Starts to fetch the first shard's changes, unless that is under way. */
  poll(): void;
  /** Calls `done(null)` when this group has every change that the first shard, or a majority of the shards, had before the call. */
  confirm(done: Confirmation): void;
  /** Calls `done` when no shard serves with the former users, or with an error that names the shards that may. */
  propose(proposal: UsersProposal, actor: ShardActor, done: (outcome: UsersOutcome) => void): void;
}

export class UsersAccess extends Freshness implements AccessState {
  readonly #replica: ReplicaContext;
  readonly #waiters: SettleWaiters;
  readonly #settlements: Settlements;
  readonly #reports: AppliedReports;
  readonly #listeners: Set<(change: UsersChange | null, index: Index) => void> = new Set();
  /** The last applied change. It is kept for its proposer, which is notified in the same step if it is local. */
  #last: { readonly change: UsersChange | null; readonly index: Index } | null = null;
  #isStopped = false;
  /** Set before the first tick, on a node that can be part of a sharded cluster. */
  shared: SharedUsers | null = null;
  /** Set before the first tick. It returns false without a standby, and otherwise calls `done` later, when this node may serve. */
  checkStandby: (done: () => void) => boolean = () => false;

  constructor(replica: ReplicaContext) {
    super(
      {
        monotonicMs: () => replica.ports.clock.checkedMs(),
        busyMs: () => replica.busy.totalMs(),
        confirm: (done) => {
          const { shared } = this;
          if (shared?.needsOtherShards === true) {
            return shared.confirm((errorText) =>
              errorText === null ? replica.confirmRead(done) : done(errorText),
            );
          }
          if (shared?.isSecondary === true) shared.poll();
          return replica.confirmRead(done);
        },
        isAlone: () =>
          replica.isAlone() &&
          replica.machine.configuration.learners.length === 0 &&
          this.shared?.isSecondary !== true,
        knowsLeader: () => replica.core.leader() !== null,
        needsOtherShards: () => this.shared?.needsOtherShards === true,
        checkStandby: (done) => this.checkStandby(done),
        defer: (run) => replica.defer(run),
      },
      replica.limits.aclMaxStalenessMs,
    );
    this.#replica = replica;
    this.#waiters = new SettleWaiters(
      {
        monotonicMs: () => replica.monotonicMs(),
        leader: () => replica.core.leader(),
        ask: (leader, query) => {
          if (leader === replica.nodeId) this.#settlements.add(leader, query);
          else replica.send(leader, { kind: "settleQuery", ...query });
        },
      },
      replica.firstRequestId,
    );
    this.#settlements = new Settlements(replica, (to, requestId) => {
      if (to === replica.nodeId) this.#waiters.answered(requestId);
      else replica.send(to, { kind: "settleAnswer", requestId });
    });
    this.#reports = new AppliedReports((to, index) =>
      replica.send(to, { kind: "appliedAnswer", index }),
    );
  }

  users(): UserTable {
    return this.#replica.machine.users;
  }

  credentialsRefusal(): string | null {
    if (!this.#replica.service.isCaughtUp) return LOADING;
    return this.refusal() ?? (this.#replica.service.lacksKeys ? LOADING : null);
  }

  credentialsDelay(): Promise<void> | null {
    return this.#isStopped ? null : this.delay();
  }

  propose(
    proposal: UsersProposal,
    actorId: number | null,
    done: (outcome: UsersOutcome) => void,
  ): void {
    const actor = { userId: actorId ?? NODE_ACTOR_ID, aclRevision: this.users().revision };
    if (this.shared === null) this.proposeHere(proposal, actor, done);
    else this.shared.propose(proposal, actor, done);
  }

  /** `propose` within this Raft group. */
  proposeHere(
    proposal: UsersProposal,
    actor: ShardActor,
    done: (outcome: UsersOutcome) => void,
  ): void {
    if (proposal.alongWith !== undefined && !configuresAtOnce(this.#replica.machine.members.level))
      return done({ ok: false, errorText: SHARDS_NOT_UPGRADED });
    if (hasWorkRule(proposal) && !this.#knowsWorkRules())
      return done({ ok: false, errorText: WORK_RULES_UNKNOWN });
    const record = encodeUsersWrite(proposal);
    this.#replica.propose(record, (outcome) => this.#applied(proposal, outcome, done), actor);
  }

  /** A member of release 0.4.0 could not apply such a rule. A cluster that is still forming has none. */
  #knowsWorkRules(): boolean {
    const { members, shards } = this.#replica.machine;
    const map = shards.record?.map;
    const level = Math.min(members.level, map === undefined ? Infinity : sharedLevel(map));
    return hasWorkRules(level) || members.level === FEATURE_LEVEL_MIN;
  }

  /** After this long, a node that has not applied a change accepts no credentials (freshness.ts). */
  get staleAfterMs(): number {
    return this.maxStalenessMs * (1 + CLOCK_DRIFT);
  }

  /** Calls `done(null)` when every member in contact with the leader has applied `index`, which this node has applied. */
  settle(index: Index, done: Confirmation): void {
    if (this.#isStopped) return done(STOPPED_BEFORE_SETTLED);
    this.#settle(index, done);
    return this.#replica.plan();
  }

  /** Must be called within a round, because it schedules none. */
  #settle(index: Index, done: Confirmation): void {
    this.#waiters.add({
      index,
      deadlineMs: this.#replica.monotonicMs() + this.staleAfterMs,
      done: () => done(null),
      stopped: () => done(STOPPED_BEFORE_SETTLED),
    });
  }

  onUsersChanged(listener: (change: UsersChange | null, index: Index) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  // ---- From the replica -------------------------------------------------------------------------------------

  /** An entry has just changed the users. `change` is null if a snapshot has replaced the state. */
  changed(change: UsersChange | null, index: Index): void {
    this.#last = { change, index };
    for (const listener of this.#listeners) listener(change, index);
  }

  receive(from: NodeId, payload: SettlePayload): void {
    switch (payload.kind) {
      case "settleQuery":
        return this.#settlements.add(from, payload);
      case "settleAnswer":
        return this.#waiters.answered(payload.requestId);
      case "appliedQuery":
        return this.#asked(from, payload.index);
      case "appliedAnswer":
        return this.#settlements.applied(from, payload.index);
    }
  }

  /**
   * A lagging member, such as one that is receiving a snapshot, must not delay ACL changes. If it is already rejecting credentials, it
   * replies at once and keeps rejecting them until it has applied `index`, which is equally safe.
   */
  #asked(from: NodeId, index: Index): void {
    if (index <= this.#replica.appliedIndex() || this.credentialsRefusal() === null) {
      return this.#reports.asked(from, index);
    }
    this.forget();
    return this.#replica.send(from, { kind: "appliedAnswer", index });
  }

  /** No ACL change is being settled. */
  get isIdle(): boolean {
    return this.#waiters.isIdle && this.#settlements.isIdle;
  }

  override tick(): void {
    super.tick();
    this.#waiters.tick();
  }

  /** Called in every round, after apply. */
  work(): void {
    this.checkAlone();
    this.#reports.check(this.#replica.appliedIndex());
    this.#settlements.work();
  }

  leaderChanged(): void {
    this.#settlements.leaderChanged();
    this.#waiters.leaderChanged();
  }

  stop(): void {
    this.#isStopped = true;
    this.endDelay();
    this.#waiters.stop();
  }

  #applied(
    { kind }: UsersProposal,
    outcome: InternalOutcome,
    done: (outcome: UsersOutcome) => void,
  ): void {
    if (!outcome.ok) return done(outcome);
    const last = this.#last;
    this.#last = null;
    // The same entry may also have expired users.
    const change = last?.index === outcome.index && last.change?.kind === kind ? last.change : null;
    return this.#settle(outcome.index, (errorText) =>
      done(errorText === null ? { ...outcome, change } : { ok: false, errorText }),
    );
  }
}

/** A member's part in settling an ACL change: it notifies the leader once it has applied the requested index. */
export class AppliedReports {
  /** The newest requested index, by requesting node. */
  readonly #wanted: Map<NodeId, Index> = new Map();
  readonly #answer: (to: NodeId, appliedIndex: Index) => void;

  constructor(answer: (to: NodeId, appliedIndex: Index) => void) {
    this.#answer = answer;
  }

  asked(from: NodeId, index: Index): void {
    this.#wanted.set(from, index);
  }

  check(appliedIndex: Index): void {
    for (const [from, index] of this.#wanted) {
      if (index > appliedIndex) continue;
      this.#wanted.delete(from);
      this.#answer(from, appliedIndex);
    }
  }
}

const WORK_RULE = /(?:^| )work-(?:limit|per-sec)=/i;
const WORK_RULES_UNKNOWN =
  "REFUSED the rules work-limit and work-per-sec have to wait until all members of all shards run version 0.5.0";

function hasWorkRule(proposal: UsersProposal): boolean {
  if (proposal.kind === "set") return proposal.rules.some((rule) => WORK_RULE.test(rule));
  return "lines" in proposal && proposal.lines.some((line) => WORK_RULE.test(line));
}
