/**
 * The wire format of a batch of published messages:
 *
 *   incarnation f64 | after f64 | messages | origin
 *   message:  kind u8 | channel length u32 | message length u32 | channel | message
 *   origin:   2 u8 | 0xffffffff | 0 u32 | for PUBLISH and for SPUBLISH: count f64, age f64 | node ID
 *
 * `incarnation` increases with every start of the sender. The receiver must apply the log up to `after` before
 * delivering. The origin says what the sender published before this batch (gap-watch.ts). A batch with messages of a shard's
 * log has `LOG_INCARNATION`, the shard's cluster ID as its node ID, and the log's position.
 */
import type { Publication } from "../../engine/commands/views/pubsub-view.ts";

export const LOG_INCARNATION = -1;

const COUNT_BYTES = 4;

const HEAD_BYTES = 16;
const MESSAGE_HEAD_BYTES = 9;
const FIRST_BYTES = 512;
const ORIGIN_MARK = 2;
const NO_LENGTH = 0xffffffff;
const POSITION_BYTES = 16;
const ORIGIN_BYTES = MESSAGE_HEAD_BYTES + 2 * POSITION_BYTES;

/** The number of messages that one run of a node has published, and the time since the last one. */
export interface Position {
  readonly count: number;
  readonly ageMs: number;
}

export interface BatchOrigin {
  readonly nodeId: string;
  /** For PUBLISH and for SPUBLISH. */
  readonly before: readonly Position[];
}

export interface BatchHead {
  readonly incarnation: number;
  readonly afterIndex: number;
}

export class MessageBatch {
  #buffer: Buffer = Buffer.alloc(0);
  #length = 0;
  #afterIndex = 0;
  count = 0;
  /** Set it before the first message is added. */
  origin: BatchOrigin | null = null;

  get sizeBytes(): number {
    return this.#length;
  }

  add({ isShard, channel, message }: Publication, afterIndex: number): void {
    const start = Math.max(this.#length, HEAD_BYTES);
    const end = start + MESSAGE_HEAD_BYTES + channel.length + message.length;
    if (end > this.#buffer.length)
      this.#grow(end + ORIGIN_BYTES + (this.origin?.nodeId.length ?? 0));
    const buffer = this.#buffer;
    buffer[start] = isShard ? 1 : 0;
    buffer.writeUInt32LE(channel.length, start + 1);
    buffer.writeUInt32LE(message.length, start + 5);
    buffer.set(channel, start + MESSAGE_HEAD_BYTES);
    buffer.set(message, start + MESSAGE_HEAD_BYTES + channel.length);
    this.#length = end;
    this.#afterIndex = Math.max(this.#afterIndex, afterIndex);
    this.count++;
  }

  /** Empties the batch and returns its bytes, which the caller owns. `afterIndex` can raise the batch's `after`. */
  take(incarnation: number, afterIndex = 0): Buffer {
    if (this.origin !== null) this.#addOrigin(this.origin);
    const bytes = this.#buffer.subarray(0, this.#length);
    bytes.writeDoubleLE(incarnation, 0);
    bytes.writeDoubleLE(Math.max(this.#afterIndex, afterIndex), 8);
    this.#buffer = Buffer.alloc(0);
    this.#length = 0;
    this.#afterIndex = 0;
    this.count = 0;
    return bytes;
  }

  #addOrigin({ nodeId, before }: BatchOrigin): void {
    const end = this.#length + ORIGIN_BYTES + nodeId.length;
    if (end > this.#buffer.length) this.#grow(end);
    const buffer = this.#buffer;
    let at = buffer.writeUInt8(ORIGIN_MARK, this.#length);
    at = buffer.writeUInt32LE(0, buffer.writeUInt32LE(NO_LENGTH, at));
    for (const { count, ageMs } of before) {
      at = buffer.writeDoubleLE(ageMs, buffer.writeDoubleLE(count, at));
    }
    buffer.write(nodeId, at, "latin1");
    this.#length = end;
  }

  #grow(needed: number): void {
    const next = Buffer.allocUnsafe(Math.max(needed, this.#buffer.length * 2, FIRST_BYTES));
    this.#buffer.copy(next, 0, 0, this.#length);
    this.#buffer = next;
  }
}

/** A batch without messages, which a peer acknowledges once it has applied `afterIndex`. */
export function emptyBatch({ incarnation, afterIndex }: BatchHead): Buffer {
  const bytes = Buffer.alloc(HEAD_BYTES);
  bytes.writeDoubleLE(incarnation, 0);
  bytes.writeDoubleLE(afterIndex, 8);
  return bytes;
}

/** Returns null for an invalid batch. */
export function readHead(bytes: Buffer): BatchHead | null {
  if (bytes.length < HEAD_BYTES) return null;
  const incarnation = bytes.readDoubleLE(0);
  const afterIndex = bytes.readDoubleLE(8);
  const areCounts = Number.isSafeInteger(incarnation) && Number.isSafeInteger(afterIndex);
  return areCounts ? { incarnation, afterIndex } : null;
}

/** The origin, if the batch has one, and the number of its messages of PUBLISH and of SPUBLISH. */
export function readOrigin(bytes: Buffer): { origin: BatchOrigin | null; counts: number[] } {
  const counts = [0, 0];
  let at = HEAD_BYTES;
  while (at + MESSAGE_HEAD_BYTES <= bytes.length && bytes[at] < ORIGIN_MARK) {
    counts[bytes[at]]++;
    at += MESSAGE_HEAD_BYTES + bytes.readUInt32LE(at + 1) + bytes.readUInt32LE(at + 5);
  }
  if (at + ORIGIN_BYTES > bytes.length || bytes[at] !== ORIGIN_MARK)
    return { origin: null, counts };
  const before = counts.map((_count, kind) => {
    const from = at + MESSAGE_HEAD_BYTES + kind * POSITION_BYTES;
    return { count: bytes.readDoubleLE(from), ageMs: bytes.readDoubleLE(from + 8) };
  });
  return { origin: { nodeId: bytes.toString("latin1", at + ORIGIN_BYTES), before }, counts };
}

/** Returns views into `bytes`. Parsing stops at a truncated message. */
export function readMessages(bytes: Buffer): readonly Publication[] {
  const messages: Publication[] = [];
  let at = HEAD_BYTES;
  while (at + MESSAGE_HEAD_BYTES <= bytes.length) {
    const channelStart = at + MESSAGE_HEAD_BYTES;
    const messageStart = channelStart + bytes.readUInt32LE(at + 1);
    const end = messageStart + bytes.readUInt32LE(at + 5);
    if (end > bytes.length) break;
    messages.push({
      isShard: bytes[at] === 1,
      channel: bytes.subarray(channelStart, messageStart),
      message: bytes.subarray(messageStart, end),
    });
    at = end;
  }
  return messages;
}

/** The receiver count of each message as u32; empty if all are 0. */
export function countsOf(receivers: readonly number[]): Buffer {
  if (receivers.every((count) => count === 0)) return Buffer.alloc(0);
  const bytes = Buffer.allocUnsafe(receivers.length * COUNT_BYTES);
  for (const [index, count] of receivers.entries()) bytes.writeUInt32LE(count, index * COUNT_BYTES);
  return bytes;
}

/** Decodes the output of `countsOf`. */
export function addCounts(receivers: Float64Array | number[], bytes: Buffer): void {
  const count = Math.min(receivers.length, Math.floor(bytes.length / COUNT_BYTES));
  for (let index = 0; index < count; index++) {
    receivers[index] += bytes.readUInt32LE(index * COUNT_BYTES);
  }
}
