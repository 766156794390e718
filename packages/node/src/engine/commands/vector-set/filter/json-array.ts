/** Arrays of an attribute. They stay as they are written: an expression only asks what is in them. */
import { skipSpaces } from "./json-skip.ts";
import { readScalar } from "./json-scalar.ts";
import { areEqual, Operand } from "./operand.ts";

const OPEN = 0x5b;
const CLOSE = 0x5d;
const COMMA = 0x2c;

/** Called with each element of the outermost array; an array in it is an operand without a number, which compares as 0. True: enough. */
type Visit = (element: Operand) => boolean;

/** Where the array at `at` ends; -1: it does not, or an object or something else is in it. */
export function arrayEnd(json: Buffer, at: number, end: number): number {
  return walkArray(json, at, end, () => false);
}

export function hasElement(array: Operand, wanted: Operand): boolean {
  let isFound = false;
  walkArray(array.bytes, array.start, array.end, (element) => {
    isFound = areEqual(wanted, element);
    return isFound;
  });
  return isFound;
}

/** Counts open arrays, and so gets along with any number of them inside each other. */
function walkArray(json: Buffer, start: number, end: number, visit: Visit): number {
  const element = new Operand();
  let depth = 0;
  let at = start;
  for (;;) {
    if (at === end) return -1;
    if (json[at] === OPEN) {
      depth++;
      at = skipSpaces(json, at + 1, end);
      if (at === end || json[at] !== CLOSE) continue;
    } else {
      at = readScalar(json, at, end, element);
      if (at < 0) return -1;
      if (depth === 1 && visit(element)) return at;
      at = skipSpaces(json, at, end);
    }
    while (at < end && json[at] === CLOSE) {
      at++;
      if (--depth === 0) return at;
      if (depth === 1 && visit(element.setArray(json, start, at))) return at;
      at = skipSpaces(json, at, end);
    }
    if (at === end || json[at] !== COMMA) return -1;
    at = skipSpaces(json, at + 1, end);
  }
}
