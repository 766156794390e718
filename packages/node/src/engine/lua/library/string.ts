import { NOTHING, type LuaCall, type NativeFunction } from "../values/function.ts";
import { STACK_VALUES_MAX } from "../values/limits.ts";
import { spendSteps, spendString, spendPieces, spendMatches } from "../values/meter.ts";
import { nils, type LuaValue } from "../values/value.ts";
import { format } from "./string-format.ts";
import { searchFunctions } from "./string-search.ts";

const LETTERS = /[A-Za-z]+/g;
const OTHER_BYTES = /[\u0080-\u00FF]/;

/** In the order of Lua's registration list. */
export const stringFunctions: Readonly<Record<string, NativeFunction>> = {
  byte: (call) => bytes(call),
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
  find: searchFunctions["find"],
  format: (call) => format(call),
  gfind: searchFunctions["gmatch"],
  gmatch: searchFunctions["gmatch"],
  gsub: searchFunctions["gsub"],
  len: (call) => call.string(1).length,
  lower: (call) => changeCase(call, (text) => text.toLowerCase()),
  match: searchFunctions["match"],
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
