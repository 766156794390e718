/** The health of this node's disk, for commands and metrics. */
import type { LogPosition } from "@ferrite/raft";

export interface DiskStallFacts {
  /** How long the oldest unfinished write has waited, if that counts as a stall; otherwise null. */
  readonly stalledMs: number | null;
  /** The number of stalls since startup, including a current one. */
  readonly stalls: number;
}

export interface DiskFacts extends DiskStallFacts {
  /** The number of corrupt regions that were found at startup, or are not repaired yet. */
  readonly damages: number;
  /** Where the log ended before the corruption; null once it reaches that position again. */
  readonly missingUpTo: LogPosition | null;
}
