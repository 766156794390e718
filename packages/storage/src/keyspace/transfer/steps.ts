/**
 * A chunk of a large value is a sequence of steps, which the receiver applies to its unfinished copy. Numbers are little-endian.
 *
 *   u32 length of the step | u8 kind | u8 tree | u8 inner tree | u48 first | u48 second | u32 parent length | parent | payload
 *
 * `tree` is an index into the layout of the value's type. With an inner tree other than 255, the step is about that tree of the
 * element `parent`, such as the pending entries of a consumer group. Steps are stored in logs.
 */
import { KeyspaceError } from "../entries/errors.ts";
import { NO_BYTES, type EntryRef } from "../entries/ports.ts";
import type { WalkPosition } from "../pages/pages.ts";

export const StepKind = {
  /** Both Begin steps replace the key's value. `BeginTrees` has the value's type in `first`. */
  BeginBytes: 0,
  BeginTrees: 1,
  /** Writes the payload at the offset `first`. The value is expected to need `second` bytes. */
  Write: 2,
  Clear: 3,
  /** For keyed trees. The payload of `Put` is elements in the leaf format, and that of `Delete` is one key. */
  Put: 4,
  Delete: 5,
  /** In a list, at the rank `first`: inserts the payload's elements, or removes `second` elements. */
  Insert: 6,
  Remove: 7,
  /** A part of a step that is longer than a chunk. `first` is 1 in the last part. */
  Part: 8,
  /** Finishes the value, whose type byte is `first` and whose length is `second`. With trees, the payload is the sender's entry. */
  Finish: 9,
} as const;
export type StepKind = (typeof StepKind)[keyof typeof StepKind];

export const NO_INNER_TREE = 255;
const HEADER_BYTES = 23;

export interface TreeName {
  readonly tree: number;
  readonly innerTree: number;
  readonly parent: Buffer;
}

export interface Step extends TreeName {
  readonly kind: StepKind;
  readonly first: number;
  readonly second: number;
  readonly payload: Buffer;
}

/** Copies the payload. */
export function encodeStep(kind: StepKind, step: Partial<Step> = {}): Buffer {
  const { parent = NO_BYTES, payload = NO_BYTES } = step;
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + parent.length + payload.length);
  bytes.writeUInt32LE(bytes.length, 0);
  bytes[4] = kind;
  bytes[5] = step.tree ?? 0;
  bytes[6] = step.innerTree ?? NO_INNER_TREE;
  bytes.writeUIntLE(step.first ?? 0, 7, 6);
  bytes.writeUIntLE(step.second ?? 0, 13, 6);
  bytes.writeUInt32LE(parent.length, 19);
  bytes.set(parent, HEADER_BYTES);
  bytes.set(payload, HEADER_BYTES + parent.length);
  return bytes;
}

/** Throws IMPORT_MALFORMED. */
export function* readSteps(chunk: Buffer): Generator<Step> {
  for (let at = 0; at < chunk.length;) {
    demand(at + HEADER_BYTES <= chunk.length, "a step is cut off");
    const end = at + chunk.readUInt32LE(at);
    const payloadStart = at + HEADER_BYTES + chunk.readUInt32LE(at + 19);
    demand(payloadStart <= end && end <= chunk.length, "a step is cut off");
    yield {
      kind: chunk[at + 4] as StepKind,
      tree: chunk[at + 5],
      innerTree: chunk[at + 6],
      first: chunk.readUIntLE(at + 7, 6),
      second: chunk.readUIntLE(at + 13, 6),
      parent: chunk.subarray(at + HEADER_BYTES, payloadStart),
      payload: chunk.subarray(payloadStart, end),
    };
    at = end;
  }
}

export function demand(condition: boolean, reason: string): asserts condition {
  if (!condition) throw new KeyspaceError("IMPORT_MALFORMED", reason);
}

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
  /** Encoded operations that the receiver applies to its copy, in order. May be empty. */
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

/** The sender's side of copying a large value that may change meanwhile. See "Large values in chunks" in packages/storage/DESIGN.md. */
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
