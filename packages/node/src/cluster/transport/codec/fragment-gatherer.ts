/**
 * Reassembles a frame from its fragments (fragment.ts), in one buffer that is allocated when the first announces the length. A peer
 * that announces a large frame and sends little costs only address space, because untouched pages use no memory.
 */
import type { EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import { PeerError } from "../errors.ts";
import { FRAGMENT_BYTES, FrameKind, LENGTH_FIELD_BYTES } from "./frame.ts";
import { malformed } from "./frame-reader.ts";

export class FragmentGatherer {
  /** The largest reassembled frame, or 0 while fragments are not allowed. */
  totalBytesMax = 0;
  #frame: Buffer | null = null;
  #group = 0;
  #filledBytes = 0;
  #pieceBytesLeft = 0;
  readonly #pool: EntryPool;

  constructor(pool: EntryPool) {
    this.#pool = pool;
  }

  /** Whether the current fragment is incomplete. */
  get wantsBytes(): boolean {
    return this.#pieceBytesLeft > 0;
  }

  /**
   * `totalBytes` is the length of the inner frame, and `offsetBytes` is the position of this fragment in it.
   * @throws PeerError outOfOrder, frameTooLarge, frameMalformed
   */
  begin(group: number, totalBytes: number, offsetBytes: number, pieceBytes: number): void {
    if (this.totalBytesMax === 0) {
      throw new PeerError("outOfOrder", "A frame fragment arrived unexpectedly.");
    }
    if (totalBytes > this.totalBytesMax) {
      throw new PeerError(
        "frameTooLarge",
        `A frame of ${totalBytes} bytes is larger than the limit of ${this.totalBytesMax}.`,
      );
    }
    if (totalBytes <= FRAGMENT_BYTES) {
      throw malformed(`${totalBytes} bytes come in pieces though they could go whole`);
    }
    if (pieceBytes === 0) {
      throw malformed("a piece is empty");
    }
    if (this.#frame === null ? offsetBytes !== 0 : offsetBytes !== this.#filledBytes) {
      throw malformed(`a piece begins at ${offsetBytes} and not at ${this.#filledBytes}`);
    }
    const isSame = totalBytes === this.#frame?.length && group === this.#group;
    if (this.#frame !== null && !isSame) {
      throw malformed(`a piece is not of the frame of ${this.#frame.length} bytes that was begun`);
    }
    if (offsetBytes + pieceBytes > totalBytes) {
      throw malformed(`its pieces have more than the ${totalBytes} bytes that were announced`);
    }
    this.#frame ??= this.#pool.take(totalBytes);
    this.#group = group;
    this.#pieceBytesLeft = pieceBytes;
  }

  /** Copies the current fragment's bytes from `chunk`, starting at `position`, and returns the position after them. */
  pour(chunk: Buffer, position: number): number {
    const end = Math.min(chunk.length, position + this.#pieceBytesLeft);
    chunk.copy(this.#frame!, this.#filledBytes, position, end);
    this.#filledBytes += end - position;
    this.#pieceBytesLeft -= end - position;
    return end;
  }

  /**
   * Returns the inner frame once, when it is complete, and otherwise null.
   *
   * @throws PeerError frameMalformed if its header contradicts the fragments.
   */
  takeWhole(): Buffer | null {
    const frame = this.#frame;
    if (frame === null || this.#filledBytes < frame.length) {
      return null;
    }
    this.drop();
    const lengthIsRight = frame.readUInt32LE(0) === frame.length - LENGTH_FIELD_BYTES;
    if (!lengthIsRight || frame.readUInt32LE(8) !== this.#group) {
      throw malformed("its pieces say another length or group than it does");
    }
    if (frame.readUInt8(LENGTH_FIELD_BYTES) === FrameKind.Fragment) {
      throw malformed("a fragment came in fragments");
    }
    return frame;
  }

  /** Discards the partial frame. */
  drop(): void {
    this.#frame = null;
    this.#filledBytes = 0;
    this.#pieceBytesLeft = 0;
  }
}
