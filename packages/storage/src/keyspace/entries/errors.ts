/** The stable codes of keyspace errors. */
export type KeyspaceErrorCode =
  /** A snapshot is corrupt, truncated or otherwise invalid. */
  | "RESTORE_MALFORMED"
  /** A snapshot is readable, but the values of some keys are invalid. The message names the keys. */
  | "RESTORE_INVALID_VALUES"
  /** `restore` was called on a keyspace that holds keys or is being snapshotted. */
  | "RESTORE_NOT_EMPTY"
  /** A restore that failed or ended was given more bytes. */
  | "RESTORE_CLOSED"
  /** `beginSnapshot` while another snapshot is being taken. */
  | "SNAPSHOT_RUNNING"
  /** `step` after `cancel`, or after the keyspace went away under the snapshot. */
  | "SNAPSHOT_CANCELLED"
  /** A chunk of a large value cannot be read, or does not fit what has arrived before it. */
  | "IMPORT_MALFORMED"
  /** A key or value is longer than `KEY_BYTES_MAX` or `VALUE_BYTES_MAX`. */
  | "TOO_LONG"
  /** An expiry that is not a positive finite number of ms. */
  | "BAD_EXPIRY"
  /** The pages (B-tree nodes) of a collection are inconsistent. */
  | "TREE_BROKEN"
  /** The allocator for entries has no addresses left. Other replicas may still have some, so this node must stop. */
  | "ARENA_FULL"
  /** A cold value is missing from this node's disk or corrupt. Other replicas can probably read it. */
  | "COLD_UNREADABLE"
  /** A bug or memory corruption broke an invariant. The node must stop. */
  | "INVARIANT";

/** An error of the keyspace. `code` is stable, and the message is for people. It holds no values. */
export class KeyspaceError extends Error {
  override readonly name: string = "KeyspaceError";
  readonly code: KeyspaceErrorCode;

  constructor(code: KeyspaceErrorCode, message: string) {
    super(message);
    this.code = code;
  }

  /** Whether the cause is this node's memory or disk rather than the request, so that other replicas may not fail. */
  get isOfThisNode(): boolean {
    return (
      this.code === "ARENA_FULL" || this.code === "INVARIANT" || this.code === "COLD_UNREADABLE"
    );
  }
}

/** Stops the node if `condition` is false, because continuing could corrupt replicated state. */
export function assertInvariant(condition: boolean, message: string): asserts condition {
  if (!condition) {
    throw new KeyspaceError("INVARIANT", `keyspace invariant broken: ${message}`);
  }
}

/** Runs a check of trees. Returns the message of its TREE_BROKEN error, or null if it passes. */
export function treeProblem(check: () => unknown): string | null {
  try {
    check();
    return null;
  } catch (error) {
    if (error instanceof KeyspaceError && error.code === "TREE_BROKEN") return error.message;
    throw error;
  }
}

/** Returns an assertion that throws TREE_BROKEN, with this subject before its reason. */
export function treeAssertion(subject: string): (condition: boolean, reason: string) => void {
  return (condition, reason) => {
    if (!condition) throw new KeyspaceError("TREE_BROKEN", `${subject} ${reason}`);
  };
}
