/** The values of Redis modules share one RDB type byte. An ID after it names the module's type and format version. */
import type { ValueInput } from "./value-input.ts";
import type { ValueVisitor } from "./value-visitor.ts";

export const MODULE_VALUE = 7;

export const UNKNOWN_MODULE = "the values of this module are not known";

/** An ID has nine letters of six bits each, and ten bits for the version. */
export const VERSION_BITS = 0x3ffn;

/** Reads what follows the ID. */
export type ReadModuleValue = (input: ValueInput, visitor: ValueVisitor, version: bigint) => void;

/** The ID without its version, or null if `encoded`, which begins with the type byte, is not the value of a module. */
export function moduleOf(encoded: Buffer): bigint | null {
  if (encoded[0] !== MODULE_VALUE || encoded.length <= 10) return null;
  return encoded.readBigUInt64BE(2) & ~VERSION_BITS;
}
