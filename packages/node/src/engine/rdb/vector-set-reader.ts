/**
 * Vector sets, as the module of Redis 8 writes them. Before each part stands what it is: 2 a number, 5 a string.
 *
 *   id of the module and version, 64 bits | dimensions | elements | quantization, links << 8 | flags |
 *   with flag 1: ( dimensions of the input | matrix by which vectors are reduced ) |
 *   each element: ( name | with flag 2: attribute | vector | count | so many numbers ) | 0
 *
 * The numbers of an element are its links to others, and last the length that its vector had and what its largest number is, as two
 * floats. Only vectors of eight bits a number have that largest number: with others, Redis leaves there what its memory held before.
 * Version 1 is Ferrite's own: it has no links, which Redis could not do without, and no matrix, as there is only one.
 */
import { RdbValueError } from "./errors.ts";
import { BYTES } from "./kept-vector.ts";
import { moduleOf, UNKNOWN_MODULE } from "./module-value.ts";
import { ValueInput } from "./value-input.ts";
import type { ValueVisitor } from "./value-visitor.ts";

export const VECTOR_SET_MODULE = 0xbde72da2bb1eb400n;
export const OWN_VERSION = 1n;

export const NUMBER_MARK = 2;
export const STRING_MARK = 5;
export const END_MARK = 0;
export const FLAG_REDUCED = 1;
export const FLAG_ATTRIBUTES = 2;

/** Whether a value, type and all, has vectors that no client could send as they are kept: they were reduced before. */
export function hasReducedVectors(encoded: Buffer): boolean {
  if (moduleOf(encoded) !== VECTOR_SET_MODULE) return false;
  const input = new ValueInput(encoded.subarray(1), 0);
  input.wideLength();
  for (let before = 3; before > 0; before -= 1) numberOf(input);
  return (numberOf(input) & FLAG_REDUCED) !== 0;
}

export function readVectorSet(input: ValueInput, visitor: ValueVisitor, version: bigint): void {
  if (version > OWN_VERSION) throw new RdbValueError(UNKNOWN_MODULE);
  const dimensions = numberOf(input);
  const count = numberOf(input);
  const config = numberOf(input);
  const flags = numberOf(input);
  const quantization = config & 0xff;
  const isReduced = (flags & FLAG_REDUCED) !== 0;
  visitor.vectorSet({
    dimensions,
    quantization,
    links: (config >>> 8) & 0xffff,
    inputDimensions: isReduced ? numberOf(input) : 0,
    matrix: isReduced && version !== OWN_VERSION ? stringOf(input) : null,
  });
  for (let left = count; left > 0; left -= 1) {
    const name = stringOf(input);
    const attribute = (flags & FLAG_ATTRIBUTES) === 0 ? NO_BYTES : stringOf(input);
    const vector = stringOf(input);
    let last = 0n;
    for (let numbers = numberOf(input); numbers > 0; numbers -= 1) last = wideNumberOf(input);
    FLOATS.writeBigUInt64LE(last);
    const norm = FLOATS.readFloatLE(0);
    const range = quantization === BYTES ? FLOATS.readFloatLE(4) : 0;
    if (!Number.isFinite(norm) || !Number.isFinite(range)) {
      throw new RdbValueError("the length of a vector is no number");
    }
    visitor.vectorElement({ name, attribute, vector, norm, range });
  }
  if (input.length() !== END_MARK) throw new RdbValueError("a vector set has more than it says");
}

const NO_BYTES = Buffer.alloc(0);
const FLOATS = Buffer.alloc(8);

function numberOf(input: ValueInput): number {
  const number = Number(wideNumberOf(input));
  if (number > 0xffffffff) throw new RdbValueError("a number of a vector set is too large");
  return number;
}

function wideNumberOf(input: ValueInput): bigint {
  expectMark(input, NUMBER_MARK);
  return input.wideLength();
}

function stringOf(input: ValueInput): Buffer {
  expectMark(input, STRING_MARK);
  return input.string();
}

function expectMark(input: ValueInput, mark: number): void {
  if (input.length() !== mark) throw new RdbValueError("a part of a vector set is of another kind");
}
