/** The members of the cluster, as commands, metrics and the command line see and change them. */
import type {
  MemberAlarm,
  MemberChange,
  MemberRecord,
  MemberRole,
} from "../../membership/member-record.ts";
import type { MemberWrite } from "../../membership/member-writes.ts";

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

/** The membership as applied on this node. */
export interface MembershipView {
  all(): readonly MemberStatus[];
  /** The change under way, or the last one. */
  change(): MemberChange | null;
  /** The cluster's feature level. */
  featureLevel(): number;
  /** The alarms that the leader has raised about members. */
  alarms(): readonly MemberAlarm[];
  /** The leader's last log index, which a new member has to reach; null on other nodes. */
  goalIndex(): number | null;
}

/** Changes the membership. */
export interface MembershipControl extends MembershipView {
  /**
   * Proposes a write and calls `done` once: when this node has applied it, or with an error. CLUSTERDOWN means not
   * applied, UNKNOWNOUTCOME means possibly applied, and REFUSED gives a reason. `actorId` is the requesting user, or
   * null for the node itself.
   */
  propose(write: MemberWrite, actorId: number | null, done: (outcome: MemberOutcome) => void): void;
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
  ): () => void;
}
