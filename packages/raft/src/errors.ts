/** Every way the core can fail. Operating conditions (no leader, overloaded) are results, never errors. */

/** The caller passed an invalid argument. The core's state is unchanged. */
export type RaftErrorCode =
  /** The bytes are not a valid output of `encodeConfiguration`. */
  | "configurationMalformed"
  /** The configuration is invalid in itself, or must not follow the current one. */
  | "configurationInvalid"
  /** Options outside their range. */
  | "optionInvalid";

/** An invariant is violated. The state can no longer be trusted, and the node must stop. */
export type InvariantCode =
  | "snapshotBehindCommit"
  | "restoredStateInconsistent"
  | "logGap"
  | "logTermBackwards"
  | "logIndexOutOfRange"
  | "committedEntryCut"
  | "committedEntryContradicted"
  | "commitBeyondLog"
  | "acknowledgedEntriesLost"
  | "appliedOutOfRange"
  | "compactBeyondApplied"
  | "termBackwards"
  | "voteChanged"
  | "twoLeadersInTerm"
  | "matchBeyondLog"
  | "commitOfForeignTerm"
  | "inflightsFull"
  | "progressMissing"
  | "installWithoutSnapshot";

/** The base class of this package's errors. `code` is stable; the message is not meant to be parsed. */
export class RaftError extends Error {
  readonly code: RaftErrorCode | InvariantCode;

  constructor(code: RaftErrorCode | InvariantCode, detail: string) {
    super(`raft: ${code}: ${detail}`);
    this.name = "RaftError";
    this.code = code;
  }
}

/** Thrown in production too, because a node that continued could lose acknowledged writes. */
export class InvariantError extends RaftError {
  override readonly code: InvariantCode;

  constructor(code: InvariantCode, detail: string) {
    super(code, detail);
    this.name = "InvariantError";
    this.code = code;
  }
}

/** Stops the node if `condition` is false. Pass a constant `detail`, so that hot paths build no strings. */
export function invariant(
  condition: boolean,
  code: InvariantCode,
  detail: string,
): asserts condition {
  if (!condition) {
    throw new InvariantError(code, detail);
  }
}
