/** Arrays in attributes. They stay JSON text, because expressions only test membership. */
import { skipSpaces } from "./json-skip.ts";
import { readScalar } from "./json-scalar.ts";
import { areEqual, Operand } from "./operand.ts";

const OPEN = 0x5b;
const CLOSE = 0x5d;
const COMMA = 0x2c;

/** Called for each element of the outermost array; returning true stops the scan. A nested array compares as 0. */
type Visit = (element: Operand) => boolean;

/** The end of the array at `at`; -1 if it is malformed or contains an object. */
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

/** Tracks the depth instead of recursing, so that deep nesting cannot overflow the stack. */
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
