/** The sender's side of copying a large value that may change meanwhile. See "Large values in chunks" in packages/storage/DESIGN.md. */
import type { EntryRef } from "../entries/ports.ts";
import type { WalkPosition } from "../pages/pages.ts";

export interface ExportOptions {
  /** A chunk has about this many bytes, and at most twice as many plus 256. */
  readonly chunkBytes: number;
  /** A digest for which no client can find a collision. */
  readonly digest: (bytes: Buffer) => string;
  /** The memory that all exports with these options may still use to remember changed elements. They update it. */
  changeBytesLeft: number;
}

export interface Chunk {
  /** The leaf of a collection at which the chunk has ended. It is valid until the keyspace changes. */
  readonly position?: WalkPosition | undefined;
  /** Encoded operations that the receiver applies to its copy, in order (steps.ts). May be empty. */
  readonly steps: readonly Buffer[];
  /** The receiver's cost of storing the chunk, expressed as an equivalent number of plain bytes. */
  readonly costBytes: number;
  /**
   * Whether this chunk ends a pass: all work that was pending when the pass began is done. The next pass sends what has
   * changed meanwhile.
   */
  readonly endsPass: boolean;
  /** Whether this chunk brings the receiver up to date. */
  readonly isCurrent: boolean;
  /** There was nothing to send or compare, so the call took almost no time. */
  readonly isIdle: boolean;
}

export interface ValueExport {
  /** False if the key now has a kind of value that needs another export. */
  suits(ref: EntryRef): boolean;
  /** Reports that a write may have changed the value. It may be called at any time. */
  markChanged(): void;
  /**
   * The receiver stores its copy in a special unfinished form. If `finishes` is set and the chunk brings the copy up to
   * date, the chunk also converts it to a value of its real type.
   */
  nextChunk(ref: EntryRef, finishes: boolean): Chunk;
  close(): void;
}
