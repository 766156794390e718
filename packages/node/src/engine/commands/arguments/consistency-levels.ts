/** What reads promise, and when they may be answered at once. */

/**
 * session: a connection's first read is linearizable; later ones see its own writes and never go back in time. linearizable: a read
 * sees every write that was acknowledged before it. lease: the same, without a round trip on a node that holds a lease. bounded: a
 * read sees every write older than the bound. local: whatever this node has, also without a leader.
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

/** Reads of these levels need a word of the leader, unless this node knows by itself that they may go. */
export function needsConfirmation(level: Consistency): boolean {
  return level !== "session" && level !== "local";
}

/** Shortest and longest bound, in ms: below it would be a linearizable read, above it may as well be local. */
export const READ_BOUND_MS_MIN = 1;
export const READ_BOUND_MS_MAX: number = 24 * 3_600_000;
