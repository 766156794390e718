/** Finds the keys of a request from its command's key specifications. COMMAND GETKEYS and the ACL check share this code. */
import type { Argv } from "../../resp/argv.ts";
import type { CommandSpec, KeyReference, KeySpec } from "../command.ts";
import { parseSmallInteger } from "../arguments/integer.ts";

/**
 * Returns the keys in the order of the specifications, or null if `numkeys` is invalid. The caller has checked the
 * arity.
 */
export function extractKeys(command: CommandSpec, argv: Argv): readonly KeyReference[] | null {
  const found: KeyReference[] = [];
  for (const spec of command.keySpecs) {
    if (spec.flags.includes("not_key")) continue;
    if (!collectKeys(command, spec, argv, found)) return null;
  }
  if (command.furtherKeysOf !== undefined) found.push(...command.furtherKeysOf(argv));
  return found;
}

/** The position of the key if the command always has exactly one, and otherwise 0. */
export function onlyKeyIndex({ keySpecs, furtherKeysOf }: CommandSpec): number {
  if (keySpecs.length !== 1 || furtherKeysOf !== undefined) return 0;
  const { beginSearch, findKeys, flags } = keySpecs[0];
  const isSingle = findKeys.kind === "range" && findKeys.lastKey === 0;
  return isSingle && beginSearch.kind === "index" && !flags.includes("not_key")
    ? beginSearch.index
    : 0;
}

export function hasKeys(command: CommandSpec): boolean {
  return command.keySpecs.some((spec) => !spec.flags.includes("not_key"));
}

function collectKeys(
  command: CommandSpec,
  spec: KeySpec,
  argv: Argv,
  found: KeyReference[],
): boolean {
  const begin = beginOf(spec, argv);
  if (begin === 0) return true;
  const range = rangeOf(spec, begin, argv);
  if (range === null) return false;
  const isVariable = spec.flags.includes("variable_flags");
  const flags = isVariable ? (command.keyFlagsOf?.(argv) ?? spec.flags) : spec.flags;
  for (let index = range.first; index <= range.last; index += range.step) {
    if (index < argv.count) found.push({ index, flags });
  }
  return true;
}

/** The index of the argument at which the search for keys begins; 0 if the keyword is absent. */
function beginOf({ beginSearch }: KeySpec, argv: Argv): number {
  if (beginSearch.kind === "index") return beginSearch.index;
  if (beginSearch.kind === "unknown") return 0;
  return keywordAt(argv, beginSearch.keyword.toUpperCase(), beginSearch.startFrom);
}

/** The index of the argument after the keyword, or 0. A negative `startFrom` searches backwards from the end. */
function keywordAt(argv: Argv, keyword: string, startFrom: number): number {
  if (startFrom > 0) {
    for (let index = startFrom; index < argv.count - 1; index++) {
      if (argv.isWord(index, keyword)) return index + 1;
    }
    return 0;
  }
  for (let index = argv.count + startFrom; index > 1; index--) {
    if (index < argv.count && argv.isWord(index, keyword)) return index + 1;
  }
  return 0;
}

interface KeyRange {
  readonly first: number;
  readonly last: number;
  readonly step: number;
}

/** Returns null if `numkeys` is missing or invalid. */
function rangeOf({ findKeys }: KeySpec, begin: number, argv: Argv): KeyRange | null {
  if (findKeys.kind === "unknown") return { first: 0, last: -1, step: 1 };
  const step = findKeys.keyStep;
  if (findKeys.kind === "range") {
    return { first: begin, last: lastOf(findKeys, begin, argv.count), step };
  }
  const at = begin + findKeys.keyNumberIndex;
  if (at >= argv.count) return null;
  const count = parseSmallInteger(argv.buffer, argv.starts[at], argv.ends[at]);
  if (!(count >= 0)) return null;
  const first = begin + findKeys.firstKey;
  return { first, last: Math.min(first + (count - 1) * step, argv.count - 1), step };
}

/**
 * A negative `lastKey` counts from the end. With a `limit` of n, only the first 1/n of the remaining arguments are
 * keys.
 */
function lastOf(
  find: { readonly lastKey: number; readonly limit: number },
  begin: number,
  count: number,
): number {
  if (find.lastKey >= 0) return begin + find.lastKey;
  if (find.limit <= 1) return count + find.lastKey;
  return begin + Math.floor((count - begin) / find.limit) + find.lastKey;
}
