/**
 * This node's view of the membership, and its interface for changing it. Requests go through the log like other writes, and the leader's
 * driver carries them out step by step.
 */
import type { Index } from "@ferrite/raft";
import { NODE_ACTOR_ID } from "../../../engine/state-machine/batch.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";
import { ChangeFollowers } from "./change-followers.ts";
import { MembershipLeader } from "./leader-handler.ts";
import {
  underWay,
  type MemberAlarm,
  type MemberChange,
  type MemberRecord,
  type MemberRole,
} from "../../../engine/membership/member.ts";
import {
  memberWriteText,
  type AlarmWrite,
  type MemberWrite,
} from "../../../engine/membership/member-writes.ts";
import type { MembersTable } from "../../../engine/membership/members-table.ts";
import type { ReplicaContext } from "../context/context.ts";

export interface MemberStatus extends MemberRecord {
  readonly role: MemberRole;
  readonly isLeader: boolean;
  /** Whether this node has a link to the member. Always true for the node itself. */
  readonly isConnected: boolean;
  /** Known at the leader only. */
  readonly matchIndex: number | null;
}

/**
 * The outcome of a membership write. `changeId` identifies the change that it began or ended, and is 0 for other
 * writes.
 */
export type MemberOutcome =
  | { readonly ok: true; readonly changeId: number }
  | { readonly ok: false; readonly errorText: string };

export class ReplicatedMembers extends MembershipLeader {
  readonly #followers: ChangeFollowers = new ChangeFollowers();
  readonly #listeners: Set<() => void> = new Set();

  constructor(replica: ReplicaContext) {
    super(replica);

    this.changed();
  }

  get table(): MembersTable {
    return this.replica.machine.members;
  }

  // ---- Queries ----------------------------------------------------------------------------------------------

  all(): readonly MemberStatus[] {
    const { core, nodeId } = this.replica;
    const { progress, leader, role, durableIndex } = core.status();
    const configuration = this.replica.machine.configuration;
    const leads = role === "leader";
    return this.table.all().map(({ record }): MemberStatus => {
      const isSelf = record.id === nodeId;
      const matchIndex = isSelf ? durableIndex : (progress.get(record.id)?.matchIndex ?? 0);
      return {
        ...record,
        role: this.table.roleOf(record.id, configuration),
        isLeader: record.id === leader,
        isConnected: isSelf || this.replica.connected(record.id),
        matchIndex: leads ? matchIndex : null,
      };
    });
  }

  founders(): MembersTable["founders"] {
    return this.table.founders;
  }

  /** The change under way, or the last one. */
  change(): MemberChange | null {
    return this.table.change;
  }

  /** The cluster's feature level. */
  featureLevel(): number {
    return this.table.level;
  }

  /** The alarms that the leader has raised about members. */
  alarms(): readonly MemberAlarm[] {
    return this.table.alarms();
  }

  /** The leader's last log index, which a new member has to reach; null on other nodes. */
  goalIndex(): Index | null {
    const { core } = this.replica;
    return core.role() === "leader" ? core.lastIndex() : null;
  }

  // ---- Changes ----------------------------------------------------------------------------------------------

  /**
   * Proposes a write and calls `done` once: when this node has applied it, or with an error. CLUSTERDOWN means not
   * applied, UNKNOWNOUTCOME means possibly applied, and REFUSED gives a reason. `actorId` is the requesting user, or
   * null for the node itself.
   */
  propose(
    write: MemberWrite,
    actorId: number | null,
    done: (outcome: MemberOutcome) => void,
  ): void {
    this.replica.propose(
      encodeInternalWrite(InternalWrite.Members, [memberWriteText(write)]),
      (outcome) => done(outcome.ok ? { ok: true, changeId: outcome.count } : outcome),
      { userId: actorId ?? NODE_ACTOR_ID },
    );
  }

  /**
   * Calls `done` once with the change's state, when it reaches `until` or at the timeout. The state is null if this
   * node no longer knows the change. Returns a function that cancels the wait.
   */
  follow(
    request: {
      readonly changeId: number;
      readonly until: "accepted" | "over";
      readonly timeoutMs: number;
    },
    done: (change: MemberChange | null) => void,
  ): () => void {
    const { changeId, until, timeoutMs } = request;
    const deadlineMs = this.replica.monotonicMs() + timeoutMs;
    return this.#followers.add({ changeId, until, deadlineMs, done });
  }

  /**
   * Calls `listener` when an entry or snapshot changes the members, configuration, pending change or feature level, including during replay
   * after a restart. Returns a function that unsubscribes.
   */
  onChanged(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  // ---- From the replica -------------------------------------------------------------------------------------

  changed(): void {
    this.#followers.saw(this.table.change);
    // The core uses the priorities for leadership transfers and elections.
    const priorities = this.table.all().map(({ record }) => [record.id, record.priority] as const);
    this.replica.core.setPriorities(new Map(priorities));
    for (const listener of this.#listeners) listener();
  }

  /** Leader only. Raises an alarm about a member, or clears it if `text` is null. Returns false if the caller must retry later. */
  alarm(alarm: Omit<AlarmWrite, "write">): boolean {
    return !this.table.awaitsRaise && this.write({ write: "alarm", ...alarm });
  }

  get isIdle(): boolean {
    return underWay(this.table.change) === null && this.#followers.isEmpty;
  }

  tick(): void {
    this.#followers.tick(this.replica.monotonicMs());
  }

  stop(): void {
    this.#followers.stop();
  }
}
