/** The reasons why a node cannot continue with the contents of its disk. */
export type RepairErrorCode =
  /** The node's vote is unknown, so it must not continue under its ID. */
  "PAST_UNKNOWN";

export class RepairError extends Error {
  readonly code: RepairErrorCode;

  constructor(code: RepairErrorCode, message: string, options: { readonly cause?: unknown } = {}) {
    super(message, options);
    this.name = "RepairError";
    this.code = code;
  }
}
