import {
  codeAt,
  isDigit,
  untilZero,
  CLASSES_BY_CODE,
  isInClass,
} from "../values/character-classes.ts";
import type { LuaCall } from "../values/function.ts";
import { CAPTURES_MAX, PATTERN_DEPTH_MAX } from "../values/limits.ts";
import { spendSteps, spendWork, spendUnderBudget, ENTRY_BYTES } from "../values/meter.ts";
import { nils, type LuaValue } from "../values/value.ts";

const ESCAPE = 37;
const OPEN_CAPTURE = 40;
const CLOSE_CAPTURE = 41;
const STAR = 42;
const PLUS = 43;
const MINUS = 45;
const POINT = 46;
const QUESTION = 63;
const OPEN_SET = 91;
const CLOSE_SET = 93;
const CARET = 94;
const DOLLAR = 36;

/** Special capture lengths. */
const UNFINISHED = -1;
const POSITION = -2;

/** The first characters that do not stand for themselves. An empty pattern begins with the zero byte. */
const IS_SPECIAL = Uint8Array.from({ length: 256 }, (_, code) =>
  Number("\0%()[^$".includes(String.fromCharCode(code))),
);

/**
 * Matches a Lua 5.1 pattern against one text. As in Lua, a pattern ends at its first zero byte.
 */
export class PatternMatcher {
  readonly text: string;
  /** The number of captures of the last match. */
  captureCount = 0;
  readonly #pattern: string;
  readonly #call: LuaCall;
  readonly #starts: number[] = [];
  readonly #lengths: number[] = [];
  #depth = 0;
  /** Where the first item ends, if it is a character or a class that every match must begin with. Otherwise 0. */
  readonly #firstEnd: number;

  constructor(call: LuaCall, text: string, pattern: string) {
    this.text = text;
    spendWork(pattern.length >>> 8);
    this.#pattern = untilZero(pattern);
    this.#call = call;
    this.#firstEnd = requiredItemEnd(this.#pattern);
  }

  get isAnchored(): boolean {
    return this.#codeAt(0) === CARET;
  }

  /** The end of a match at `start`, or -1. `patternStart` skips an anchor. */
  matchAt(start: number, patternStart: number): number {
    if (this.#firstEnd > 0 && !this.#matchesOne(start, 0, this.#firstEnd)) {
      spendSteps(1);
      return -1;
    }
    this.captureCount = 0;
    this.#depth = 0;
    return this.#match(start, patternStart);
  }

  /** If the pattern has no captures, index 0 is the whole match. */
  capture(index: number, start: number, end: number): LuaValue {
    spendUnderBudget(1, ENTRY_BYTES);
    if (index >= this.captureCount) {
      if (index === 0) return this.text.slice(start, end);
      this.#call.fail("invalid capture index");
    }
    const length = this.#lengths[index];
    if (length === UNFINISHED) this.#call.fail("unfinished capture");
    const from = this.#starts[index];
    return length === POSITION ? from + 1 : this.text.slice(from, from + length);
  }

  captures(start: number, end: number, hasWhole: boolean): LuaValue[] {
    const count = this.captureCount === 0 && hasWhole ? 1 : this.captureCount;
    const values = nils(count);
    for (let index = 0; index < count; index++) values[index] = this.capture(index, start, end);
    return values;
  }

  #codeAt(p: number): number {
    return codeAt(this.#pattern, p);
  }

  #match(start: number, patternStart: number): number {
    this.#depth++;
    if (this.#depth > PATTERN_DEPTH_MAX) this.#call.fail("pattern too complex");
    const end = this.#matchItems(start, patternStart);
    this.#depth--;
    return end;
  }

  #matchItems(start: number, patternStart: number): number {
    const pattern = this.#pattern;
    let at = start;
    let p = patternStart;
    while (p < pattern.length) {
      spendSteps(1);
      const code = this.#codeAt(p);
      const next = this.#codeAt(p + 1);
      if (code === OPEN_CAPTURE) {
        return next === CLOSE_CAPTURE
          ? this.#openCapture(at, p + 2, POSITION)
          : this.#openCapture(at, p + 1, UNFINISHED);
      }
      if (code === CLOSE_CAPTURE) return this.#closeCapture(at, p + 1);
      if (code === DOLLAR && p + 1 === pattern.length) return at === this.text.length ? at : -1;
      if (code === ESCAPE && (next === 98 || next === 102 || isDigit(next))) {
        const special = this.#matchSpecial(at, p, next);
        if (special < 0) return -1;
        at = special;
        p = next === 98 ? p + 4 : next === 102 ? this.#itemEnd(p + 2) : p + 2;
        continue;
      }
      const itemEnd = this.#itemEnd(p);
      const suffix = this.#codeAt(itemEnd);
      if (suffix === STAR) return this.#matchMost(at, p, itemEnd);
      if (suffix === MINUS) return this.#matchLeast(at, p, itemEnd);
      const isOne = this.#matchesOne(at, p, itemEnd);
      if (suffix === PLUS) return isOne ? this.#matchMost(at + 1, p, itemEnd) : -1;
      if (suffix === QUESTION) {
        const rest = isOne ? this.#match(at + 1, itemEnd + 1) : -1;
        if (rest >= 0) return rest;
        p = itemEnd + 1;
        continue;
      }
      if (!isOne) return -1;
      at++;
      p = itemEnd;
    }
    return at;
  }

  /** `%bxy`, `%f[set]` and `%1`. */
  #matchSpecial(at: number, p: number, kind: number): number {
    if (kind === 98) return this.#matchBalanced(at, p + 2);
    if (kind !== 102) return this.#matchCapture(at, kind);
    const set = p + 2;
    if (this.#codeAt(set) !== OPEN_SET) this.#call.fail("missing '[' after '%f' in pattern");
    const last = this.#itemEnd(set) - 1;
    const before = at === 0 ? 0 : this.text.charCodeAt(at - 1);
    const behind = at < this.text.length ? this.text.charCodeAt(at) : 0;
    return !this.#isInSet(before, set, last) && this.#isInSet(behind, set, last) ? at : -1;
  }

  /** The end of one pattern item: a character, an escape or a set. */
  #itemEnd(start: number): number {
    const pattern = this.#pattern;
    let p = start + 1;
    const code = this.#codeAt(start);
    if (code === ESCAPE) {
      if (p >= pattern.length) this.#call.fail("malformed pattern (ends with '%')");
      return p + 1;
    }
    if (code !== OPEN_SET) return p;
    if (this.#codeAt(p) === CARET) p++;
    do {
      if (p >= pattern.length) this.#call.fail("malformed pattern (missing ']')");
      const isEscape = this.#codeAt(p) === ESCAPE;
      p++;
      if (isEscape && p < pattern.length) p++;
    } while (this.#codeAt(p) !== CLOSE_SET);
    spendWork((p - start) >>> 1);
    return p + 1;
  }

  #matchesOne(at: number, p: number, itemEnd: number): boolean {
    if (at >= this.text.length) return false;
    const code = this.text.charCodeAt(at);
    const item = this.#codeAt(p);
    if (item === POINT) return true;
    if (item === ESCAPE) return isInClass(code, this.#codeAt(p + 1));
    return item === OPEN_SET ? this.#isInSet(code, p, itemEnd - 1) : item === code;
  }

  /** The set begins with `[` at `start` and ends with `]` at `last`. */
  #isInSet(code: number, start: number, last: number): boolean {
    spendWork((last - start) >>> 1);
    const isOpposite = this.#codeAt(start + 1) === CARET;
    for (let p = start + (isOpposite ? 2 : 1); p < last; p++) {
      const item = this.#codeAt(p);
      if (item === ESCAPE) {
        p++;
        if (isInClass(code, this.#codeAt(p))) return !isOpposite;
      } else if (this.#codeAt(p + 1) === MINUS && p + 2 < last) {
        if (item <= code && code <= this.#codeAt(p + 2)) return !isOpposite;
        p += 2;
      } else if (item === code) return !isOpposite;
    }
    return isOpposite;
  }

  #matchBalanced(at: number, p: number): number {
    const { text } = this;
    if (p + 1 >= this.#pattern.length) this.#call.fail("unbalanced pattern");
    const opening = this.#codeAt(p);
    const closing = this.#codeAt(p + 1);
    if (text.charCodeAt(at) !== opening) return -1;
    let depth = 1;
    for (let end = at + 1; end < text.length; end++) {
      const code = text.charCodeAt(end);
      if (code === closing) {
        depth--;
        if (depth === 0) {
          spendSteps(end - at);
          return end + 1;
        }
      } else if (code === opening) depth++;
    }
    spendSteps(text.length - at);
    return -1;
  }

  #matchMost(at: number, p: number, itemEnd: number): number {
    let count = 0;
    while (this.#matchesOne(at + count, p, itemEnd)) count++;
    spendSteps(count);
    for (; count >= 0; count--) {
      const end = this.#match(at + count, itemEnd + 1);
      if (end >= 0) return end;
    }
    return -1;
  }

  #matchLeast(start: number, p: number, itemEnd: number): number {
    for (let at = start; ; at++) {
      const end = this.#match(at, itemEnd + 1);
      if (end >= 0) return end;
      if (!this.#matchesOne(at, p, itemEnd)) return -1;
    }
  }

  #openCapture(at: number, p: number, length: number): number {
    const index = this.captureCount;
    if (index >= CAPTURES_MAX) this.#call.fail("too many captures");
    this.#starts[index] = at;
    this.#lengths[index] = length;
    this.captureCount++;
    const end = this.#match(at, p);
    if (end < 0) this.captureCount--;
    return end;
  }

  #closeCapture(at: number, p: number): number {
    let index = this.captureCount - 1;
    while (index >= 0 && this.#lengths[index] !== UNFINISHED) index--;
    if (index < 0) this.#call.fail("invalid pattern capture");
    this.#lengths[index] = at - this.#starts[index];
    const end = this.#match(at, p);
    if (end < 0) this.#lengths[index] = UNFINISHED;
    return end;
  }

  #matchCapture(at: number, digit: number): number {
    const index = digit - 49;
    if (index < 0 || index >= this.captureCount || this.#lengths[index] === UNFINISHED) {
      this.#call.fail("invalid capture index");
    }
    const length = this.#lengths[index];
    const from = this.#starts[index];
    if (length < 0 || this.text.length - at < length) return -1;
    spendSteps(1 + length);
    const isSame = this.text.startsWith(this.text.slice(from, from + length), at);
    return isSame ? at + length : -1;
  }
}

function requiredItemEnd(pattern: string): number {
  const code = codeAt(pattern, 0);
  const isClass = code === ESCAPE && CLASSES_BY_CODE[codeAt(pattern, 1)] > 0;
  if (!isClass && IS_SPECIAL[code] === 1) return 0;
  const end = isClass ? 2 : 1;
  const suffix = codeAt(pattern, end);
  return suffix === STAR || suffix === MINUS || suffix === QUESTION ? 0 : end;
}
