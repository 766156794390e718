/**
 * The destination of a command's reply. `RespReply` (encoder.ts) encodes it for a client, and `SilentReply` discards it
 * when a write is applied on another node than the client's. A command makes the same calls on both.
 * Aggregates announce their length first, and their elements follow as further calls.
 * `simple` and `error` send each character up to U+00FF as one byte, so text from `Argv.latin1` reaches the client
 * unchanged. Other texts are ASCII.
 */
export interface Reply {
  /** A silent reply reports 2. */
  readonly protocol: 2 | 3;
  /** The output limit was exceeded. The client will be disconnected, so a long reply may stop early. */
  readonly hasOverflowed: boolean;
  /**
   * Client replies only: aborts a reply that cannot be completed. The client is disconnected, or it would take later
   * replies for the rest of this one.
   */
  breakOff?(): void;
  /** Client replies only: `truncate` drops everything that was written since `mark` returned. */
  mark?(): number;
  truncate?(mark: number): void;
  /** `+OK` */
  ok(): void;
  /** `+text`; CR and LF in it become spaces (a reply must not be able to forge another). */
  simple(text: string): void;
  /** `-text`, including the code: `error("ERR syntax error")`. CR and LF become spaces, or are trimmed at the end. */
  error(text: string): void;
  integer(value: number | bigint): void;
  bulk(bytes: Uint8Array): void;
  /** A range of a buffer as bulk string, copied at once. */
  bulkRange(buffer: Uint8Array, start: number, end: number): void;
  /**
   * Client replies only: reserves a bulk string. The caller must write its bytes into `room` at the returned offset
   * before any other call. Negative after an overflow.
   */
  bulkRoom?(length: number): number;
  readonly room?: DataView;
  /**
   * The number of bytes used in `room`, the view of the output buffer. A caller that appends whole bulk strings there
   * advances it.
   */
  writtenBytes?: number;
  /** Client replies only: appends bytes that are already RESP. */
  raw?(bytes: Uint8Array): void;
  /** UTF-8. */
  bulkText(text: string): void;
  /** `$-1` in RESP2, `_` in RESP3. */
  nullBulk(): void;
  /** `*-1` in RESP2, `_` in RESP3. */
  nullArray(): void;
  array(length: number): void;
  /** `%n` in RESP3, `*2n` in RESP2; keys and values follow alternately. */
  map(pairs: number): void;
  /** `~n` in RESP3, `*n` in RESP2. */
  set(length: number): void;
  /** Begins a set of unknown length. Write the elements, then pass the result to `endSet`. */
  beginSet(): number;
  endSet(begin: number, length: number): void;
  /** `>n` in RESP3, `*n` in RESP2. */
  push(length: number): void;
  /** `,d` in RESP3, bulk string in RESP2. */
  double(value: number): void;
  /** An already formatted number: `,text` in RESP3, bulk string in RESP2. */
  decimal(text: string): void;
  /** `#t` in RESP3, 1 or 0 in RESP2. */
  boolean(value: boolean): void;
  /** `(digits` in RESP3, bulk string in RESP2. */
  bigNumber(digits: string): void;
  /** `=n` with a format of three letters ("txt") in RESP3, bulk string in RESP2. Text is sent as UTF-8, bytes as they are. */
  verbatim(format: string, text: string | Uint8Array): void;
}

/** Discards the reply of a write on the nodes that do not hold its client. */
export class SilentReply implements Reply {
  readonly protocol = 2;
  readonly hasOverflowed = false;
  ok(): void {}
  simple(_text: string): void {}
  error(_text: string): void {}
  integer(_value: number | bigint): void {}
  bulk(_bytes: Uint8Array): void {}
  bulkRange(_buffer: Uint8Array, _start: number, _end: number): void {}
  bulkText(_text: string): void {}
  nullBulk(): void {}
  nullArray(): void {}
  array(_length: number): void {}
  map(_pairs: number): void {}
  set(_length: number): void {}
  beginSet(): number {
    return 0;
  }
  endSet(_begin: number, _length: number): void {}
  push(_length: number): void {}
  double(_value: number): void {}
  decimal(_text: string): void {}
  boolean(_value: boolean): void {}
  bigNumber(_digits: string): void {}
  verbatim(_format: string, _text: string | Uint8Array): void {}
}
