/** Malformed input or an exceeded limit. The message is a byte string that can follow the code of an error reply. */
export class JsonError extends Error {
  /** The text of release 0.2.0. Scripts can store an error, so they get this one until all members give the newer text. */
  readonly formerMessage: string;

  constructor(message: string, formerMessage: string = message) {
    super(message);
    this.name = "JsonError";
    this.formerMessage = formerMessage;
  }
}
