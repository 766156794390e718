/**
 * Reads vector sets as the module of Redis 8 writes them. A marker precedes each part: 2 for a number, 5 for a string.
 *
 *   module ID and version, 64 bits | dimensions | elements | quantization, links << 8 | flags |
 *   with flag 1: ( input dimensions | projection matrix ) |
 *   each element: ( name | with flag 2: attribute | vector | count | that many numbers ) | 0
 *
 * An element's numbers are its links and, last, two floats: the vector's norm and range. The range is valid only for
 * 8-bit quantization; otherwise Redis writes uninitialized memory there.
 * Version 1 is Ferrite's own. It omits the links, which Redis needs, and the matrix, which is fixed.
 */
import { RdbValueError } from "./errors.ts";
import { BYTES } from "./stored-vector.ts";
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

/**
 * Whether the value (with its type byte) holds dimension-reduced vectors, which a client cannot send in their stored
 * form.
 */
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
