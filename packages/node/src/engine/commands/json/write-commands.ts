/** The commands that set, merge, delete and clear values of any type. */
import type { Editor } from "../../json/select.ts";
import { numberOf, type JsonPath, type JsonValue } from "../../json/index.ts";
import { keyAt } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import { wrongArityText } from "../registry/refusal.ts";
import type { Estimate } from "../views/budget-view.ts";
import { addEditCost, isRootAt, jsonWrite, OK, type Result } from "./definition.ts";
import { Refusal, type JsonWrite } from "./request.ts";

type Mode = "always" | "NX" | "XX" | "merge";

/** `key path json` begins at argument `index`. Returns whether anything was written. */
function write(request: JsonWrite, index: number, mode: Mode): boolean {
  const path = request.path(index + 1);
  const exists = request.text(index) !== null;
  const value = request.json(index + 2);
  if (exists && (path.segments.length > 0 || mode === "merge")) {
    return writeInto(request, index, path, value, mode);
  }
  if (mode === (exists ? "NX" : "XX")) return false;
  if (path.segments.length > 0) throw new Refusal("ERR new objects must be created at the root");
  request.put(index, value);
  return true;
}

function writeInto(
  request: JsonWrite,
  index: number,
  path: JsonPath,
  value: JsonValue,
  mode: Mode,
): boolean {
  return request.edit(index, path, (editor) => {
    const matches = editor.select(path);
    if (mode === (matches.length > 0 ? "NX" : "XX")) return false;
    if (matches.length === 0) editor.add(path, value);
    else if (mode === "merge") editor.merge(matches, value);
    else for (const match of matches) editor.replace(match, value);
    return editor.isChanged;
  });
}

/** Replacing or deleting the root does not parse the old document. */
function addReplacementCost(estimate: Estimate, index: number): void {
  const { argv } = estimate;
  const keptBytes = isRootAt(argv, index + 1) ? 0 : estimate.valueBytes(index);
  addEditCost(estimate, index, Math.min(index + 3, argv.count), keptBytes);
}

const set = jsonWrite("json.set", {
  summary: "Sets the values at a path, or creates a document",
  differs: "the FORMAT and FPHA options are refused",
  syntax: "key path json_value [condition: NX | XX]",
  cost: (estimate) => addReplacementCost(estimate, 1),
  run(request) {
    const { argv } = request;
    const condition = (["NX", "XX"] as const).find(
      (word) => argv.count > 4 && argv.isWord(4, word),
    );
    request.expectEnd(condition === undefined ? 4 : 5);
    return write(request, 1, condition ?? "always") ? OK : null;
  },
});

const mset: CommandSpec = jsonWrite("json.mset", {
  summary: "Sets values in one or more documents, all or none",
  keySpecs: [
    {
      ...keyAt(1, "RW", "access", "update"),
      findKeys: { kind: "range", lastKey: -1, keyStep: 3, limit: 0 },
    },
  ],
  syntax: "<triplet: key path json_value>...",
  cost: (estimate) => {
    for (let at = 1; at < estimate.argv.count; at += 3) addReplacementCost(estimate, at);
  },
  run(request) {
    const { count } = request.argv;
    if (count % 3 !== 1) throw new Refusal(wrongArityText(mset));
    for (let index = 1; index < count; index += 3) write(request, index, "always");
    return OK;
  },
});

const merge = jsonWrite("json.merge", {
  summary: "Applies a merge patch to the values at a path",
  arity: -4,
  syntax: "key path json_value",
  run(request) {
    request.expectEnd(4);
    return write(request, 1, "merge") ? OK : null;
  },
});

function runDelete(request: JsonWrite): Result {
  request.expectEnd(3);
  const path = request.path(2);
  if (request.text(1) === null) return 0;
  if (path.segments.length === 0) {
    request.delete(1);
    return 1;
  }
  const remove = (editor: Editor) => ({ count: editor.remove(editor.select(path)), editor });
  const { count, editor } = request.edit(1, path, remove, true);
  if (count > 0 && editor.depth === 0 && sizeOf(editor.root) === 0) request.delete(1);
  return count;
}

const REMOVAL = { flags: [], syntax: "key [path]" } as const;

const DELETION = {
  ...REMOVAL,
  event: "json.del",
  cost: (estimate: Estimate) => addReplacementCost(estimate, 1),
  run: runDelete,
};

const del = jsonWrite("json.del", { ...DELETION, summary: "Deletes the values at a path" });
const forget = jsonWrite("json.forget", {
  ...DELETION,
  summary: "Deletes the values at a path, like JSON.DEL",
});

/** 0 for a value that is not an array or object. */
function sizeOf(value: JsonValue): number {
  if (Array.isArray(value)) return value.length;
  return value instanceof Map ? value.size : 0;
}

const clear = jsonWrite("json.clear", {
  summary: "Empties the arrays and objects at a path, and sets the numbers to 0",
  ...REMOVAL,
  run(request) {
    request.expectEnd(3);
    const path = request.path(2);
    const empty = (editor: Editor): number => {
      const filled = editor
        .select(path)
        .filter(({ value }) => (numberOf(value) ?? sizeOf(value)) !== 0);
      const matches = editor.outermost(filled);
      for (const match of matches) {
        const { value } = match;
        editor.replace(match, Array.isArray(value) ? [] : value instanceof Map ? new Map() : 0);
      }
      return matches.length;
    };
    return request.edit(1, path, empty, true);
  },
});

export const writeCommands: readonly CommandSpec[] = [set, mset, merge, del, forget, clear];
