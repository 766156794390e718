/**
 * Splits a byte stream into frames, regardless of chunk boundaries.
 *
 * A frame that lies within one chunk is delivered in place. A frame that spans chunks is assembled in its own buffer. That buffer is
 * reused only after `adoptEntries`; otherwise views into it stay valid indefinitely. No chunk is retained after `push` returns.
 *
 * A fragmented frame (fragment.ts) is delivered like any other once it is complete. Each of its bytes is copied once, directly from the
 * chunk.
 */
import { NO_POOL, type EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import { PeerError } from "../errors.ts";
import { FRAGMENT_HEAD_BYTES } from "./fragment.ts";
import { FragmentGatherer } from "./fragment-gatherer.ts";
import { FrameKind, HEADER_BYTES, LENGTH_FIELD_BYTES } from "./frame.ts";
import { malformed } from "./frame-reader.ts";

const SENDER_TIME_OFFSET = 12;

export type FrameHeader = Readonly<Record<"kind" | "group" | "senderTimeMs", number>>;

export interface FrameSink {
  /** The body is `buffer[start, end)`. An exception stops the decoding. A fragmented frame has the time of its last fragment. */
  onFrame(header: FrameHeader, buffer: Buffer, start: number, end: number): void;
  /** Called at the start of each fragment. */
  onFragment?(): void;
}

export class FrameDecoder {
  readonly #sink: FrameSink;
  /** A change applies from the next frame on. */
  frameBytesMax: number;
  /** The header of an incomplete frame. For a fragment, it includes the total and offset fields. */
  readonly #header: Buffer = Buffer.alloc(FRAGMENT_HEAD_BYTES);
  #headerBytes = 0;
  #headerBytesWanted = HEADER_BYTES;
  /** The frame that spans chunks, with its header, or null. */
  #gathered: Buffer | null = null;
  #gatheredBytes = 0;
  readonly #pool: EntryPool;
  readonly #fragments: FragmentGatherer;
  #stopped = false;
  /** Reused for every frame, to avoid an allocation. */
  readonly #view = { kind: 0, group: 0, senderTimeMs: 0 };

  constructor(frameBytesMax: number, sink: FrameSink, pool: EntryPool = NO_POOL) {
    this.#pool = pool;
    this.#fragments = new FragmentGatherer(pool);
    this.frameBytesMax = frameBytesMax;
    this.#sink = sink;
  }

  /** Allows fragmented frames of up to `totalBytesMax`. */
  allowFragments(totalBytesMax: number): void {
    this.#fragments.totalBytesMax = totalBytesMax;
  }

  /** Stops delivering frames, and drops the rest of the current chunk. */
  stop(): void {
    this.#stopped = true;
    this.#gathered = null;
    this.#fragments.drop();
  }

  /** @throws PeerError frameTooLarge, frameMalformed, outOfOrder, and what the sink throws. The stream is unusable afterwards. */
  push(chunk: Buffer): void {
    let position = 0;
    while (position < chunk.length && !this.#stopped) {
      if (this.#gathered !== null) {
        position = this.#gather(this.#gathered, chunk, position);
      } else if (this.#fragments.wantsBytes) {
        position = this.#pour(chunk, position);
      } else {
        position = this.#begin(chunk, position);
      }
    }
  }

  #begin(chunk: Buffer, position: number): number {
    const available = chunk.length - position;
    const isInPlace = this.#headerBytes === 0 && available >= HEADER_BYTES;
    if (!isInPlace || chunk[position + LENGTH_FIELD_BYTES] === FrameKind.Fragment) {
      return this.#collectHeader(chunk, position);
    }
    const total = this.#frameBytes(chunk, position);
    if (available >= total) {
      this.#emit(chunk, position, position + total);
      return position + total;
    }
    this.#gathered = this.#pool.take(total);
    this.#gatheredBytes = 0;
    return position;
  }

  #collectHeader(chunk: Buffer, position: number): number {
    const wanted = Math.min(this.#headerBytesWanted - this.#headerBytes, chunk.length - position);
    chunk.copy(this.#header, this.#headerBytes, position, position + wanted);
    this.#headerBytes += wanted;
    if (this.#headerBytes >= LENGTH_FIELD_BYTES) {
      // Reject an invalid length immediately, without waiting for the rest of the header.
      const total = this.#frameBytes(this.#header, 0);
      if (this.#headerBytes === this.#headerBytesWanted) {
        this.#headerCollected(total);
      }
    }
    return position + wanted;
  }

  #headerCollected(total: number): void {
    if (this.#header[LENGTH_FIELD_BYTES] !== FrameKind.Fragment) {
      this.#gathered = this.#pool.take(total);
      this.#header.copy(this.#gathered, 0, 0, HEADER_BYTES);
      this.#gatheredBytes = HEADER_BYTES;
      this.#headerBytes = 0;
      this.#emitGatheredIfWhole();
    } else if (this.#headerBytesWanted === HEADER_BYTES && total >= FRAGMENT_HEAD_BYTES) {
      this.#headerBytesWanted = FRAGMENT_HEAD_BYTES;
    } else {
      this.#beginFragment(total);
      this.#headerBytes = 0;
      this.#headerBytesWanted = HEADER_BYTES;
    }
  }

  #beginFragment(total: number): void {
    const header = this.#header;
    if (total < FRAGMENT_HEAD_BYTES) {
      throw malformed(`a piece of ${total} bytes is shorter than its head`);
    }
    this.#readHeader(header, 0);
    const totalBytes = header.readUInt32LE(HEADER_BYTES);
    const offsetBytes = header.readUInt32LE(HEADER_BYTES + 4);
    this.#fragments.begin(this.#view.group, totalBytes, offsetBytes, total - FRAGMENT_HEAD_BYTES);
    this.#sink.onFragment?.();
  }

  #pour(chunk: Buffer, position: number): number {
    const end = this.#fragments.pour(chunk, position);
    const whole = this.#fragments.wantsBytes ? null : this.#fragments.takeWhole();
    if (whole !== null) {
      // Use the last fragment's time, because the inner frame's may be stale by now.
      const timeMs = this.#header.readDoubleLE(SENDER_TIME_OFFSET);
      this.#readHeader(whole, 0);
      this.#view.senderTimeMs = timeMs;
      this.#sink.onFrame(this.#view, whole, HEADER_BYTES, whole.length);
    }
    return end;
  }

  #gather(gathered: Buffer, chunk: Buffer, position: number): number {
    const wanted = Math.min(gathered.length - this.#gatheredBytes, chunk.length - position);
    chunk.copy(gathered, this.#gatheredBytes, position, position + wanted);
    this.#gatheredBytes += wanted;
    this.#emitGatheredIfWhole();
    return position + wanted;
  }

  #emitGatheredIfWhole(): void {
    const gathered = this.#gathered;
    if (gathered !== null && this.#gatheredBytes === gathered.length) {
      this.#gathered = null;
      this.#emit(gathered, 0, gathered.length);
    }
  }

  /** The total size of the frame whose length field is at `position`. */
  #frameBytes(buffer: Buffer, position: number): number {
    const length = buffer.readUInt32LE(position);
    if (length < HEADER_BYTES - LENGTH_FIELD_BYTES) {
      throw malformed(`a length of ${length} is shorter than a header`);
    }
    const total = LENGTH_FIELD_BYTES + length;
    if (total > this.frameBytesMax) {
      throw new PeerError(
        "frameTooLarge",
        `A frame of ${total} bytes is larger than the limit of ${this.frameBytesMax}.`,
      );
    }
    return total;
  }

  #emit(buffer: Buffer, start: number, end: number): void {
    this.#readHeader(buffer, start);
    this.#sink.onFrame(this.#view, buffer, start + HEADER_BYTES, end);
  }

  #readHeader(buffer: Buffer, start: number): void {
    const kindAndZero = buffer.readUInt32LE(start + 4);
    if (kindAndZero > 0xff) {
      throw malformed("the bytes that must be zero are not");
    }
    const senderTimeMs = buffer.readDoubleLE(start + SENDER_TIME_OFFSET);
    if (!Number.isFinite(senderTimeMs)) {
      throw malformed(`the sender's time is ${senderTimeMs}`);
    }
    const view = this.#view;
    view.kind = kindAndZero;
    view.group = buffer.readUInt32LE(start + 8);
    view.senderTimeMs = senderTimeMs;
  }
}
