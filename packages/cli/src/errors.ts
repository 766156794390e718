/** Returns an error that a reconnect may fix, and rethrows any other. */
export function unreachable(error: unknown): CliError {
  if (error instanceof CliError && error.code === "unreachable") return error;
  throw error;
}

/** The errors of the CLI. The user sees only the message, so it must say what to do. */
export type CliErrorCode =
  /** The arguments are invalid or contradictory. */
  | "badArgument"
  /** A port of the cluster is in use. */
  | "portTaken"
  /** The node or the cluster did not come up. */
  | "startFailed"
  /** The data directory is in use, or cannot be used for this purpose. */
  | "dataDirectory"
  /** A node did not reply, or its reply was not understood. */
  | "unreachable"
  /** A node requires a password, and none was given. */
  | "passwordNeeded"
  /** The operation was rejected. */
  | "refused"
  /** A file is truncated, corrupt or of the wrong kind. */
  | "damaged"
  /** An S3 object is in a storage class from which it cannot be read. */
  | "archived"
  /** The named file or object does not exist. */
  | "notFound"
  /** The user pressed Ctrl-C. */
  | "interrupted";

export class CliError extends Error {
  readonly code: CliErrorCode;

  constructor(code: CliErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "CliError";
    this.code = code;
  }
}

export function badArgument(message: string, options?: ErrorOptions): CliError {
  return new CliError("badArgument", message, options);
}

/** The error of a command that has stopped before its first change. */
export function refusal(reason: string): CliError {
  return new CliError("refused", `nothing was changed: ${reason}`);
}

/** For `catch`: returns a `CliError`, and rethrows any other error, which is a bug. */
export function expected(error: unknown): CliError {
  if (error instanceof CliError) return error;
  throw error;
}

/** Returns a handler for `catch` that turns a `CliError` into null. With a code, it rethrows those that have another. */
export function nullOnFailure(code?: CliErrorCode): (error: unknown) => null {
  return (error) => {
    if (error instanceof CliError && (code === undefined || error.code === code)) return null;
    throw error;
  };
}

/** For `catch`: returns null if a file does not exist, and rethrows any other error. */
export function nullIfMissing(error: unknown): null {
  if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
  throw error;
}

/** Returns null for text that is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The caller treats it like any other value that it does not expect.
    return null;
  }
}
