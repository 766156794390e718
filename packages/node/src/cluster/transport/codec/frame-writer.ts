/**
 * Serialises frames into as few buffers as possible, for one socket write.
 *
 *   chunk:  [ frame | frame | frame he|   ]        small pieces are copied here
 *   parts:  [chunk.subarray(..), big data, chunk.subarray(..), ...]
 *
 * Bytes that `take` has returned are never modified, because the socket may still be reading them. Later frames use the rest of the
 * chunk, so that small writes do not each cost an allocation.
 */
import type { NodeId } from "@ferrite/raft";
import { NO_POOL, type EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import { HEADER_BYTES, LENGTH_FIELD_BYTES, type FrameKind } from "./frame.ts";
import { NODE_ID_BYTES, writeNodeId } from "./node-id-bytes.ts";

const CHUNK_BYTES = 64 * 1024;
/** Data up to this size is cheaper to copy than to pass to the socket as a separate buffer. */
export const COPY_BYTES_MAX: number = 8 * 1024;

export class FrameWriter {
  /** Allocated at the first frame, because many writers never get one. */
  #chunk: Buffer = Buffer.alloc(0);
  /** The start of the bytes that are not in `#parts` yet. */
  #partStart = 0;
  #position = 0;
  #parts: Uint8Array[] = [];
  /** Bytes written since the last `take`. */
  pendingBytes = 0;
  readonly #pool: EntryPool;

  /** Pooled data is retained. The caller of `take` releases the parts when they are sent. */
  constructor(pool: EntryPool = NO_POOL) {
    this.#pool = pool;
  }

  /**
   * Starts a frame with a body of exactly `bodyBytes`, and reserves space for its first `fixedBytes`. The rest is written with `bytes`,
   * or after a further `reserve`.
   */
  begin(
    kind: FrameKind,
    group: number,
    senderTimeMs: number,
    bodyBytes: number,
    fixedBytes: number,
  ): void {
    this.reserve(HEADER_BYTES + fixedBytes);
    const chunk = this.#chunk;
    const at = this.#position;
    chunk.writeUInt32LE(HEADER_BYTES - LENGTH_FIELD_BYTES + bodyBytes, at);
    chunk.writeUInt32LE(kind, at + 4);
    chunk.writeUInt32LE(group, at + 8);
    chunk.writeDoubleLE(senderTimeMs, at + 12);
    this.#position = at + HEADER_BYTES;
    this.pendingBytes += HEADER_BYTES + bodyBytes;
  }

  /** Ensures space for `count` bytes of numeric fields. */
  reserve(count: number): void {
    if (this.#position + count <= this.#chunk.length) {
      return;
    }
    this.#cut();
    this.#chunk = Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, count));
    this.#partStart = 0;
    this.#position = 0;
  }

  u8(value: number): void {
    this.#position = this.#chunk.writeUInt8(value, this.#position);
  }

  u16(value: number): void {
    this.#position = this.#chunk.writeUInt16LE(value, this.#position);
  }

  u32(value: number): void {
    this.#position = this.#chunk.writeUInt32LE(value, this.#position);
  }

  f64(value: number): void {
    this.#position = this.#chunk.writeDoubleLE(value, this.#position);
  }

  nodeId(id: NodeId): void {
    writeNodeId(this.#chunk, id, this.#position);
    this.#position += NODE_ID_BYTES;
  }

  /** Copies small data and references large or pooled data, which must not change until it is sent. */
  bytes(data: Uint8Array): void {
    if (data.length === 0) {
      return;
    }
    if (!this.#pool.retain(data) && data.length <= COPY_BYTES_MAX) {
      this.reserve(data.length);
      this.#chunk.set(data, this.#position);
      this.#position += data.length;
      return;
    }
    this.#cut();
    this.#parts.push(data);
  }

  /** Everything written since the last call, in order. The caller owns the list. */
  take(): Uint8Array[] {
    this.#cut();
    const parts = this.#parts;
    this.#parts = [];
    this.pendingBytes = 0;
    return parts;
  }

  #cut(): void {
    if (this.#position > this.#partStart) {
      this.#parts.push(this.#chunk.subarray(this.#partStart, this.#position));
      this.#partStart = this.#position;
    }
  }
}
