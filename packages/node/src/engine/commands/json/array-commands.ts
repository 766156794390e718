/** The commands for arrays. */
import { printJson, type JsonValue } from "../../json/index.ts";
import { clampIndex } from "../../json/select.ts";
import { isEqual } from "../../json/value.ts";
import type { CommandSpec } from "../command.ts";
import { jsonRead, jsonWrite, type Result } from "./definition.ts";
import { editEach, editResult, readEach, type Kind } from "./matches.ts";
import { missingPath, Refusal, type JsonWrite } from "./request.ts";

const ARRAY: Kind<JsonValue[]> = { name: "array", includes: (value) => Array.isArray(value) };

/** Resolves an element's index, clamped to the array. */
function nearestIndex(index: number, length: number): number {
  return Math.max(Math.min(clampIndex(index, length), length - 1), 0);
}

/** `edit` changes an array in place. It may move every element, which is charged here. */
function editArrays(request: JsonWrite, edit: (elements: JsonValue[]) => Result): Result {
  const path = request.path(2);
  const results = editEach(request, path, ARRAY, (elements, editor) => {
    const { length } = elements;
    request.charge(length / 4);
    const result = edit(elements);
    editor.isChanged ||= elements.length !== length;
    return result;
  });
  return editResult(path, ARRAY, results);
}

/** Inserts the arguments from `first` on before `index`, or at the end. */
function insert(request: JsonWrite, first: number, index: number | null): Result {
  const values = Array.from({ length: request.argv.count - first }, (_, at) =>
    request.json(first + at),
  );
  return editArrays(request, (elements) => {
    const { length } = elements;
    const at = index !== null && index < 0 ? length + index : (index ?? length);
    if (at < 0 || at > length) throw new Refusal("ERR index out of bounds");
    request.charge(values.length, 24 * values.length + 8 * (length - at));
    const tail = elements.splice(at);
    for (const value of values) elements.push(value);
    for (const value of tail) elements.push(value);
    return elements.length;
  });
}

const arrappend = jsonWrite("json.arrappend", {
  summary: "Appends values to the arrays at a path",
  syntax: "key path json_value...",
  run: (request) => insert(request, 3, null),
});

const arrinsert = jsonWrite("json.arrinsert", {
  summary: "Inserts values before an index in the arrays at a path",
  syntax: "key path index:integer json_value...",
  run: (request) => insert(request, 4, request.integer(3)),
});

const arrpop = jsonWrite("json.arrpop", {
  summary: "Removes and returns one element of each array at a path",
  differs: "the FORMAT option is refused",
  flags: [],
  syntax: "key [position: path [index:integer]]",
  run(request) {
    if (request.argv.count > 3) request.refuseUnsupported(2);
    request.expectEnd(4);
    const index = request.integer(3, -1);
    return editArrays(request, (elements) => {
      if (elements.length === 0) return null;
      const [removed] = elements.splice(nearestIndex(index, elements.length), 1);
      return printJson(removed, request.charge);
    });
  },
});

const arrtrim = jsonWrite("json.arrtrim", {
  summary: "Keeps only a range of the elements of the arrays at a path",
  flags: [],
  syntax: "key path start:integer stop:integer",
  run(request) {
    const [start, stop] = [request.integer(3), request.integer(4)];
    return editArrays(request, (elements) => {
      const { length } = elements;
      elements.length = Math.min(nearestIndex(stop, length) + 1, length);
      elements.splice(0, clampIndex(start, length));
      return elements.length;
    });
  },
});

const arrlen = jsonRead("json.arrlen", {
  summary: "Returns the lengths of the arrays at a path",
  syntax: "key [path]",
  run(request) {
    request.expectEnd(3);
    return readEach(request, request.path(2), ARRAY, (elements) => elements.length);
  },
});

const arrindex = jsonRead("json.arrindex", {
  summary: "Returns the first index of a value in the arrays at a path",
  syntax: "key path json_value [range: start:integer [stop:integer]]",
  run(request) {
    request.expectEnd(6);
    const path = request.path(2);
    const wanted = request.json(3);
    const [start, stop] = [request.integer(4), request.integer(5)];
    const result = readEach(request, path, ARRAY, (elements) => {
      const end = stop === 0 ? elements.length : clampIndex(stop, elements.length);
      for (let index = nearestIndex(start, elements.length); index < end; index++) {
        if (isEqual(wanted, elements[index], true, request.charge)) return index;
      }
      return -1;
    });
    if (result === null) throw missingPath(path);
    return result;
  },
});

export const arrayCommands: readonly CommandSpec[] = [
  arrappend,
  arrindex,
  arrinsert,
  arrlen,
  arrpop,
  arrtrim,
];
