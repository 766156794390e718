import { Glob, GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { Reply } from "../../resp/reply.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { SCRIPT_FLAGS } from "./script-flags.ts";
import type { Library, ScriptFunction } from "../views/scripts-view.ts";

/** FUNCTION LIST [LIBRARYNAME library-name-pattern] [WITHCODE] */
export const functionList: EdgeCommand = {
  kind: "edge",
  name: "function|list",
  summary: "Lists the libraries and their functions",
  complexity: "O(N) where N is the number of functions",
  since: "7.0.0",
  group: "scripting",
  arity: -2,
  flags: ["noscript"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [
    { name: "library-name-pattern", type: "string", token: "LIBRARYNAME", flags: ["optional"] },
    { name: "withcode", type: "pure-token", token: "WITHCODE", flags: ["optional"] },
  ],
  tips: ["nondeterministic_output_order"],
  needsLevel: APPLICATIONS_LEVEL,
  isConfirmed: true,
  run: runList,
};

interface Options {
  /** Argument with the pattern; 0: all are listed. */
  readonly patternAt: number;
  readonly withCode: boolean;
}

function runList({ argv, reply, server }: EdgeContext): void {
  const options = readOptions(argv);
  if (typeof options === "string") return reply.error(options);
  const { patternAt, withCode } = options;
  if (patternAt > 0 && argv.length(patternAt) > GLOB_BYTES_MAX) {
    return reply.error(PATTERN_TOO_LONG);
  }
  const pattern = patternAt === 0 ? null : new Glob(argv.bytes(patternAt), { ignoreCase: true });
  const { all } = server.replica.scripts.libraries;
  const found = pattern === null ? all : all.filter(({ name }) => matches(pattern, name));
  reply.array(found.length);
  for (const library of found) replyLibrary(reply, library, withCode);
}

/** Each option once; an error text when there is anything else. */
function readOptions(argv: Argv): Options | string {
  let patternAt = 0;
  let withCode = false;
  for (let index = 2; index < argv.count; index++) {
    if (!withCode && argv.isWord(index, "WITHCODE")) withCode = true;
    else if (patternAt === 0 && argv.isWord(index, "LIBRARYNAME")) {
      index++;
      if (index === argv.count) return "ERR library name argument was not given";
      patternAt = index;
    } else return `ERR Unknown argument ${quotedArgument(argv, index)}`;
  }
  return { patternAt, withCode };
}

function matches(pattern: Glob, name: string): boolean {
  const bytes = Buffer.from(name, "latin1");
  return pattern.matches(bytes, 0, bytes.length);
}

function replyLibrary(reply: Reply, { name, code, functions }: Library, withCode: boolean): void {
  reply.map(withCode ? 4 : 3);
  reply.bulkText("library_name");
  reply.bulkText(name);
  reply.bulkText("engine");
  reply.bulkText("LUA");
  reply.bulkText("functions");
  reply.array(functions.length);
  for (const each of functions) replyFunction(reply, each);
  if (!withCode) return;
  reply.bulkText("library_code");
  reply.bulk(Buffer.from(code, "latin1"));
}

function replyFunction(reply: Reply, { name, description, flags }: ScriptFunction): void {
  reply.map(3);
  reply.bulkText("name");
  reply.bulkText(name);
  reply.bulkText("description");
  if (description === null) reply.nullBulk();
  else reply.bulk(Buffer.from(description, "latin1"));
  reply.bulkText("flags");
  const named = SCRIPT_FLAGS.filter((_, at) => (flags & (1 << at)) !== 0);
  reply.set(named.length);
  for (const flag of named) reply.simple(flag);
}
