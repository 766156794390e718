/** A value is truncated, corrupt or of an unknown type. */
export class RdbValueError extends Error {
  override readonly name: string = "RdbValueError";
}
