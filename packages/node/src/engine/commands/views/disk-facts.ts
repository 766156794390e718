/** What the edge may know of the disk of this node. */
import type { LogPosition } from "@ferrite/raft";

/** What the edge may know about the disk's answers. */
export interface DiskAnswers {
  /** How long the oldest unfinished write has been waiting, once that is a stall; else null. */
  readonly stalledMs: number | null;
  /** Stalls since the start, one that goes on included. */
  readonly stalls: number;
}

export interface DiskFacts extends DiskAnswers {
  /** Places of damage that were found at the start, or are not made good yet (R42, R58). */
  readonly damages: number;
  /** Where the log ended before it was damaged; null when it is that far (again). */
  readonly missingUpTo: LogPosition | null;
}
