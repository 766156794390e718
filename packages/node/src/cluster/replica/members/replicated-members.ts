/**
 * This node's view of the membership, and its interface for changing it. Requests go through the log like other writes, and the leader's
 * driver carries them out step by step.
 */
import type { Configuration, Index, NodeId } from "@ferrite/raft";
import { NODE_ACTOR_ID } from "../../../engine/state-machine/batch.ts";
import { InternalClient } from "../internal-client.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import { ChangeFollowers } from "./change-followers.ts";
import { LeaderHandler, type LeaderHandlerPorts } from "./leader-handler.ts";
import {
  underWay,
  type MemberAlarm,
  type MemberChange,
} from "../../../engine/membership/member-record.ts";
import {
  memberWriteText,
  type AlarmWrite,
  type MemberWrite,
} from "../../../engine/membership/member-writes.ts";
import type { MembersTable } from "../../../engine/membership/members-table.ts";
import type {
  MemberOutcome,
  MembershipControl,
  MemberStatus,
} from "../../../engine/commands/views/membership-view.ts";

export interface MembersState {
  readonly members: MembersTable;
  readonly configuration: Configuration;
  readonly appliedIndex: Index;
  readonly supportedLevel: number;
}

export interface ReplicatedMembersPorts extends Pick<
  LeaderHandlerPorts,
  | "core"
  | "electionTimeoutMs"
  | "monotonicMs"
  | "timeMs"
  | "connected"
  | "featureLevelOf"
  | "append"
  | "newSecret"
> {
  readonly nodeId: NodeId;
  /** The applied state. Installing a snapshot replaces it. */
  machine(): MembersState;
  /** Submits an internal write. Returns an error reply if it is rejected. */
  submit(bytes: Buffer, userId: number, client: WriteClient): string | null;
}

export class ReplicatedMembers implements MembershipControl {
  readonly #ports: ReplicatedMembersPorts;
  readonly #leader: LeaderHandler;
  readonly #followers: ChangeFollowers = new ChangeFollowers();
  readonly #listeners: Set<() => void> = new Set();

  constructor(ports: ReplicatedMembersPorts) {
    this.#ports = ports;
    this.#leader = new LeaderHandler({
      ...ports,
      supportedLevel: ports.machine().supportedLevel,
      version: FERRITE_VERSION,
      table: () => this.table,
      appliedIndex: () => ports.machine().appliedIndex,
    });
    this.#followers.saw(this.table.change);
    this.#updatePriorities();
  }

  get table(): MembersTable {
    return this.#ports.machine().members;
  }

  // ---- Queries ----------------------------------------------------------------------------------------------

  all(): readonly MemberStatus[] {
    const { core, nodeId } = this.#ports;
    const { progress, leader, role, durableIndex } = core.status();
    const configuration = this.#ports.machine().configuration;
    const leads = role === "leader";
    return this.table.all().map(({ record }): MemberStatus => {
      const isSelf = record.id === nodeId;
      const matchIndex = isSelf ? durableIndex : (progress.get(record.id)?.matchIndex ?? 0);
      return {
        ...record,
        role: this.table.roleOf(record.id, configuration),
        isLeader: record.id === leader,
        isConnected: isSelf || this.#ports.connected(record.id),
        matchIndex: leads ? matchIndex : null,
      };
    });
  }

  change(): MemberChange | null {
    return this.table.change;
  }

  featureLevel(): number {
    return this.table.level;
  }

  alarms(): readonly MemberAlarm[] {
    return this.table.alarms();
  }

  goalIndex(): Index | null {
    const { core } = this.#ports;
    return core.role() === "leader" ? core.lastIndex() : null;
  }

  // ---- Changes ----------------------------------------------------------------------------------------------

  propose(
    write: MemberWrite,
    actorId: number | null,
    done: (outcome: MemberOutcome) => void,
  ): void {
    const client = new InternalClient((outcome) =>
      done(outcome.ok ? { ok: true, changeId: outcome.count } : outcome),
    );
    const bytes = encodeInternalWrite(InternalWrite.Members, [memberWriteText(write)]);
    const errorText = this.#ports.submit(bytes, actorId ?? NODE_ACTOR_ID, client);
    if (errorText !== null) done({ ok: false, errorText });
  }

  follow(
    request: {
      readonly changeId: number;
      readonly until: "accepted" | "over";
      readonly timeoutMs: number;
    },
    done: (change: MemberChange | null) => void,
  ): () => void {
    const { changeId, until, timeoutMs } = request;
    const deadlineMs = this.#ports.monotonicMs() + timeoutMs;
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
    this.#updatePriorities();
    for (const listener of this.#listeners) listener();
  }

  /** The core uses the priorities for leadership transfers and elections. */
  #updatePriorities(): void {
    const priorities = this.table.all().map(({ record }) => [record.id, record.priority] as const);
    this.#ports.core.setPriorities(new Map(priorities));
  }

  /** Leader only. Called at every tick while the node can append. */
  lead(): void {
    this.#leader.tick();
  }

  /** Leader only. Raises an alarm about a member, or clears it if `text` is null. Returns false if the caller must retry later. */
  alarm(alarm: Omit<AlarmWrite, "write">): boolean {
    return !this.table.awaitsRaise && this.#leader.write({ write: "alarm", ...alarm });
  }

  get isIdle(): boolean {
    return underWay(this.table.change) === null && this.#followers.isEmpty;
  }

  tick(): void {
    this.#followers.tick(this.#ports.monotonicMs());
  }

  stop(): void {
    this.#followers.stop();
  }
}
