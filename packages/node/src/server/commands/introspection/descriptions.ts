/** Commands as COMMAND DOCS and COMMAND INFO describe them. */
import type { CommandSpec, KeySpec, CommandArgument } from "../../../engine/commands/command.ts";
import { setOf, wordSet, mapOf, type ReplyValue } from "../replies.ts";

export function docsOf(commands: readonly CommandSpec[]): ReplyValue {
  return mapOf(commands.map((command) => [command.name, commandDocs(command)]));
}

function commandDocs(command: CommandSpec): ReplyValue {
  const { complexity, docFlags, history } = command;
  return {
    summary: command.summary,
    since: command.since,
    group: command.group,
    complexity: complexity === "" ? undefined : complexity,
    doc_flags: docFlags && wordSet(docFlags),
    deprecated_since: command.deprecatedSince,
    replaced_by: command.replacedBy,
    history: history && setOf(history),
    arguments: command.arguments.length > 0 ? command.arguments.map(argumentDocs) : undefined,
    subcommands: command.kind === "container" ? docsOf(command.subcommands) : undefined,
  };
}

function argumentDocs(argument: CommandArgument): ReplyValue {
  const { name, displayText = name, flags, arguments: inner } = argument;
  return {
    name,
    type: argument.type,
    display_text: inner === undefined ? displayText : undefined,
    key_spec_index: argument.keySpecIndex,
    token: argument.token,
    summary: argument.summary,
    since: argument.since,
    deprecated_since: argument.deprecatedSince,
    flags: flags && wordSet(flags),
    value: argument.value,
    arguments: inner?.map(argumentDocs),
  };
}

export function infoOf(command: CommandSpec): ReplyValue {
  const { first, last, step } = legacyKeys(command);
  return [
    command.name,
    command.arity,
    wordSet(command.flags),
    first,
    last,
    step,
    wordSet(command.categories.map((category) => `@${category}`)),
    setOf(command.tips ?? []),
    setOf(command.keySpecs.map(keySpecFacts)),
    // Redis writes an empty set if there are no subcommands, and otherwise an array.
    command.kind === "container" ? command.subcommands.map(infoOf) : setOf([]),
  ];
}

function keySpecFacts({ notes, flags, beginSearch, findKeys }: KeySpec): ReplyValue {
  return {
    notes,
    flags: wordSet(flags),
    begin_search: { type: beginSearch.kind, spec: beginSearchFacts(beginSearch) },
    find_keys: { type: findKeys.kind, spec: findKeysFacts(findKeys) },
  };
}

function beginSearchFacts(search: KeySpec["beginSearch"]): ReplyValue {
  if (search.kind === "unknown") return {};
  if (search.kind === "index") return { index: search.index };
  return { keyword: search.keyword, startfrom: search.startFrom };
}

function findKeysFacts(keys: KeySpec["findKeys"]): ReplyValue {
  if (keys.kind === "unknown") return {};
  if (keys.kind === "range")
    return { lastkey: keys.lastKey, keystep: keys.keyStep, limit: keys.limit };
  return { keynumidx: keys.keyNumberIndex, firstkey: keys.firstKey, keystep: keys.keyStep };
}

/** First key, last key and step: how COMMAND described keys before there were key specifications. */
interface LegacyKeys {
  /** 0 if the keys cannot be described in this form. */
  readonly first: number;
  /** A negative index counts from the end. */
  readonly last: number;
  readonly step: number;
}

const NONE: LegacyKeys = { first: 0, last: 0, step: 0 };

/** Merges adjacent fixed-position ranges of the key specifications into one. */
function legacyKeys(command: CommandSpec): LegacyKeys {
  const ranges = command.keySpecs.map(toRange).filter((range) => range !== null);
  if (command.keySpecs.length === 1) return ranges[0] ?? NONE;
  let first = 0;
  let last = 0;
  for (const range of ranges) {
    if (range.step !== 1 || (first !== 0 && last !== range.first - 1)) continue;
    if (first === 0) first = range.first;
    last = last === 0 ? range.last : laterOf(last, range.last);
  }
  return first === 0 ? NONE : { first, last, step: 1 };
}

function toRange({ beginSearch, findKeys }: KeySpec): LegacyKeys | null {
  if (beginSearch.kind !== "index" || findKeys.kind !== "range") return null;
  const first = beginSearch.index;
  const last = findKeys.lastKey >= 0 ? first + findKeys.lastKey : findKeys.lastKey;
  return { first, last, step: findKeys.keyStep };
}

/** An index counted from the end is later than any fixed index. */
function laterOf(a: number, b: number): number {
  if (a < 0 || b < 0) return Math.min(a, b);
  return Math.max(a, b);
}
