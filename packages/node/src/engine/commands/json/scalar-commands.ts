/** The commands for numbers, strings and booleans. */
import { numberOf, printJson } from "../../json/index.ts";
import { DOCUMENT_BYTES_MAX } from "../../json/limits.ts";
import { TOO_LARGE } from "../../json/parser.ts";
import {
  floatValue,
  integerValue,
  isInteger,
  isNumber,
  type JsonNumber,
} from "../../json/value.ts";
import type { CommandSpec } from "../command.ts";
import { jsonRead, jsonWrite, type Result } from "./definition.ts";
import { editEach, editResult, readEach, type Kind } from "./matches.ts";
import { missingPath, Refusal, type JsonWrite } from "./request.ts";

const NUMBER: Kind<JsonNumber> = { name: "number", includes: isNumber };
const STRING: Kind<string> = { name: "string", includes: (value) => typeof value === "string" };
const BOOLEAN: Kind<boolean> = { name: "bool", includes: (value) => typeof value === "boolean" };

type Operation = "add" | "multiply";

/** Two integers give an exact integer; anything else gives a floating-point number. */
function compute(operation: Operation, left: JsonNumber, right: JsonNumber): JsonNumber {
  if (isInteger(left) && isInteger(right)) {
    const [a, b] = [BigInt(left), BigInt(right)];
    const result = integerValue(operation === "add" ? a + b : a * b);
    if (!isInteger(result)) throw new Refusal("ERR numeric overflow");
    return result;
  }
  const [a, b] = [numberOf(left)!, numberOf(right)!];
  const result = operation === "add" ? a + b : a * b;
  if (!Number.isFinite(result)) throw new Refusal("ERR result is not a number");
  return floatValue(result);
}

function runArithmetic(request: JsonWrite, operation: Operation): Result {
  const path = request.path(2);
  const operand = request.json(3);
  if (!isNumber(operand)) throw new Refusal("ERR bad input number");
  const results = editEach(request, path, NUMBER, (value, editor, match) => {
    request.charge(6);
    const result = compute(operation, value, operand);
    editor.replace(match, result);
    return result;
  });
  const numbers = results.map((result) => result ?? null);
  // Only the client's node knows the protocol, so neither the charges nor a refusal may depend on it.
  const last = results.findLast((result) => result !== undefined);
  const text = printJson(path.isLegacy ? (last ?? null) : numbers, request.charge);
  if (path.isLegacy && last === undefined) throw missingPath(path, "not a number");
  return request.context.reply.protocol === 3 ? numbers : text;
}

const ARITHMETIC = "key path number:double";

const numincrby = jsonWrite("json.numincrby", {
  summary: "Adds to the numbers at a path",
  syntax: ARITHMETIC,
  run: (request) => runArithmetic(request, "add"),
});

const nummultby = jsonWrite("json.nummultby", {
  summary: "Multiplies the numbers at a path",
  syntax: ARITHMETIC,
  run: (request) => runArithmetic(request, "multiply"),
});

const strappend = jsonWrite("json.strappend", {
  summary: "Appends a JSON string to the strings at a path",
  syntax: "key [path] json_value",
  run(request) {
    request.expectEnd(4);
    const { count } = request.argv;
    const path = request.path(count === 4 ? 2 : count);
    const suffix = request.json(count - 1);
    if (typeof suffix !== "string") throw new Refusal("WRONGTYPE the value must be a JSON string");
    const lengths = editEach(request, path, STRING, (value, editor, match) => {
      const length = value.length + suffix.length;
      if (length > DOCUMENT_BYTES_MAX) throw new Refusal(`ERR ${TOO_LARGE}`);
      request.charge(0, length);
      editor.replace(match, value + suffix);
      return length;
    });
    return editResult(path, STRING, lengths);
  },
});

const strlen = jsonRead("json.strlen", {
  summary: "Returns the lengths in bytes of the strings at a path",
  syntax: "key [path]",
  run(request) {
    request.expectEnd(3);
    return readEach(request, request.path(2), STRING, (value) => value.length);
  },
});

const toggle = jsonWrite("json.toggle", {
  summary: "Negates the booleans at a path",
  syntax: "key path",
  run(request) {
    const path = request.path(2);
    const results = editEach(request, path, BOOLEAN, (value, editor, match) => {
      editor.replace(match, !value);
      return path.isLegacy ? String(!value) : Number(!value);
    });
    return editResult(path, BOOLEAN, results);
  },
});

export const scalarCommands: readonly CommandSpec[] = [
  numincrby,
  nummultby,
  strappend,
  strlen,
  toggle,
];
