/** The leadership operations that commands offer to operators. */
import type { NodeId } from "@ferrite/raft";

/**
 * - `transfer`: moves leadership to `target`, or for null to the most up-to-date voter. Writes wait meanwhile.
 * - `stepDown`: the leader steps down at once.
 * - `cancel`: aborts a transfer in progress.
 */
export type LeadershipOperation =
  | { readonly kind: "transfer"; readonly target: NodeId | null }
  | { readonly kind: "stepDown" }
  | { readonly kind: "cancel" };

/** The leader's response to a request. */
export type LeadershipResponse =
  | "accepted"
  /** The node that received the request is not the leader. */
  | "notLeader"
  /** The target, or any other voter, cannot take over now. */
  | "nobody"
  /** A transfer is already in progress. */
  | "underWay"
  /** There is nothing to cancel. */
  | "nothing";

/** "timeout": no leader responded in time. "stays": the request was accepted, but the leader has not changed. */
export type LeadershipOutcome = LeadershipResponse | "timeout" | "stays";

export interface LeadershipControl {
  /**
   * Sends a request to the leader, and calls `done` once with its rejection or acceptance. With `until: "moved"`,
   * "accepted" is reported only when another node leads. A transfer is retried until the timeout.
   */
  ask(
    operation: LeadershipOperation,
    options: { readonly until: "accepted" | "moved"; readonly timeoutMs: number },
    done: (outcome: LeadershipOutcome) => void,
  ): void;
  /** Whether this node is transferring leadership. */
  isHandingOver(): boolean;
}
