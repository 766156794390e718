import { CharacterFinder, untilZero } from "../values/character-classes.ts";
import { flatCopy } from "../values/collection.ts";
import { nativeClosure, NOTHING, type LuaCall, type NativeFunction } from "../values/function.ts";
import {
  checkLength,
  spendSteps,
  spendString,
  spendWork,
  spendUnderBudget,
  spendPieces,
} from "../values/meter.ts";
import { LuaFunction } from "../values/function.ts";
import { LuaTable } from "../values/table.ts";
import { typeNameOf, type LuaValue } from "../values/value.ts";
import { describe } from "./base.ts";
import { PatternMatcher } from "./pattern.ts";

const SPECIAL = new CharacterFinder(/[$^*+?.([%-]/);
const QUICK_WORD_BYTES = 64;

/** The functions of `string` that take a pattern. */
export const searchFunctions: Readonly<Record<string, NativeFunction>> = {
  find: (call) => find(call, true),
  gmatch: (call) => iterate(call),
  gsub: (call) => replace(call),
  match: (call) => find(call, false),
};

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
    value = call.call(replacement, matcher.captures(start, end, true))[0];
  } else if (replacement instanceof LuaTable) {
    value = call.index(replacement, matcher.capture(0, start, end));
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
