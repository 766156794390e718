import { ValueInput, RdbValueError } from "./value-input.ts";
import type { ValueVisitor } from "./value-visitor.ts";
import type { ValueOutput } from "./value-output.ts";

/** The values of Redis modules share one RDB type byte. An ID after it names the module's type and format version. */
export const MODULE_VALUE = 7;

const UNKNOWN_MODULE = "the values of this module are not known";

/** An ID has nine letters of six bits each, and ten bits for the version. */
const VERSION_BITS = 0x3ffn;

/** Reads what follows the ID. */
export type ReadModuleValue = (input: ValueInput, visitor: ValueVisitor, version: bigint) => void;

/** The ID without its version, or null if `encoded`, which begins with the type byte, is not the value of a module. */
export function moduleOf(encoded: Buffer): bigint | null {
  if (encoded[0] !== MODULE_VALUE || encoded.length <= 10) return null;
  return encoded.readBigUInt64BE(2) & ~VERSION_BITS;
}

/** A vector in Redis's stored form, from which the original numbers can be approximated. */
export interface KeptVector {
  readonly buffer: Buffer;
  readonly vectorStart: number;
  /** Floats, 8 bits per number, or 1 bit per number. */
  readonly quantization: number;
  /** The original Euclidean length. */
  readonly norm: number;
  /** The value of 127 in 8-bit quantization. */
  readonly range: number;
}

const { fround } = Math;
const BYTE_MAX = 127;
const FLOAT_BYTES = 4;
/** Values of `quantization`. */
const FLOATS = 0;
const BYTES = 1;
const BITS = 2;

/** Fills `numbers`, rounding each step to a float as Redis does. */
export function readStoredVector(vector: KeptVector, numbers: Float32Array): void {
  const { buffer, vectorStart, quantization, norm, range } = vector;
  for (let at = 0; at < numbers.length; at++) {
    if (quantization === BITS) {
      numbers[at] = ((buffer[vectorStart + (at >>> 3)] >>> (at & 7)) & 1) === 1 ? 1 : -1;
    } else if (quantization === FLOATS) {
      numbers[at] = buffer.readFloatLE(vectorStart + at * FLOAT_BYTES) * norm;
    } else {
      const level = (buffer[vectorStart + at] << 24) >> 24;
      numbers[at] = fround(fround(level * range) / BYTE_MAX) * norm;
    }
  }
}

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
function readVectorSet(input: ValueInput, visitor: ValueVisitor, version: bigint): void {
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
    matrix: isReduced && version !== OWN_VERSION ? marked(STRING_MARK, input).string() : null,
  });
  for (let left = count; left > 0; left -= 1) {
    const name = marked(STRING_MARK, input).string();
    const attribute =
      (flags & FLAG_ATTRIBUTES) === 0 ? NO_BYTES : marked(STRING_MARK, input).string();
    const vector = marked(STRING_MARK, input).string();
    let last = 0n;
    for (let numbers = numberOf(input); numbers > 0; numbers -= 1)
      last = marked(NUMBER_MARK, input).wideLength();
    FLOAT_PAIR.writeBigUInt64LE(last);
    const norm = FLOAT_PAIR.readFloatLE(0);
    const range = quantization === BYTES ? FLOAT_PAIR.readFloatLE(4) : 0;
    if (!Number.isFinite(norm) || !Number.isFinite(range)) {
      throw new RdbValueError("the length of a vector is no number");
    }
    visitor.vectorElement({ name, attribute, vector, norm, range });
  }
  if (input.length() !== END_MARK) throw new RdbValueError("a vector set has more than it says");
}

const NO_BYTES = Buffer.alloc(0);
const FLOAT_PAIR = Buffer.alloc(8);

function numberOf(input: ValueInput): number {
  const number = Number(marked(NUMBER_MARK, input).wideLength());
  if (number > 0xffffffff) throw new RdbValueError("a number of a module value is too large");
  return number;
}

/** The letters "ReJSON-RL". */
const JSON_MODULE = 0x45e25238df912c00n;
const JSON_VERSION = 3n;

/**
 * JSON documents as RedisJSON 2 and valkey-json write them. Each part is preceded by its type marker.
 *
 *   version 3:  module ID and version | 5, JSON text | 0
 *   version 2:  module ID and version | 5, JSON text | 2, flag | if the flag is set: two strings about a search index | 0
 */
function readJson(input: ValueInput, visitor: ValueVisitor, version: bigint): void {
  if (version !== JSON_VERSION && version !== 2n) {
    throw new RdbValueError(`version ${version} of RedisJSON's format is not supported`);
  }
  const text = after(STRING_MARK, input).string();
  if (version === 2n && after(NUMBER_MARK, input).length() > 0) {
    after(STRING_MARK, input).string();
    after(STRING_MARK, input).string();
  }
  after(END_MARK, input);
  visitor.json(text);
}

export function writeJson(text: Uint8Array, output: ValueOutput): void {
  output.byte(MODULE_VALUE);
  output.length(JSON_MODULE | JSON_VERSION);
  output.length(STRING_MARK);
  output.string(text);
  output.length(END_MARK);
}

function after(mark: number, input: ValueInput): ValueInput {
  if (input.length() !== mark) throw new RdbValueError("a JSON document has an unexpected part");
  return input;
}

function marked(mark: number, input: ValueInput): ValueInput {
  if (input.length() !== mark)
    throw new RdbValueError("a part of a module value is of another kind");
  return input;
}

/** The letters "FerriteSk". */
export const SKETCH_MODULE = 0x15eaeb8ad7929000n;

/**
 * The probabilistic types, in a form that only Ferrite reads.
 *
 *   module ID and version | 2, Ferrite's number of the type | 5, the stored bytes | 0
 */
function readSketch(input: ValueInput, visitor: ValueVisitor, version: bigint): void {
  if (version !== OWN_VERSION) throw new RdbValueError(UNKNOWN_MODULE);
  const type = numberOf(input);
  const bytes = marked(STRING_MARK, input).string();
  marked(END_MARK, input);
  visitor.sketch(type, bytes);
}

export function writeSketch(type: number, bytes: Uint8Array, output: ValueOutput): void {
  output.byte(MODULE_VALUE);
  output.length(SKETCH_MODULE | OWN_VERSION);
  for (const number of [NUMBER_MARK, type, STRING_MARK]) output.length(number);
  output.rawString(bytes);
  output.length(END_MARK);
}

/** By the ID of the module type, without its version. */
export const MODULE_READERS: ReadonlyMap<bigint | null, ReadModuleValue> = new Map([
  [VECTOR_SET_MODULE, readVectorSet],
  [JSON_MODULE, readJson],
  [SKETCH_MODULE, readSketch],
]);

export function readModuleValue(input: ValueInput, visitor: ValueVisitor): void {
  const id = input.wideLength();
  const read = MODULE_READERS.get(id & ~VERSION_BITS);
  if (read === undefined) throw new RdbValueError(UNKNOWN_MODULE);
  read(input, visitor, id & VERSION_BITS);
}
