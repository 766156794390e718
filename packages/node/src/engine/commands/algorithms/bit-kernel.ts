/** Loops over bitmaps and HyperLogLog registers, in WebAssembly or else in plain JavaScript. Callers copy their input into its blocks. */
import { copyBytes } from "@ferrite/storage";
import { instantiate, PAGE_BYTES } from "../../vectors/web-assembly.ts";
import { BIT_KERNEL_MODULE } from "./bit-kernel-module.ts";

/** Three blocks stay in the CPU's cache. */
export const BLOCK_BYTES: number = 16 * 1024;
/** The functions may read and write up to the next multiple of this length. */
const STEP_BYTES = 32;
const PAGES = 2;

/** Bit 0 is the result where exactly one operand has a 1, and bit 1 where both have. */
export const TruthTable = { Xor: 1, And: 2, Or: 3 } as const;

/** Positions are offsets into the kernel's memory, and lengths are not 0. */
interface BitFunctions {
  /** The bytes must be padded as by `load`. */
  countOnes(at: number, length: number): number;
  combine(target: number, source: number, length: number, table: number): void;
  /** Raises each of `count` bytes to the 6-bit register with the same index. `count` is a multiple of 16. */
  raiseRegisters(target: number, packed: number, count: number): void;
  /** Counts the bytes that have this value. `length` is a multiple of 2,048. */
  countBytes(at: number, length: number, value: number): number;
}

export class BitKernel {
  /** It carries no state between commands. */
  readonly memory: Buffer;
  readonly functions: BitFunctions;

  /** `isPlain` disables WebAssembly. */
  constructor(isPlain = false) {
    const compiled = isPlain ? null : instantiate(BIT_KERNEL_MODULE, PAGES);
    this.memory = Buffer.from(compiled?.buffer ?? new ArrayBuffer(PAGES * PAGE_BYTES));
    this.functions = (compiled?.exports as BitFunctions | undefined) ?? plainFunctions(this.memory);
  }

  /** Copies `source[start, end)` to `at`, and pads it with zeros to at least `length` bytes. */
  load(at: number, length: number, source: Uint8Array, start: number, end: number): void {
    copyBytes(source, start, end, this.memory, at);
    const paddedEnd = at + Math.ceil(length / STEP_BYTES) * STEP_BYTES;
    if (at + end - start < paddedEnd) this.memory.fill(0, at + end - start, paddedEnd);
  }
}

let shared: BitKernel | undefined;

export function bitKernel(): BitKernel {
  return (shared ??= new BitKernel());
}

/** Counts the set bits of a 32-bit word. */
export function onesOf(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

function plainFunctions(bytes: Buffer): BitFunctions {
  const words = new Int32Array(bytes.buffer);
  return {
    countOnes(at, length) {
      let ones = 0;
      for (let offset = 0; offset < length; offset += 4) ones += onesOf(words[(at + offset) >> 2]);
      return ones;
    },
    combine(target, source, length, table) {
      for (let offset = 0; offset < length; offset += 4) {
        const left = words[(target + offset) >> 2];
        const right = words[(source + offset) >> 2];
        words[(target + offset) >> 2] =
          ((left ^ right) & -(table & 1)) | (left & right & -(table >> 1));
      }
    },
    raiseRegisters(target, packed, count) {
      for (let index = 0; index < count; index++) {
        const at = packed + ((index * 6) >> 3);
        const register = ((bytes[at] | (bytes[at + 1] << 8)) >> ((index * 6) & 7)) & 0x3f;
        if (register > bytes[target + index]) bytes[target + index] = register;
      }
    },
    countBytes(at, length, value) {
      let count = 0;
      for (let offset = 0; offset < length; offset++) if (bytes[at + offset] === value) count++;
      return count;
    },
  };
}
