import {
  NOTHING,
  nativeClosure,
  LuaFunction,
  type LuaCall,
  type NativeFunction,
} from "../values/function.ts";
import { STACK_VALUES_MAX } from "../values/limits.ts";
import {
  spendSteps,
  spendString,
  spendPieces,
  spendMatches,
  checkLength,
  spendWork,
  spendUnderBudget,
} from "../values/meter.ts";
import { nils, typeNameOf, type LuaValue } from "../values/value.ts";
import { format } from "./string-format.ts";
import { CharacterFinder, untilZero } from "../values/character-classes.ts";
import { flatCopy } from "../values/collection.ts";
import { LuaTable } from "../values/table.ts";
import { describe } from "./base.ts";
import { PatternMatcher } from "./pattern.ts";

const SPECIAL = new CharacterFinder(/[$^*+?.([%-]/);
const QUICK_WORD_BYTES = 64;

function find(call: LuaCall, wantsPlace: boolean): LuaValue | readonly LuaValue[] {
  const text = call.string(1);
  const pattern = call.string(2);
  const from = call.optionalInteger(3, 1);
  const start = Math.min(Math.max((from < 0 ? from + text.length + 1 : from) - 1, 0), text.length);
  if (wantsPlace) {
    const isPlain = call.get(4) !== undefined && call.get(4) !== false;
    spendWork(pattern.length >>> 4);
    if (isPlain || !SPECIAL.isIn(untilZero(pattern))) {
      spendSteps(1 + ((text.length - start) >>> 2));
      const at = placeOf(text, pattern, start);
      return at < 0 ? undefined : [at + 1, at + pattern.length];
    }
  }
  const matcher = new PatternMatcher(call, text, pattern);
  const { isAnchored } = matcher;
  for (let at = start; at <= text.length; at++) {
    const end = matcher.matchAt(at, isAnchored ? 1 : 0);
    if (end >= 0) {
      const captures = matcher.captures(at, end, !wantsPlace);
      return wantsPlace ? [at + 1, end, ...captures] : captures;
    }
    spendSteps(1);
    if (isAnchored) break;
  }
  return undefined;
}

/** Like `indexOf`, but charges for comparisons, since a long needle can cost its length at every position. */
function placeOf(text: string, word: string, start: number): number {
  if (word.length <= QUICK_WORD_BYTES) return text.indexOf(word, start);
  const head = word.slice(0, QUICK_WORD_BYTES);
  for (let at = text.indexOf(head, start); at >= 0; at = text.indexOf(head, at + 1)) {
    if (at + word.length > text.length) break;
    spendWork(QUICK_WORD_BYTES + (word.length >>> 8));
    if (text.slice(at, at + word.length) === word) return at;
  }
  return -1;
}

const ITERATOR_BYTES = 192;

function iterate(call: LuaCall): LuaFunction {
  const held = [call.string(1), call.string(2)];
  let next = 0;
  spendUnderBudget(0, ITERATOR_BYTES);
  return nativeClosure(held, (inner) => {
    const text = held[0];
    const matcher = new PatternMatcher(inner, text, held[1]);
    for (let at = next; at <= text.length; at++) {
      const end = matcher.matchAt(at, 0);
      spendSteps(1);
      if (end < 0) continue;
      next = end === at ? end + 1 : end;
      return matcher.captures(at, end, true);
    }
    return NOTHING;
  });
}

function replace(call: LuaCall): readonly LuaValue[] {
  const text = call.string(1);
  const matcher = new PatternMatcher(call, text, call.string(2));
  const replacement = call.get(3);
  const limit = call.optionalInt32(4, text.length + 1);
  const isText = typeof replacement === "string" || typeof replacement === "number";
  if (!isText && !(replacement instanceof LuaFunction || replacement instanceof LuaTable)) {
    call.failArgument(3, "string/function/table expected");
  }
  const { isAnchored } = matcher;
  let result = "";
  let copied = 0;
  let at = 0;
  let count = 0;
  while (count < limit) {
    const end = matcher.matchAt(at, isAnchored ? 1 : 0);
    if (end >= 0) {
      count++;
      const piece = replacementOf(call, matcher, replacement, at, end);
      spendString(piece.length);
      spendPieces(1);
      result += text.slice(copied, at) + piece;
      checkLength(result.length);
      copied = end;
    }
    if (end > at) at = end;
    else if (at < text.length) at++;
    else break;
    spendSteps(1);
    if (isAnchored) break;
  }
  spendString(result.length + text.length - copied);
  return [result + text.slice(copied), count];
}
function replacementOf(
  call: LuaCall,
  matcher: PatternMatcher,
  replacement: LuaValue,
  start: number,
  end: number,
): string {
  let value: LuaValue;
  if (replacement instanceof LuaFunction) {
    value = call.machine.callWith(replacement, matcher.captures(start, end, true))[0];
  } else if (replacement instanceof LuaTable) {
    value = call.machine.index(replacement, matcher.capture(0, start, end));
  } else return expand(matcher, describe(replacement), start, end);
  if (value === undefined || value === false) return matcher.text.slice(start, end);
  if (typeof value !== "string" && typeof value !== "number") {
    call.fail(`invalid replacement value (a ${typeNameOf(value)})`);
  }
  // A collection cannot reach the result while it is built, so its pieces must not keep other strings alive.
  return flatCopy(describe(value));
}

/** `%0` is the match and `%1` a capture. Any other character after `%` stands for itself. */
function expand(matcher: PatternMatcher, template: string, start: number, end: number): string {
  if (!template.includes("%")) return template;
  spendWork(template.length * 2);
  spendPieces(template.length);
  let result = "";
  for (let at = 0; at < template.length; at++) {
    const character = template[at];
    if (character !== "%") {
      result += character;
      continue;
    }
    at++;
    const escaped = at < template.length ? template[at] : "\0";
    if (escaped === "0") result += matcher.text.slice(start, end);
    else if (escaped >= "1" && escaped <= "9") {
      result += describe(matcher.capture(Number(escaped) - 1, start, end));
    } else result += escaped;
  }
  return result;
}

const LETTERS = /[A-Za-z]+/g;
const OTHER_BYTES = /[\u0080-\u00FF]/;

/** In the order of Lua's registration list. */
export const stringFunctions: Readonly<Record<string, NativeFunction>> = {
  byte: bytes,
  char: (call) => {
    let result = "";
    for (let index = 1; index <= call.count; index++) {
      const code = call.int32(index);
      if (code < 0 || code > 255) call.failArgument(index, "invalid value");
      result += String.fromCharCode(code);
    }
    spendString(result.length);
    spendPieces(call.count);
    return result;
  },
  dump: (call) => {
    call.function(1);
    return call.fail("unable to dump given function");
  },
  find: (call) => find(call, true),
  format,
  gfind: iterate,
  gmatch: iterate,
  gsub: replace,
  len: (call) => call.string(1).length,
  lower: (call) => changeCase(call, (text) => text.toLowerCase()),
  match: (call) => find(call, false),
  rep: (call) => {
    const text = call.string(1);
    const count = Math.max(call.int32(2), 0);
    spendString(text.length * count);
    return text.repeat(count);
  },
  reverse: (call) => {
    const text = call.string(1);
    spendString(text.length);
    spendSteps(text.length >>> 1);
    spendPieces(text.length);
    let result = "";
    for (let at = text.length - 1; at >= 0; at--) result += text[at];
    return result;
  },
  sub: (call) => {
    const text = call.string(1);
    const start = Math.max(relative(call.integer(2), text.length), 1);
    const end = Math.min(relative(call.optionalInteger(3, -1), text.length), text.length);
    if (start > end) return "";
    spendString(end - start + 1);
    return text.slice(start - 1, end);
  },
  upper: (call) => changeCase(call, (text) => text.toUpperCase()),
};

/** Resolves a string position; negative ones count from the end. */
function relative(place: number, length: number): number {
  return Math.max(place < 0 ? place + length + 1 : place, 0);
}

/** Only ASCII letters change case. */
function changeCase(call: LuaCall, change: (text: string) => string): string {
  const text = call.string(1);
  spendString(text.length);
  if (!OTHER_BYTES.test(text)) return change(text);
  spendSteps(text.length);
  spendMatches(text, LETTERS);
  return text.replace(LETTERS, change);
}

function bytes(call: LuaCall): readonly LuaValue[] {
  const text = call.string(1);
  const from = relative(call.optionalInteger(2, 1), text.length);
  const end = Math.min(relative(call.optionalInteger(3, from), text.length), text.length);
  const start = Math.max(from, 1);
  const count = end - start + 1;
  if (count <= 0) return NOTHING;
  if (count + call.count > STACK_VALUES_MAX) call.fail("stack overflow (string slice too long)");
  spendSteps(count * 2);
  const codes = nils(count);
  for (let index = 0; index < count; index++) codes[index] = text.charCodeAt(start - 1 + index);
  return codes;
}
