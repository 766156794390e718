/** The sender's side of a large value that is copied to another keyspace while it may change. DESIGN.md has the reasons. */
import type { EntryRef } from "../entries/ports.ts";

export interface ExportOptions {
  /** A chunk has about this many bytes, and at most twice as many plus 256. */
  readonly chunkBytes: number;
  /** A digest for which no client can find a collision. */
  readonly digest: (bytes: Buffer) => string;
  /** The memory that all exports with these options may still use to remember changed elements. They update it. */
  changeBytesLeft: number;
}

export interface Chunk {
  /** May be empty. */
  readonly steps: readonly Buffer[];
  /** What storing it costs the receiver, as a number of plain bytes. */
  readonly costBytes: number;
  /** The work that was waiting when the pass began is done. */
  readonly endsPass: boolean;
  /** With this chunk, the receiver has the value as it is now. */
  readonly isCurrent: boolean;
  /** There was nothing to send or compare, so the call took almost no time. */
  readonly isIdle: boolean;
}

export interface ValueExport {
  /** False if the key now has a kind of value that needs another export. */
  suits(ref: EntryRef): boolean;
  /** A write may have changed the value. It can be called at any time. */
  markChanged(): void;
  /** With `finishes`, a chunk that `isCurrent` also turns the receiver's copy into an ordinary value. */
  nextChunk(ref: EntryRef, finishes: boolean): Chunk;
  close(): void;
}
