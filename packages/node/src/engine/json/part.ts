/** Finds the part of a stored document that a path leads into, so that only this part has to be parsed and printed. */
import { BYTES_PER_STEP, type Charge } from "./limits.ts";
import type { JsonPath, Segment } from "./path.ts";
import { printJson } from "./printer.ts";

/** `text[start, end)` is the value to which the first `depth` segments lead. */
export interface DocumentPart {
  readonly start: number;
  readonly end: number;
  readonly depth: number;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const OPEN_ARRAY = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const MISSING = -1;

/**
 * Follows single names and indexes for as long as they exist. `text` must be the output of `printJson`. With `keepsParent`, the part is
 * one level higher, so that no match is its root.
 */
export function findPart(
  text: Buffer,
  path: JsonPath,
  charge: Charge,
  keepsParent = false,
): DocumentPart {
  const scanner = new Scanner(text);
  const starts = [0];
  // A filter may refer to the root.
  const needsRoot =
    path.text.includes("$", 1) && path.segments.some(({ kind }) => kind === "filter");
  for (const segment of needsRoot ? [] : path.segments) {
    const child = scanner.childOf(starts.at(-1)!, segment, charge);
    if (child === MISSING) break;
    starts.push(child);
  }
  const depth = Math.max(starts.length - (keepsParent ? 2 : 1), 0);
  const end = depth === 0 ? text.length : scanner.endOf(starts[depth]);
  charge((4 * scanner.skippedBytes) / BYTES_PER_STEP);
  return { start: starts[depth], end, depth };
}

class Scanner {
  skippedBytes = 0;
  readonly #text: Buffer;

  constructor(text: Buffer) {
    this.#text = text;
  }

  /** The start of the only value that the segment selects in the value at `start`, or MISSING. */
  childOf(start: number, segment: Segment, charge: Charge): number {
    if (segment.kind === "names" && segment.names.length === 1)
      return this.#member(start, printJson(segment.names[0], charge));
    if (segment.kind === "indexes" && segment.indexes.length === 1 && segment.indexes[0] >= 0)
      return this.#element(start, segment.indexes[0]);
    return MISSING;
  }

  /** The position of the comma or bracket that follows the value or member at `start`. */
  endOf(start: number): number {
    const text = this.#text;
    let at = start;
    for (let depth = 0; at < text.length; at++) {
      const byte = text[at];
      if (byte === QUOTE) {
        for (at++; at < text.length && text[at] !== QUOTE; at++) if (text[at] === BACKSLASH) at++;
      } else if (byte === COMMA) {
        if (depth === 0) break;
      } else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) depth++;
      else if ((byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) && depth-- === 0) break;
    }
    this.skippedBytes += at - start;
    return at;
  }

  #member(start: number, quotedName: Buffer): number {
    const text = this.#text;
    if (text[start] !== OPEN_OBJECT) return MISSING;
    let at = start;
    do {
      let same = 0;
      while (same < quotedName.length && text[at + 1 + same] === quotedName[same]) same++;
      if (same === quotedName.length) return at + 2 + same;
      at = this.endOf(at + 1);
    } while (text[at] === COMMA);
    return MISSING;
  }

  #element(start: number, index: number): number {
    const text = this.#text;
    if (text[start] !== OPEN_ARRAY || text[start + 1] === CLOSE_ARRAY) return MISSING;
    let at = start;
    for (let left = index; left > 0; left--) {
      at = this.endOf(at + 1);
      if (text[at] !== COMMA) return MISSING;
    }
    return at + 1;
  }
}
