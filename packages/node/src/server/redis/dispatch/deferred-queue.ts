/**
 * Commands that wait for earlier writes of their connection. Each is stored as its bytes and the sequence number of the write that it
 * follows. A reply that only has to keep its position is stored as text.
 *
 *   pipeline     SET a   GET a   SET b   GET b         (writes 1 and 2 are on their way at once)
 *   queue                [1|GET a]       [2|GET b]
 */
export const Deferred = {
  /** A request that runs after the preceding write. */
  Command: 0,
  /** The text of an error reply or, for `Simple`, of a simple string. */
  Error: 1,
  Simple: 2,
  /** A null array reply. */
  Nothing: 3,
  /** A transaction that changes nothing. */
  Transaction: 4,
  /** A read or a transaction that is linearizable only because it runs at the log position of the write before it. */
  ConfirmedRead: 5,
  ConfirmedTransaction: 6,
} as const;
export type DeferredKind = (typeof Deferred)[keyof typeof Deferred];
const KIND_BITS = 3;

export class DeferredQueue {
  #bytes: Buffer = EMPTY;
  #used = 0;
  /**
   * Four numbers per command: the preceding write, start, end, and the kind, with the letter case of EXEC in its higher
   * bits.
   */
  #records: number[] = [];
  #head = 0;

  get length(): number {
    return (this.#records.length - this.#head) / RECORD_FIELDS;
  }

  /** Includes the bytes of commands that have run since the queue was last empty. */
  get usedBytes(): number {
    return this.#used;
  }

  /** The bytes of all commands; ranges are valid until the next push or until the queue is empty. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  /** Number of the write that the oldest command follows. Only when `length` > 0. */
  get headAfterWrite(): number {
    return this.#records[this.#head];
  }

  get headStart(): number {
    return this.#records[this.#head + 1];
  }

  get headEnd(): number {
    return this.#records[this.#head + 2];
  }

  get headKind(): DeferredKind {
    return (this.#records[this.#head + 3] & ((1 << KIND_BITS) - 1)) as DeferredKind;
  }

  /** For a transaction: the letter case in which EXEC was sent. */
  get headSpelling(): number {
    return this.#records[this.#head + 3] >> KIND_BITS;
  }

  /** Queues a ready reply. */
  pushText(afterWrite: number, text: string, kind: DeferredKind): void {
    const bytes = Buffer.from(text, "latin1");
    this.push(afterWrite, bytes, { start: 0, end: bytes.length }, kind);
  }

  /** Removes the oldest. Its bytes stay readable until the next push. */
  shift(): void {
    this.#head += RECORD_FIELDS;
    if (this.#head === this.#records.length) {
      this.#records = this.#head > RECORDS_KEPT_MAX ? [] : this.#records;
      this.#records.length = 0;
      this.#head = 0;
      this.#used = 0;
      if (this.#bytes.length > BYTES_KEPT_MAX) this.#bytes = EMPTY;
    } else if (this.#head >= RECORDS_KEPT_MAX && this.#head * 2 >= this.#records.length) {
      this.#records.splice(0, this.#head);
      this.#head = 0;
    }
  }

  clear(): void {
    this.#records = [];
    this.#head = 0;
    this.#used = 0;
    this.#bytes = EMPTY;
  }

  /** Copies `buffer[start, end)` to the end of the queue. */
  push(
    afterWrite: number,
    buffer: Buffer,
    range: { start: number; end: number },
    kind: DeferredKind,
    spelling = 0,
  ): void {
    const length = range.end - range.start;
    const start = this.#used;
    if (start + length > this.#bytes.length) this.#grow(start + length);
    buffer.copy(this.#bytes, start, range.start, range.end);
    this.#used = start + length;
    this.#records.push(afterWrite, start, start + length, kind | (spelling << KIND_BITS));
  }

  #grow(needed: number): void {
    const next = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2, BYTES_MIN));
    this.#bytes.copy(next, 0, 0, this.#used);
    this.#bytes = next;
  }
}

const EMPTY: Buffer = Buffer.alloc(0);
const RECORD_FIELDS = 4;
const BYTES_MIN = 512;
/** Memory kept by an empty queue, so that a steady pipeline does not allocate. */
const BYTES_KEPT_MAX = 4 * 1024;
const RECORDS_KEPT_MAX = 1024;
