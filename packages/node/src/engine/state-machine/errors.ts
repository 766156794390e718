import { KeyspaceError } from "@ferrite/storage";
import { AWAITED_VALUES } from "../commands/views/cold-keys.ts";
import { canReplay } from "../replay/level-rules.ts";

/** The reasons for which a replica stops. The error message adds the details. */
export type ReplicaErrorCode =
  /** Entries reached apply out of order, which is a bug. */
  | "APPLY_ORDER"
  /** An entry cannot be read, because a newer version wrote it. */
  | "UNKNOWN_ENTRY"
  /** A snapshot's contents cannot be read. */
  | "BAD_SNAPSHOT"
  /** This node's state differs from the majority's, because of memory or disk corruption or a bug. */
  | "STATE_DIVERGED"
  /** A command that other nodes can run fails here, because memory is exhausted or corrupt. */
  | "OWN_MEMORY"
  /** An entry needs a cold value that this node's disk cannot supply. */
  | "OWN_DISK"
  /** An entry needs a cold value that this node has lost and the others no longer keep. */
  | "STATE_INCOMPLETE"
  /** An invariant was violated. The message names it. */
  | "DEFECT";

export class ReplicaError extends Error {
  readonly code: ReplicaErrorCode;

  constructor(code: ReplicaErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "ReplicaError";
    this.code = code;
  }
}

export const NOT_LOADED: ReplicaError = new ReplicaError("OWN_DISK", AWAITED_VALUES.message, {
  cause: AWAITED_VALUES,
});

/** Node.js and V8 throw RangeError both for an invalid offset or size, matched here, and when memory or the stack runs out. */
const WRONG_NUMBER_CODES: ReadonlySet<unknown> = new Set([
  "ERR_OUT_OF_RANGE",
  "ERR_BUFFER_OUT_OF_BOUNDS",
]);
const WRONG_NUMBER_TEXT =
  /^Invalid .{0,20}(?:length|count value)|out(?:side the| of) bounds|converted to a BigInt|^Division by zero/;

/** An unrecognized RangeError counts as a memory shortage, because stopping the node cannot harm the data. */
function isShortage(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code } = error as NodeJS.ErrnoException;
  if (!(error instanceof RangeError)) return code === "ERR_MEMORY_ALLOCATION_FAILED";
  return !WRONG_NUMBER_CODES.has(code) && !WRONG_NUMBER_TEXT.test(error.message);
}

/**
 * Returns a fatal error if a command failed because of this node's memory or disk, since continuing would make the replicas diverge. Returns null
 * if the entry causes the same failure on every node.
 */
export function ownMemoryError(command: string, error: unknown): ReplicaError | null {
  const isOwn = error instanceof KeyspaceError ? error.isOfThisNode : isShortage(error);
  if (!isOwn) return null;
  if (error === AWAITED_VALUES) return NOT_LOADED;
  const reason = (error as Error).message;
  if (isColdUnreadable(error)) {
    return new ReplicaError(
      "OWN_DISK",
      `${command} cannot run on this node: ${reason}; the node is stopping to avoid diverging from ` +
        "the other replicas. Restart it: it will then fetch the segment from them",
      { cause: error },
    );
  }
  return new ReplicaError(
    "OWN_MEMORY",
    `${command} cannot run in the memory of this node: ${reason}; the node is stopping to avoid ` +
      "diverging from the other replicas. Restart it to rebuild its memory; if it stops again, " +
      "give it more memory",
    { cause: error },
  );
}

export function isColdUnreadable(error: unknown): boolean {
  return error instanceof KeyspaceError && error.code === "COLD_UNREADABLE";
}

/** The entry comes from a newer version, or has corruption that no checksum detected. */
export function unreadableEntry(index: number, what: string): ReplicaError {
  return new ReplicaError("UNKNOWN_ENTRY", `entry ${index} contains ${what} that cannot be read`);
}

/** @throws ReplicaError with `code` if this version does not support the level. The message names a version that does. */
export function checkLevel(
  { level, version }: { readonly level: number; readonly version: string },
  supportedLevel: number,
  code: "UNKNOWN_ENTRY" | "BAD_SNAPSHOT",
): void {
  if (!canReplay(level)) {
    throw new ReplicaError(
      code,
      `this data has feature level ${level}, which only development builds before 0.1.0 wrote; run version 0.3.0 on ` +
        "all members, then send SAVE to each and take a new backup before you upgrade",
    );
  }
  if (level <= supportedLevel) return;
  throw new ReplicaError(
    code,
    `the cluster is at feature level ${level}, this version knows levels up to ${supportedLevel}; run version ` +
      `${version === "" ? "that raised it" : version} or later on this node`,
  );
}
