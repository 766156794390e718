/** A value is truncated, corrupt or of an unknown type. */
export class RdbValueError extends Error {
  constructor(reason: string) {
    super(reason);
    this.name = "RdbValueError";
  }
}
