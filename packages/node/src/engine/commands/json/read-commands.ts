/** The commands that read values of any type, and those for objects. */
import { ValueType } from "@ferrite/storage";
import { printJson, selectValues, type JsonPath, type JsonValue } from "../../json/index.ts";
import { BYTES_PER_STEP, type Charge } from "../../json/limits.ts";
import { COMPACT, printReply, type Layout } from "../../json/printer.ts";
import { isNumber, typeNameOf, type JsonObject } from "../../json/value.ts";
import { container, keyAt, keyRange, read } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { CommandSpec } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { findKeyToRead } from "../lookup.ts";
import { replyHelp } from "../registry/help.ts";
import { JSON_FACTS, jsonRead, type Result } from "./definition.ts";
import { readEach, readValues, REPLY_STEPS, type Kind } from "./matches.ts";
import { missingPath, Refusal, type JsonRequest } from "./request.ts";
import { storedText } from "./stored-document.ts";

const LAYOUT_OPTIONS = ["indent", "newline", "space"] as const;
const OPEN = Buffer.from("[");
const CLOSE = Buffer.from("]");
const ARRAY_MARK: Result = { simple: "[" };
const OBJECT_MARK: Result = { simple: "{" };

const OBJECT: Kind<JsonObject> = { name: "object", includes: (value) => value instanceof Map };

const get = jsonRead("json.get", {
  summary: "Returns the values at one or more paths as JSON text",
  differs: "the FORMAT option is refused",
  syntax: "key [INDENT indent] [NEWLINE newline] [SPACE space] [path...]",
  run(request) {
    const { layout, paths } = getOptions(request);
    const text = request.text(1);
    if (text === null) return null;
    if (paths.length === 1) {
      const [[, path]] = paths;
      const result = textAt(request, text, path, layout);
      if (result === null) throw missingPath(path);
      return result;
    }
    const root = request.parse(text);
    const isLegacy = paths.every(([, path]) => path.isLegacy);
    const results: JsonObject = new Map();
    for (const [name, path] of paths) {
      const values = selectValues(path, root, request.charge);
      if (isLegacy && values.length === 0) throw missingPath(path);
      results.set(name, isLegacy ? values[0] : values);
    }
    return printReply(results, layout, request.charge);
  },
});

function getOptions(request: JsonRequest): { layout: Layout; paths: [string, JsonPath][] } {
  const { argv } = request;
  let layout = COMPACT;
  const paths: [string, JsonPath][] = [];
  for (let index = 2; index < argv.count; index++) {
    if (index + 1 < argv.count) request.refuseUnsupported(index);
    // Clients send this for RedisJSON 1, which escaped characters beyond ASCII.
    if (argv.isWord(index, "NOESCAPE")) continue;
    const option = LAYOUT_OPTIONS.find((name) => argv.isWord(index, name.toUpperCase()));
    if (option === undefined) {
      const path = request.path(index);
      paths.push([argv.latin1(index), path]);
    } else {
      if (++index === argv.count) throw new Refusal(SYNTAX_ERROR);
      request.charge(REPLY_STEPS, argv.length(index));
      layout = { ...layout, [option]: argv.latin1(index) };
    }
  }
  if (paths.length === 0) paths.push([".", request.path(argv.count)]);
  return { layout, paths };
}

/** Null if a legacy path has no match. The compact root needs no parsing. */
function textAt(request: JsonRequest, text: Buffer, path: JsonPath, layout: Layout): Buffer | null {
  const { charge } = request;
  if (path.segments.length === 0 && layout === COMPACT) {
    charge(REPLY_STEPS + text.length / BYTES_PER_STEP, path.isLegacy ? 128 : 128 + text.length);
    return path.isLegacy ? text : Buffer.concat([OPEN, text, CLOSE]);
  }
  const values = request.select(text, path);
  if (!path.isLegacy) return printReply(values, layout, charge);
  return values.length === 0 ? null : printReply(values[0], layout, charge);
}

const mget = jsonRead("json.mget", {
  summary: "Returns the values at one path in several keys",
  keySpecs: [keyRange(1, -2, "RO", "access")],
  syntax: "key... path",
  run(request) {
    const { argv, keyspace } = request.context;
    const path = request.path(argv.count - 1);
    return Array.from({ length: argv.count - 2 }, (_, at) => {
      const ref = findKeyToRead(request.context, 1 + at);
      if (ref === 0 || keyspace.type(ref) !== ValueType.Json) return null;
      return textAt(request, storedText(keyspace, ref), path, COMPACT);
    });
  },
});

/** Returns the path of a command with the syntax `key [path]`. */
function onlyPath(request: JsonRequest, keyIndex = 1): JsonPath {
  request.expectEnd(keyIndex + 2);
  return request.path(keyIndex + 1);
}

/** Returns null for a missing key. */
function describeEach(
  request: JsonRequest,
  path: JsonPath,
  keyIndex: number,
  describe: (value: JsonValue) => Result,
): Result {
  const values = readValues(request, path, keyIndex);
  if (values === null) return null;
  if (!path.isLegacy) return values.map(describe);
  if (values.length === 0) throw missingPath(path);
  return describe(values[0]);
}

const type = jsonRead("json.type", {
  summary: "Returns the JSON types of the values at a path",
  syntax: "key [path]",
  run(request) {
    const path = onlyPath(request);
    const names = readValues(request, path)?.map(typeNameOf);
    const result = (path.isLegacy ? names?.[0] : names) ?? null;
    return request.context.reply.protocol === 3 ? [result] : result;
  },
});

const resp = jsonRead("json.resp", {
  summary: "Returns the values at a path as RESP types",
  syntax: "key [path]",
  run: (request) =>
    describeEach(request, onlyPath(request), 1, (value) => respOf(value, request.charge)),
});

function respOf(value: JsonValue, charge: Charge): Result {
  charge(2 * REPLY_STEPS, 64);
  if (typeof value === "string") charge(value.length / BYTES_PER_STEP, value.length);
  if (value === null || typeof value === "string" || isNumber(value)) return value;
  if (typeof value === "boolean") return { simple: String(value) };
  if (Array.isArray(value)) return [ARRAY_MARK, ...value.map((element) => respOf(element, charge))];
  const results = [OBJECT_MARK];
  for (const [name, member] of value) results.push(respOf(name, charge), respOf(member, charge));
  return results;
}

const objkeys = jsonRead("json.objkeys", {
  summary: "Returns the member names of the objects at a path",
  syntax: "key [path]",
  run: (request) =>
    readEach(request, onlyPath(request), OBJECT, (members) =>
      Array.from(members.keys(), (name) => respOf(name, request.charge)),
    ),
});

const objlen = jsonRead("json.objlen", {
  summary: "Returns the number of members of the objects at a path",
  syntax: "key [path]",
  run: (request) => readEach(request, onlyPath(request), OBJECT, (members) => members.size),
});

const debugMemory = jsonRead("json.debug|memory", {
  summary: "Returns the size in bytes of the values at a path",
  differs: "the size is that of the compact text, which is how Ferrite stores a document",
  keySpecs: [keyAt(2, "RO", "access")],
  syntax: "key [path]",
  run(request) {
    const path = onlyPath(request, 2);
    const sizes = describeEach(
      request,
      path,
      2,
      (value) => printJson(value, request.charge).length,
    );
    return sizes ?? (path.isLegacy ? 0 : []);
  },
});

const debugHelp = read("json.debug|help", JSON_FACTS, {
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  flags: ["loading", "stale"],
  cost: basicCost,
  run: (context) =>
    replyHelp(context, "JSON.DEBUG", [
      "MEMORY <key> [<path>]",
      "    Return the size in bytes of the values at <path>.",
    ]),
});

const debug = container("json.debug", JSON_FACTS, {
  summary: "A container for JSON introspection commands",
  complexity: "Depends on the subcommand",
  subcommands: [debugHelp, debugMemory],
});

export const readCommands: readonly CommandSpec[] = [get, mget, type, resp, objkeys, objlen, debug];
