/** A parse error in an RDB file, with its position. */
export class RdbError extends Error {
  /** In bytes from the start of the file. */
  readonly offset: number;

  constructor(offset: number, reason: string) {
    super(reason);
    this.name = "RdbError";
    this.offset = offset;
  }
}
