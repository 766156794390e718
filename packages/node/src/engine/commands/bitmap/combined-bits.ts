/** The operations of BITOP over strings of any length. The result is computed a block at a time. */
import type { ByteRange } from "@ferrite/storage";
import { bitKernel, BLOCK_BYTES, TruthTable } from "../algorithms/bit-kernel.ts";

export type BitOperation = "and" | "or" | "xor" | "not" | "diff" | "diff1" | "andor" | "one";

const { And, Or, Xor } = TruthTable;
const PLAIN_TABLES: Partial<Record<BitOperation, number>> = { and: And, or: Or, xor: Xor };

/** The positions of the blocks in the kernel's memory. */
const RESULT = 0;
const SOURCE = BLOCK_BYTES;
const OTHER = 2 * BLOCK_BYTES;

/**
 * `length` is that of the longest source. `makeTarget` is called after the first block of every source has been read, so it may free
 * sources that are no longer than that. The target may also be one of the sources.
 */
export function combineBits(
  sources: readonly ByteRange[],
  operation: BitOperation,
  length: number,
  makeTarget: () => Pick<ByteRange, "buffer" | "start">,
): void {
  let target: ReturnType<typeof makeTarget> | undefined;
  for (let offset = 0; offset < length; offset += BLOCK_BYTES) {
    const blockLength = Math.min(length - offset, BLOCK_BYTES);
    combineBlock(sources, operation, offset, blockLength);
    target ??= makeTarget();
    bitKernel().memory.copy(target.buffer, target.start + offset, RESULT, RESULT + blockLength);
  }
}

function combineBlock(
  sources: readonly ByteRange[],
  operation: BitOperation,
  offset: number,
  length: number,
): void {
  const { memory, functions } = bitKernel();
  load(RESULT, sources[0], offset, length);
  if (operation === "not") return invert(RESULT, length);
  const table = PLAIN_TABLES[operation];
  // For ONE, `OTHER` collects the bits that repeat. For DIFF, DIFF1 and ANDOR, it is the union of the other sources.
  if (table === undefined) memory.fill(0, OTHER, OTHER + length);
  for (let index = 1; index < sources.length; index++) {
    const { start, end } = sources[index];
    if (start + offset >= end) {
      if (operation === "and") return void memory.fill(0, RESULT, RESULT + length);
      continue;
    }
    load(SOURCE, sources[index], offset, length);
    if (table !== undefined) functions.combine(RESULT, SOURCE, length, table);
    else if (operation === "one") {
      // The result is the parity so far. A bit of the source repeats if it clears the parity.
      functions.combine(RESULT, SOURCE, length, Xor);
      functions.combine(SOURCE, RESULT, length, Or);
      functions.combine(SOURCE, RESULT, length, Xor);
      functions.combine(OTHER, SOURCE, length, Or);
    } else functions.combine(OTHER, SOURCE, length, Or);
  }
  if (table !== undefined) return;
  if (operation !== "andor") invert(operation === "diff1" ? RESULT : OTHER, length);
  functions.combine(RESULT, OTHER, length, And);
}

/** A shorter source counts as padded with zeros. */
function load(at: number, { buffer, start, end }: ByteRange, offset: number, length: number): void {
  const from = Math.min(start + offset, end);
  bitKernel().load(at, length, buffer, from, Math.min(from + length, end));
}

function invert(at: number, length: number): void {
  const { memory, functions } = bitKernel();
  memory.fill(0xff, SOURCE, SOURCE + length);
  functions.combine(at, SOURCE, length, Xor);
}
