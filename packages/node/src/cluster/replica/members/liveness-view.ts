/**
 * The failure detector's view of the members, from this node's pings. It is only a hint, and no replicated state
 * depends on it.
 */
import type { NodeId } from "@ferrite/raft";

/**
 * - `unknown`: the member accepts no pings, or has never responded.
 * - `alive`: it responds.
 * - `suspected`: it does not respond to this node (`fail?` in Redis).
 * - `failed`: other nodes cannot reach it either (`fail` in Redis).
 */
export type MemberHealth = "unknown" | "alive" | "suspected" | "failed";

export function isMissing(health: MemberHealth): boolean {
  return health === "suspected" || health === "failed";
}

export type MemberLiveness = Readonly<typeof UNWATCHED>;

export interface LivenessView {
  /** The UDP `host:port` on which this node accepts pings, or null. */
  readonly address: string | null;
  of(member: NodeId): MemberLiveness;
}

export const UNWATCHED = {
  health: "unknown" as MemberHealth,
  /** The time of the oldest unanswered ping in Unix ms, or null. */
  pingSentMs: null as number | null,
  /** The time of the last response in Unix ms, or null. */
  pongReceivedMs: null as number | null,
  /** The average of recent response times, or null before the first. */
  responseMs: null as number | null,
  /** -log10 of the fraction of responses that took longer than the outstanding one has so far; 0 if none is outstanding. */
  phi: 0,
};

export const LIVENESS_OFF: LivenessView = { address: null, of: () => UNWATCHED };
