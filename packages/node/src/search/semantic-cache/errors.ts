/** Why nothing is said about answers. Asked again a little later, most of it passes. */
export type AnswersErrorCode =
  /** The keyspace is still being looked through for them. */
  | "STILL_READING"
  /** The thread with their vectors has not answered in time. */
  | "TOO_SLOW"
  /** The thread with their vectors is lost again and again. */
  | "NO_VECTORS"
  /** Too many searches are under way. */
  | "BUSY"
  /** The node stops. */
  | "CLOSED";

export class AnswersError extends Error {
  readonly code: AnswersErrorCode;

  constructor(code: AnswersErrorCode, message: string) {
    super(message);
    this.name = "AnswersError";
    this.code = code;
  }
}
