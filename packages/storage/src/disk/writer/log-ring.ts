/**
 * A single-producer, single-consumer ring buffer in shared memory, which passes writes from the main thread to the log's worker.
 * Neither side blocks on the other. An idle worker sleeps on the wake counter.
 *
 *        tail (worker)          head (main)
 *          v                      v
 *    +-----+--------+-------+-----+-----------+
 *    |free | message|message| ... | free      |      message: kind u32, size u32, payload, padding to 8
 *    +-----+--------+-------+-----+-----------+
 *
 * A message is never split at the end of the ring: a `skip` message fills the rest. Positions count bytes and wrap at
 * 2^32; the capacity is a power of two.
 */
import { readU32, writeU32 } from "../little-endian.ts";

export const MessageKind = {
  /** Padding up to the end of the ring. */
  skip: 0,
  /** A write in the encoding of `write-codec.ts`. */
  write: 1,
  /** A piece of a write that is too large for one message: `write-codec.ts`. */
  piece: 2,
  /** index u64, term u64. */
  reset: 3,
  close: 4,
  /** Switches to new keys, which are the next message on the worker's port. Keys never enter shared memory. */
  useKeys: 5,
  roll: 6,
} as const;
export type MessageKind = (typeof MessageKind)[keyof typeof MessageKind];

/** Capacity of the ring: 8 MiB. What does not fit waits in the main thread's memory. */
export const ringBytesDefault = 8 * 1024 * 1024;

const messageHeaderBytes = 8;
const alignmentBytes = 8;

/** Words of the control area. */
const headWord = 0;
const tailWord = 1;
const wakeWord = 2;
const doneWord = 3;
const announcedWord = 4;
const closeWord = 5;
const urgentWord = 6;
const controlWords = 8;
const controlBytes = 64;
/** The 64-bit cell, after the control words, that holds the requested compaction index. */
const compactCell = 4;

/** Each thread creates its own instance over the same memory. */
export class LogRing {
  readonly memory: SharedArrayBuffer;
  readonly #control: Int32Array;
  readonly #cells: BigInt64Array;
  readonly bytes: Uint8Array;
  readonly #capacityBytes: number;

  constructor(memory: SharedArrayBuffer) {
    this.memory = memory;
    this.#control = new Int32Array(memory, 0, controlWords);
    this.#cells = new BigInt64Array(memory, 0, controlBytes / 8);
    this.bytes = new Uint8Array(memory, controlBytes);
    this.#capacityBytes = this.bytes.length;
  }

  /** `capacityBytes` must be a power of two. */
  static create(capacityBytes: number): LogRing {
    return new LogRing(new SharedArrayBuffer(controlBytes + capacityBytes));
  }

  /** The largest payload of one message. It is a quarter of the capacity, so that a large write need not wait for an empty ring. */
  get payloadBytesMax(): number {
    return this.#capacityBytes / 4;
  }

  /**
   * Main thread: reserves space for a message and returns the offset of its payload, or -1 if the ring is full. Fill `bytes` at that
   * offset, then call `publish`.
   */
  claim(kind: MessageKind, payloadBytes: number): number {
    const sizeBytes = alignedSize(payloadBytes);
    let head = this.#control[headWord];
    let at = (head >>> 0) % this.#capacityBytes;
    const used = (head - Atomics.load(this.#control, tailWord)) | 0;
    const restBytes = this.#capacityBytes - at;
    const skipBytes = restBytes < sizeBytes ? restBytes : 0;
    if (used + skipBytes + sizeBytes > this.#capacityBytes) {
      return -1;
    }
    if (skipBytes > 0) {
      writeU32(this.bytes, at, MessageKind.skip);
      writeU32(this.bytes, at + 4, skipBytes - messageHeaderBytes);
      head = (head + skipBytes) | 0;
      Atomics.store(this.#control, headWord, head);
      at = 0;
    }
    writeU32(this.bytes, at, kind);
    writeU32(this.bytes, at + 4, payloadBytes);
    return at + messageHeaderBytes;
  }

  /** Main thread: hands the claimed message over and wakes the worker. */
  publish(payloadBytes: number): void {
    this.#advance(headWord, payloadBytes);
    this.#wake();
  }

  /** Main thread: asks for compaction; it overtakes the writes in the ring. */
  requestCompaction(index: number): void {
    Atomics.store(this.#cells, compactCell, BigInt(index));
    this.#wake();
  }

  /** Main thread: signals that a close message follows. The worker sees this even while a full disk stops it from reading messages. */
  requestClose(): void {
    Atomics.store(this.#control, closeWord, 1);
    this.#wake();
  }

  /**
   * Main thread: signals that a vote or ping is waiting on a separate message port. Like `requestClose`, this bypasses
   * the ring.
   */
  announceUrgent(): void {
    Atomics.add(this.#control, urgentWord, 1);
    this.#wake();
  }

  /** Worker: how many urgent requests there were. Counts modulo 2^32. */
  urgentCount(): number {
    return Atomics.load(this.#control, urgentWord);
  }

  /** Worker: whether a close message is in the ring or waiting to enter it. */
  closeRequested(): boolean {
    return Atomics.load(this.#control, closeWord) === 1;
  }

  /** Main thread: how many messages are done. Counts modulo 2^32. */
  takeDone(): number {
    Atomics.store(this.#control, announcedWord, 0);
    return Atomics.load(this.#control, doneWord);
  }

  /** Worker: the oldest message, or null. The payload is a view of the ring, valid until `release`. */
  peek(): { readonly kind: MessageKind; readonly payload: Uint8Array } | null {
    let tail = this.#control[tailWord];
    while (tail !== Atomics.load(this.#control, headWord)) {
      const at = (tail >>> 0) % this.#capacityBytes;
      const kind = readU32(this.bytes, at) as MessageKind;
      const payloadBytes = readU32(this.bytes, at + 4);
      if (kind !== MessageKind.skip) {
        const start = at + messageHeaderBytes;
        return { kind, payload: this.bytes.subarray(start, start + payloadBytes) };
      }
      tail = (tail + messageHeaderBytes + payloadBytes) | 0;
      Atomics.store(this.#control, tailWord, tail);
    }
    return null;
  }

  /** Worker: whether no message waits. */
  isEmpty(): boolean {
    return this.#control[tailWord] === Atomics.load(this.#control, headWord);
  }

  /** Worker: frees the space of the message from `peek`. */
  release(payloadBytes: number): void {
    this.#advance(tailWord, payloadBytes);
  }

  /** Worker: the index up to which compaction was asked for. */
  compactionIndex(): number {
    return Number(Atomics.load(this.#cells, compactCell));
  }

  /** Worker: publishes the number of completed messages. Returns true if the main thread must be notified. */
  announceDone(count: number): boolean {
    Atomics.store(this.#control, doneWord, count | 0);
    return Atomics.exchange(this.#control, announcedWord, 1) === 0;
  }

  /** Worker: a counter that changes with every request from the main thread. Read it before checking for work. */
  wakeCount(): number {
    return Atomics.load(this.#control, wakeWord);
  }

  /** Worker: sleeps until there is something new since `wakeCount` was read, or for `timeoutMs`. */
  sleep(seen: number, timeoutMs: number): void {
    Atomics.wait(this.#control, wakeWord, seen, timeoutMs);
  }

  #advance(word: number, payloadBytes: number): void {
    Atomics.store(this.#control, word, (this.#control[word] + alignedSize(payloadBytes)) | 0);
  }

  #wake(): void {
    Atomics.add(this.#control, wakeWord, 1);
    Atomics.notify(this.#control, wakeWord);
  }
}

function alignedSize(payloadBytes: number): number {
  return Math.ceil((messageHeaderBytes + payloadBytes) / alignmentBytes) * alignmentBytes;
}
