/** Discards the reply of a write on the nodes that do not hold its client. */
import type { Reply } from "./reply.ts";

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
