export type ChaosErrorCode = "badArgument" | "notPossible" | "programFailed" | "interrupted";

/** A failure of the harness itself, as opposed to a violation that it found. */
export class ChaosError extends Error {
  readonly code: ChaosErrorCode;

  constructor(code: ChaosErrorCode, message: string) {
    super(message);
    this.name = "ChaosError";
    this.code = code;
  }
}
