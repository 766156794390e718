/** Members: their identity as stored on disk, and their replicated records. */
import type { NodeId } from "@ferrite/raft";

export interface Member {
  readonly id: NodeId;
  /** The configured name, unique in the cluster; certificates are checked against it. */
  readonly name: string;
  /** host:port of the peer listener. A hint: it may change at every start. */
  readonly peerAddress: string;
  /** host:port where clients reach the node; a hint. */
  readonly clientAddress: string;
}

/** Fixed when the cluster is formed, and fsynced before the first vote. */
export interface Genesis {
  readonly clusterId: string;
  /** Sorted by name. */
  readonly members: readonly Member[];
}

/** Created once per data directory. */
export interface NodeIdentity {
  readonly id: NodeId;
  readonly name: string;
}

/** A node ID is a UUID. */
const NODE_ID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;

/** Accepts lower case only, because IDs are compared as text. */
export function isNodeId(text: string): boolean {
  return NODE_ID.test(text);
}

// Replicated member records. They are equal on all nodes at a log position and included in snapshots. Only Raft's
// configuration decides who votes.

/** Addresses are hints that the member refreshes at each start. */
export interface MemberRecord extends Member {
  /** host:port for TLS clients; null if the member has none. */
  readonly tlsAddress: string | null;
  /** Higher is preferred as leader. A member with 0 leads only if no other can. */
  readonly priority: number;
  /** The highest feature level the member supports (feature-level.ts). */
  readonly featureLevel: number;
  /** The release version, for display. */
  readonly version: string;
}

export type MemberRole = "voter" | "learner" | "joining" | "leaving";

export const CHANGE_KINDS = ["add", "remove", "replace", "promote", "demote"] as const;
export type ChangeKind = (typeof CHANGE_KINDS)[number];

/**
 * The phases of a change:
 *
 *   asked        in the log, not yet checked by the leader
 *   waiting      accepted; the joining node has not appeared yet
 *   catchingUp   the node receives the log as a learner
 *   changing     the final configuration is being committed (through a joint one if the voters change)
 *   done, refused, cancelled   final
 */
export const CHANGE_PHASES = [
  "asked",
  "waiting",
  "catchingUp",
  "changing",
  "done",
  "refused",
  "cancelled",
] as const;
export type ChangePhase = (typeof CHANGE_PHASES)[number];

/** A membership change. At most one is in progress. */
export interface MemberChange {
  /** Increases by one with each change. */
  readonly id: number;
  readonly kind: ChangeKind;
  /** The member's name. */
  readonly name: string;
  /** The affected node; null until a joining node has appeared. */
  readonly target: NodeId | null;
  /** The node that `target` replaces, or null. */
  readonly replaces: NodeId | null;
  /** The node joins as a learner and stays one. */
  readonly asLearner: boolean;
  /** The name under which a node must join; null if none joins. */
  readonly newcomer: string | null;
  /** The address that the joining node must have; null for any. */
  readonly address: string | null;
  readonly phase: ChangePhase;
  /** Why the change was refused or cancelled, or what it is waiting for. */
  readonly reason: string | null;
  /** The cluster time of its start, in Unix ms. */
  readonly startedMs: number;
}

/** A problem with a member, which the leader records until it is resolved. */
export interface MemberAlarm {
  /** One word that names the problem. */
  readonly kind: string;
  readonly nodeId: NodeId;
  readonly text: string;
  /** The cluster time of its start, in Unix ms. */
  readonly sinceMs: number;
}

/** Returns the change if it is in progress, or else null. */
export function underWay(change: MemberChange | null): MemberChange | null {
  return change === null || OVER.has(change.phase) ? null : change;
}

/** The node that the next configuration removes, or null. */
export function departing(change: MemberChange | null): NodeId | null {
  if (change?.phase !== "changing") return null;
  return change.kind === "remove" ? change.target : change.replaces;
}

const OVER: ReadonlySet<ChangePhase> = new Set(["done", "refused", "cancelled"]);
