/** Reads the body of one frame, with bounds checks. Each link reuses one reader. */
import type { NodeId } from "@ferrite/raft";
import { entryBytes } from "../../../engine/state-machine/batch.ts";
import { PeerError } from "../errors.ts";
import { NODE_ID_BYTES, readNodeId } from "./node-id-bytes.ts";

const NOTHING: Buffer = Buffer.alloc(0);

export class FrameReader {
  #buffer: Buffer = NOTHING;
  #position = 0;
  #end = 0;
  #isLent = false;

  /** Starts reading `buffer[start, end)`. `isLent` means that the link's next read overwrites the buffer. */
  open(buffer: Buffer, start: number, end: number, isLent = false): void {
    this.#isLent = isLent;
    this.#buffer = buffer;
    this.#position = start;
    this.#end = end;
  }

  get remainingBytes(): number {
    return this.#end - this.#position;
  }

  u8(): number {
    return this.#buffer.readUInt8(this.#advance(1));
  }

  u16(): number {
    return this.#buffer.readUInt16LE(this.#advance(2));
  }

  u32(): number {
    return this.#buffer.readUInt32LE(this.#advance(4));
  }

  /** A byte that is 0 or 1. */
  boolean(): boolean {
    const value = this.u8();
    if (value > 1) {
      throw malformed(`a yes or no is ${value}`);
    }
    return value === 1;
  }

  /** Reads an integer from 0 to 2^53 - 1, the valid range of terms, indexes and sequence numbers. */
  count(): number {
    const value = this.#buffer.readDoubleLE(this.#advance(8));
    if (!Number.isSafeInteger(value) || value < 0 || Object.is(value, -0)) {
      throw malformed(`${value} is not a count`);
    }
    return value;
  }

  nodeId(): NodeId {
    return readNodeId(this.#buffer, this.#advance(NODE_ID_BYTES));
  }

  /** The result may be retained. For a borrowed buffer, the first call copies the rest of the frame; most frames never need this. */
  bytes(length: number): Buffer {
    if (this.#isLent) {
      const rest = entryBytes(this.remainingBytes);
      this.#buffer.copy(rest, 0, this.#position, this.#end);
      this.open(rest, 0, rest.length);
    }
    const start = this.#advance(length);
    return this.#buffer.subarray(start, start + length);
  }

  /** @throws PeerError frameMalformed if unread bytes remain. */
  finish(): void {
    if (this.#position !== this.#end) {
      throw malformed(`${this.#end - this.#position} bytes are left over`);
    }
    this.#buffer = NOTHING;
    this.#position = 0;
    this.#end = 0;
  }

  #advance(length: number): number {
    const start = this.#position;
    if (length > this.#end - start) {
      throw malformed(`it ends ${length - (this.#end - start)} bytes too early`);
    }
    this.#position = start + length;
    return start;
  }
}

export function malformed(what: string): PeerError {
  return new PeerError("frameMalformed", `A frame is malformed: ${what}.`);
}
