/**
 * Where a command's answer goes. Two kinds: `RespReply` (encoder.ts) writes to a client in its protocol version,
 * `SilentReply` drops everything (apply on a node that does not hold the client). A command makes the same calls
 * on both and never asks which one it has.
 *
 * Aggregates announce their length first; the elements follow as further calls.
 *
 * Texts of `simple` and `error` that quote what a client sent take it from `Argv.latin1`: every character up to
 * U+00FF is sent as that byte, so the client sees its own bytes again. Other texts are ASCII.
 */
export interface Reply {
  /** 2 or 3; a silent reply says 2. */
  readonly protocol: 2 | 3;
  /** The Redis version whose form the reply has. It differs between nodes, so it must never decide what a write changes. */
  readonly redisVersion: number;
  /** More was answered than may wait: the client is lost, and who answers without end may stop. */
  readonly hasOverflowed: boolean;
  /** Only where the bytes go to a client: the answer can not be completed. He is lost, or he would take the next ones for its rest. */
  breakOff?(): void;
  /** `+OK` */
  ok(): void;
  /** `+text`; CR and LF in it become spaces (a reply must not be able to forge another). */
  simple(text: string): void;
  /** `-text`, with its code word: `error("ERR syntax error")`. CR and LF become spaces, at the end nothing. */
  error(text: string): void;
  integer(value: number | bigint): void;
  bulk(bytes: Uint8Array): void;
  /** A range of a buffer as bulk string, copied at once. */
  bulkRange(buffer: Uint8Array, start: number, end: number): void;
  /**
   * Only where the bytes go to a client: a bulk string whose bytes the caller writes himself, to `room` from the returned offset on, before
   * anything else happens. Below 0: the client is lost.
   */
  bulkRoom?(length: number): number;
  readonly room?: DataView;
  /** Of `room`: who writes whole bulk strings behind them says so here. */
  writtenBytes?: number;
  /** The same: bytes that are RESP already. */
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
  /** Begins a set whose length is not known yet; the elements follow, and `endSet` with what this returns. */
  beginSet(): number;
  endSet(begin: number, length: number): void;
  /** `>n` in RESP3, `*n` in RESP2. */
  push(length: number): void;
  /** `,d` in RESP3, bulk string in RESP2; printed as `redisVersion` does. */
  double(value: number): void;
  /** A number that is printed already: `,text` in RESP3, bulk string in RESP2. */
  decimal(text: string): void;
  /** `#t` in RESP3, 1 or 0 in RESP2. */
  boolean(value: boolean): void;
  /** `(digits` in RESP3, bulk string in RESP2. */
  bigNumber(digits: string): void;
  /** `=n` with a format of three letters ("txt") in RESP3, bulk string in RESP2. Text is sent as UTF-8, bytes as they are. */
  verbatim(format: string, text: string | Uint8Array): void;
}
