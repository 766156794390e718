/** Which members answer, as this node finds by pinging them. A hint: nothing that is agreed on depends on it. */
import type { NodeId } from "@ferrite/raft";

/**
 * unknown    it takes no pings, or was never heard
 * alive      it answers
 * suspected  it does not answer this node (Redis' `fail?`)
 * failed     others do not reach it either (Redis' `fail`)
 */
export type MemberHealth = "unknown" | "alive" | "suspected" | "failed";

/** It should answer, and does not. */
export function isMissing(health: MemberHealth): boolean {
  return health === "suspected" || health === "failed";
}

export interface MemberLiveness {
  readonly health: MemberHealth;
  /** Unix ms of the first ping that has had no answer; null when none is outstanding. */
  readonly pingSentMs: number | null;
  /** Unix ms of the last answer; null when there was none. */
  readonly pongReceivedMs: number | null;
  /** How long its last answers took on average; null when there were none. */
  readonly responseMs: number | null;
  /** -log10 of the share of its answers that took longer than the one that is outstanding; 0 when none is. */
  readonly phi: number;
}

export interface LivenessView {
  /** host:port where this node is pinged (UDP); null when it is not. */
  readonly address: string | null;
  of(member: NodeId): MemberLiveness;
}

export const UNWATCHED: MemberLiveness = {
  health: "unknown",
  pingSentMs: null,
  pongReceivedMs: null,
  responseMs: null,
  phi: 0,
};

export const LIVENESS_OFF: LivenessView = { address: null, of: () => UNWATCHED };
