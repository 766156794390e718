/**
 * A chunk of a large value is a sequence of steps, which the receiver applies to its unfinished copy. Numbers are little-endian.
 *
 *   u32 length of the step | u8 kind | u8 tree | u8 inner tree | u48 first | u48 second | u32 parent length | parent | payload
 *
 * `tree` is an index into the layout of the value's type. With an inner tree other than 255, the step is about that tree of the
 * element `parent`, such as the pending entries of a consumer group. Steps are stored in logs.
 */
import { KeyspaceError } from "../entries/errors.ts";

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
const NO_BYTES = Buffer.alloc(0);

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
