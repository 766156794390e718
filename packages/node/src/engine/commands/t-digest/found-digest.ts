/** Lookup, storage and argument parsing for the t-digest commands. */
import { ValueType } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { makeSketch } from "../sketch/sketch-value.ts";
import { Digest } from "./digest.ts";
import { integerAt } from "../arguments/integer.ts";

export const OVERFLOW = "ERR T-Digest: overflow detected";

/** The digest at key argument `index`. Returns null after an error reply. */
export function requireDigest(
  context: KeyContext,
  index: number = 1,
  find: typeof findOfType = findOfTypeToRead,
): Digest | null {
  const ref = find(context, index, ValueType.TDigest);
  if (ref === 0) context.reply.error("ERR T-Digest: key does not exist");
  return ref === 0 || ref === OTHER_TYPE ? null : Digest.at(context, ref);
}

export function requireDigestToChange(context: KeyContext): Digest | null {
  return requireDigest(context, 1, findOfType);
}

/** Replaces the value at the key of argument 1. */
export function storeDigest(context: WriteContext, bytes: Uint8Array): void {
  makeSketch(context, ValueType.TDigest, bytes.length).bytes.set(bytes);
}

/** Returns an error text for an invalid compression. */
export function readCompression(argv: Argv, index: number): number | string {
  const compression = integerAt(argv, index);
  if (Number.isNaN(compression)) return "ERR T-Digest: error parsing compression parameter";
  if (compression > 0) return compression;
  return "ERR T-Digest: compression parameter needs to be a positive integer";
}

/** Parses the arguments after the key, or returns the first error text from `refuse`. */
export function readArguments(
  argv: Argv,
  read: (argv: Argv, index: number) => number,
  refuse: (value: number) => string | null,
): readonly number[] | string {
  const values: number[] = [];
  for (let index = 2; index < argv.count; index++) {
    const value = read(argv, index);
    const refusal = refuse(value);
    if (refusal !== null) return refusal;
    values.push(value);
  }
  return values;
}
