/**
 * The stub that a cold entry holds instead of its value, which is in a segment on disk. All numbers are little-endian.
 *
 *   | length of the value u32 | segment ID u32 | offset in the segment u32 | CRC-32 of the value u32 |
 */
import { WIDE_INLINE_KEY_BYTES_MAX } from "./entry-layout.ts";

export const STUB_BYTES = 16;
/** The key and the stub share the entry's block. */
export const COLD_KEY_BYTES_MAX: number = WIDE_INLINE_KEY_BYTES_MAX - STUB_BYTES;

export interface Stub {
  readonly lengthBytes: number;
  readonly segmentId: number;
  readonly offsetBytes: number;
  readonly checksum: number;
}

/** Resolves stubs, and counts the bytes that they refer to. */
export interface StubOwner {
  /** The result must not be modified. Throws COLD_UNREADABLE. `store` identifies the store that has the entry `ref`. */
  read(stub: Stub, ref: number, store: object): Buffer;
  /** An entry with this stub was created. */
  retain(stub: Stub): void;
  /** An entry with this stub was destroyed. */
  release(stub: Stub): void;
}

export function readStub(buffer: Buffer, at: number): Stub {
  return {
    lengthBytes: buffer.readUInt32LE(at),
    segmentId: stubSegmentId(buffer, at),
    offsetBytes: buffer.readUInt32LE(at + 8),
    checksum: buffer.readUInt32LE(at + 12),
  };
}

export function stubSegmentId(buffer: Buffer, at: number): number {
  return buffer.readUInt32LE(at + 4);
}

export function writeStub(stub: Stub, buffer: Buffer, at: number): void {
  buffer.writeUInt32LE(stub.lengthBytes, at);
  buffer.writeUInt32LE(stub.segmentId, at + 4);
  buffer.writeUInt32LE(stub.offsetBytes, at + 8);
  buffer.writeUInt32LE(stub.checksum, at + 12);
}
