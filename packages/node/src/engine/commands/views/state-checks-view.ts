/** Comparisons of the members' states (R32), as commands and metrics see them. */
import type { NodeId } from "@ferrite/raft";

/** A member's hash; "busy": it could not make one. */
export type StateReport = string;

/** unknown: the member has not answered, was busy, or no majority says what is right. */
export type MemberState = "equal" | "different" | "unknown";

/**
 * equal: all members have the state of the majority. different: some have not. incomplete: those that have answered
 * agree, others have not answered. undecided: the answers differ and none has a majority.
 */
export type StateOutcome = "equal" | "different" | "incomplete" | "undecided";

export interface StateVerdict {
  readonly checkId: string;
  /** Log position whose state was compared. */
  readonly index: number;
  readonly outcome: StateOutcome;
  readonly members: readonly {
    readonly id: NodeId;
    readonly state: MemberState;
    /** Its hash, "busy", or null when it has not answered. */
    readonly report: StateReport | null;
  }[];
}

/** What commands and metrics see. */
export interface StateChecksView {
  /** The newest check's, as far as it has come; null before the first. */
  readonly verdict: StateVerdict | null;
  /** Begins one; `done` is told the verdict when all have answered or the time is up, or why there is none. */
  check(done: (verdict: StateVerdict | string) => void): void;
}
