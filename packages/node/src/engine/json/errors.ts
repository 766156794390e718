/** Malformed input or a crossed limit. The message is a byte string that can follow the code word of an error reply. */
export class JsonError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "JsonError";
  }
}
