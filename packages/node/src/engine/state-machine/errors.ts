import { KeyspaceError } from "@ferrite/storage";

/** Why a replica stops. Each code has one sentence; the message adds the facts. */
export type ReplicaErrorCode =
  /** Entries were handed to apply out of order: a defect. */
  | "APPLY_ORDER"
  /** An entry can not be read: it was written by a newer version. */
  | "UNKNOWN_ENTRY"
  /** A snapshot's contents can not be read. */
  | "BAD_SNAPSHOT"
  /** The state of this node is not that of the majority: it was changed in memory or on the disk, or by a defect. */
  | "STATE_DIVERGED"
  /** A command that the others can run can not run here: memory is short, or damaged. */
  | "OWN_MEMORY"
  /** Something happened that never may: the message is the broken invariant's. */
  | "DEFECT";

export class ReplicaError extends Error {
  readonly code: ReplicaErrorCode;

  constructor(code: ReplicaErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "ReplicaError";
    this.code = code;
  }
}

/** A place or a size that can not be, as Node.js and V8 say it. With the same type they say that memory or the stack has run out. */
const WRONG_NUMBER_CODES: ReadonlySet<unknown> = new Set([
  "ERR_OUT_OF_RANGE",
  "ERR_BUFFER_OUT_OF_BOUNDS",
]);
const WRONG_NUMBER_TEXT =
  /^Invalid .{0,20}(?:length|count value)|out(?:side the| of) bounds|converted to a BigInt|^Division by zero/;

/** Words that are not known count as such: a node that stops does no harm to data. */
function isShortage(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code } = error as NodeJS.ErrnoException;
  if (!(error instanceof RangeError)) return code === "ERR_MEMORY_ALLOCATION_FAILED";
  return !WRONG_NUMBER_CODES.has(code) && !WRONG_NUMBER_TEXT.test(error.message);
}

/**
 * What a command threw, when it comes from this node's memory and not from the entry: going on would make the node differ from the
 * others. Null when it is the same everywhere.
 */
export function ownMemoryError(command: string, error: unknown): ReplicaError | null {
  const isOwn = error instanceof KeyspaceError ? error.isOfThisNode : isShortage(error);
  if (!isOwn) return null;
  const reason = (error as Error).message;
  return new ReplicaError(
    "OWN_MEMORY",
    `${command} cannot run in the memory of this node: ${reason}; the node is stopping to avoid ` +
      "diverging from the other replicas. Restart it to rebuild its memory; if it stops again, " +
      "give it more memory",
    { cause: error },
  );
}

/** An entry of a newer version, or damage that no checksum saw. */
export function unreadableEntry(index: number, what: string): ReplicaError {
  return new ReplicaError("UNKNOWN_ENTRY", `entry ${index} contains ${what} that cannot be read`);
}
