/** The read consistency levels. */

/**
 * - `session`: a connection's first read is linearizable. Later reads see its own writes and are monotonic.
 * - `linearizable`: a read sees every write that was acknowledged before it.
 * - `lease`: linearizable, without a round trip on a node that holds a lease.
 * - `bounded`: a read sees every write older than the bound.
 * - `local`: a read sees this node's state, even without a leader.
 */
export type Consistency = "session" | "linearizable" | "lease" | "bounded" | "local";

export const CONSISTENCY_LEVELS: readonly Consistency[] = [
  "session",
  "linearizable",
  "lease",
  "bounded",
  "local",
];

/** What a connection has selected with FERRITE.CONSISTENCY. */
export interface ConsistencyChoice {
  readonly level: Consistency;
  readonly boundMs: number;
}

/** The levels that a cluster can have as its default. */
export const DEFAULT_CONSISTENCY_LEVELS = ["lease", "linearizable", "session"] as const;
export type DefaultConsistency = (typeof DEFAULT_CONSISTENCY_LEVELS)[number];

/** Whether reads at this level need the leader's confirmation, unless the node can prove locally that it is current. */
export function needsConfirmation(level: Consistency): boolean {
  return level !== "session" && level !== "local";
}

/** The range of the staleness bound. A shorter bound amounts to a linearizable read, and a longer one to a local read. */
export const READ_BOUND_MS_MIN = 1;
export const READ_BOUND_MS_MAX: number = 24 * 3_600_000;
