/**
 * The replicated user table and audit anchors, as the server reads and changes them. An anchor is a record hash from a
 * node's audit log, replicated so that tampering with that log can be detected.
 */
import type { User } from "@ferrite/acl";
import type { UsersChange, UserTable } from "@ferrite/acl";
import type { Index } from "@ferrite/raft";
import type { UsersProposal } from "../engine/state-machine/internal-writes.ts";

interface CommittedUsers {
  readonly ok: true;
  readonly index: Index;
  readonly count: number;
  /** The effect of this proposal alone, or null if it changed nothing. */
  readonly change: UsersChange | null;
}

export type UsersOutcome =
  | CommittedUsers
  /** `committed` is present if the only error is that some shards do not have the change yet. */
  | { readonly ok: false; readonly errorText: string; readonly committed?: CommittedUsers };

/**
 * Treats a change as successful once the first shard, which owns the users, has committed it, even if other shards lack
 * it.
 */
export function committedOutcome(outcome: UsersOutcome): UsersOutcome {
  return outcome.ok ? outcome : (outcome.committed ?? outcome);
}

export interface AccessState {
  /** The table as applied on this node. Installing a snapshot replaces the object, so do not cache it. */
  users(): UserTable;
  /**
   * Returns the error for all credentials while this node is starting or has been out of contact with a quorum for too
   * long; otherwise null. It is cheap enough to call for every command, and must not be cached.
   */
  credentialsRefusal(): string | null;
  /**
   * Not null while credentials are refused only because slow commands have kept this node from confirming that its user
   * table is current. A request may wait for the promise, and must then be checked again.
   */
  credentialsDelay?(): Promise<void> | null;
  /**
   * Proposes a change and calls `done` once: when every member in contact with the leader has applied it, or with an
   * error. CLUSTERDOWN means not applied, UNKNOWNOUTCOME means possibly applied, and other errors name the invalid
   * rule.
   * `actorId` is the requesting user, whose permission is checked again in apply, or null for the node itself.
   */
  propose(
    proposal: UsersProposal,
    actorId: number | null,
    done: (outcome: UsersOutcome) => void,
  ): void;
  /**
   * Calls `listener` right after a change is applied on this node, before any later command runs. That includes old
   * changes during log replay. After a snapshot is installed, `change` is null. Returns a function that unsubscribes.
   */
  onUsersChanged(listener: (change: UsersChange | null, index: Index) => void): () => void;
}

/** The heads of the nodes' audit hash chains, as recorded in the replicated state. */
export interface AuditAnchors {
  /**
   * Proposes this node's newest head. `done` reports whether it was committed and accepted. A sequence below this
   * node's latest anchor is rejected.
   */
  propose(
    anchor: { readonly sequence: number; readonly head: string },
    done: (applied: boolean) => void,
  ): void;
  /** The cluster's key for hashing key names, once it has one. */
  nameKey?(): string | undefined;
  /** The newest applied anchor of each node, by node ID. */
  latest(): ReadonlyMap<string, { readonly sequence: number; readonly head: string }>;
}

/** Reads the cluster clock only for a user with an expiry. */
export function isExpired(user: User, clock: { readonly clusterNowMs: () => number }): boolean {
  return user.expiresAtMs > 0 && user.expiresAtMs <= clock.clusterNowMs();
}

/** Proposes a change in the name of the node itself. */
export function proposeAsNode(
  state: Pick<AccessState, "propose">,
  proposal: UsersProposal,
): Promise<UsersOutcome> {
  return new Promise((resolve) => state.propose(proposal, null, resolve));
}
