/** Comparisons of the members' state hashes, as commands and metrics see them. */
import type { NodeId } from "@ferrite/raft";

/** A member's state hash, or "busy" if it could not compute one. */
export type StateReport = string;

/** "unknown" means that the member did not respond or was busy, or that no hash has a majority. */
export type MemberState = "equal" | "different" | "unknown";

/**
 * - `equal`: all members have the majority's state.
 * - `different`: some members differ from it.
 * - `incomplete`: all reports agree, but some are missing.
 * - `undecided`: the reports differ, and none has a majority.
 */
export type StateOutcome = "equal" | "different" | "incomplete" | "undecided";

export interface StateVerdict {
  readonly checkId: string;
  /** The log index at which the state was compared. */
  readonly index: number;
  readonly outcome: StateOutcome;
  readonly members: readonly {
    readonly id: NodeId;
    readonly state: MemberState;
    /** Null if the member has not responded. */
    readonly report: StateReport | null;
  }[];
}

export interface StateChecksView {
  /** The verdict of the latest check, which may be in progress; null before the first. */
  readonly verdict: StateVerdict | null;
  /** Starts a check. `done` receives the verdict when all members have reported or at the timeout, or an error text. */
  check(done: (verdict: StateVerdict | string) => void): void;
}
