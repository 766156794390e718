/** The results of verification. */
export type ProblemKind =
  /** A record does not match its hash. */
  | "changed"
  /** A line that is no record. */
  | "malformed"
  /** Records are missing before this one. */
  | "gap"
  /** A record stands where an earlier one was, or twice. */
  | "order"
  /** A record does not follow the one before it, which was replaced. */
  | "chain"
  /** The chain was restarted, so the earlier records cannot be proved complete. */
  | "restart"
  /** A record of another node. */
  | "foreign"
  /** The record differs from the anchor: the hash that was committed to the Raft log for this sequence number. */
  | "anchor"
  /** The anchored record is not in the files. */
  | "cut"
  /** The given key, or its absence, does not match the records. */
  | "key";

export interface Problem {
  readonly kind: ProblemKind;
  /** File and line of the first record that is broken; null when it is missing. */
  readonly file: string | null;
  readonly line: number | null;
  readonly sequence: number | null;
  readonly text: string;
}

export interface VerificationReport {
  /** The first problem, or null. Verification stops there, because later records cannot be trusted. */
  readonly problem: Problem | null;
  readonly files: number;
  readonly records: number;
  readonly nodeId: string | null;
  readonly firstSequence: number | null;
  readonly last: { readonly sequence: number; readonly hash: string } | null;
  /** The anchor that was checked, or null. */
  readonly anchor: { readonly sequence: number; readonly hash: string } | null;
  /** Findings that are worth reporting but do not indicate tampering. */
  readonly notices: readonly string[];
}
