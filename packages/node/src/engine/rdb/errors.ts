/** A value that is cut, damaged, or of a type that is not known. */
export class RdbValueError extends Error {
  constructor(reason: string) {
    super(reason);
    this.name = "RdbValueError";
  }
}
