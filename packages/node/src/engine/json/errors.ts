/** Malformed input or an exceeded limit. The message is a byte string that can follow the code of an error reply. */
export class JsonError extends Error {
  override readonly name: string = "JsonError";
}
