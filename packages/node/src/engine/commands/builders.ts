/** Builders that declare commands and their key specifications. */
import type { Reply } from "../resp/reply.ts";
import {
  ACL_CATEGORIES,
  type AclCategory,
  type CommandArgument,
  type CommandFacts,
  type CommandFlag,
  type CommandGroup,
  type CommandSpec,
  type ContainerCommand,
  type KeyFlag,
  type KeySpec,
  type ReadCommand,
  type WriteCommand,
  type PromptCommand,
} from "./command.ts";
import { parseSyntax } from "./syntax.ts";

/** The fields that a declaration may omit. `categories` names only the ones that the group and the flags do not imply. */
type Defaulted = "flags" | "categories" | "keySpecs" | "arguments" | "arity" | "complexity";

/** `syntax` gives the `arguments` in the notation of `syntax.ts`. */
interface WithSyntax {
  readonly syntax?: string;
}

type Declared<Command, Given> = Command extends unknown
  ? Omit<Command, "kind" | "name" | "group" | Defaulted | (Given & string)> &
      WithSyntax &
      Partial<Pick<Command, keyof Command & (Defaulted | Given)>>
  : never;

/** The group of related commands, and the other fields that they have in common. */
export type SharedFacts = Pick<CommandFacts, "group"> &
  WithSyntax &
  Partial<Omit<WriteCommand, "kind" | "name" | "run" | "waits">>;

type Sharing<Field extends "since" | "cost"> = SharedFacts & Pick<WriteCommand, Field>;

/** A command states its `since` and its `cost`, unless the shared facts do. */
export interface Builder<Command> {
  (
    name: string,
    shared: Sharing<"since" | "cost">,
    own: Declared<Command, "since" | "cost">,
  ): Command;
  (name: string, shared: Sharing<"since">, own: Declared<Command, "since">): Command;
  (name: string, shared: Sharing<"cost">, own: Declared<Command, "cost">): Command;
  (name: string, shared: CommandGroup | SharedFacts, own: Declared<Command, never>): Command;
}

export function builderOf<Command extends CommandSpec>(kind: Command["kind"]): Builder<Command> {
  return (name: string, shared: CommandGroup | SharedFacts, own: object) => {
    const { syntax = "", ...facts }: SharedFacts = {
      ...(typeof shared === "string" ? { group: shared } : shared),
      ...own,
    };
    const { group, arguments: parts = parseSyntax(syntax) } = facts;
    const startsWithKey = parts[0]?.name === "key" && !parts[0].flags && parts[0].type === "key";
    const { keySpecs = startsWithKey ? (USUAL_KEY[kind] ?? []) : [] } = facts;
    const { categories = group === "generic" && kind !== "container" ? ["keyspace"] : [] } = facts;
    // Only the commands that a script calls determine whether it reads or writes.
    const access = keySpecs.length > 0 && group !== "scripting" ? ACCESS_FLAG[kind] : undefined;
    const flags = [...new Set([...(access ? [access] : []), ...(facts.flags ?? [])])];
    const ofGroup = kind === "container" ? undefined : categoryOfGroup(group, name);
    return {
      kind,
      name,
      arity: kind === "container" ? -2 : arityOf(name, parts),
      complexity: kind === "container" ? "Depends on the subcommand" : "O(1)",
      docFlags: facts.deprecatedSince === undefined ? undefined : ["deprecated"],
      ...facts,
      flags,
      keySpecs,
      arguments: parts,
      categories: categoriesOf(flags, ofGroup ? [ofGroup, ...categories] : categories),
    } as unknown as Command;
  };
}

const ACCESS_FLAG: Partial<Record<string, CommandFlag>> = { read: "readonly", write: "write" };

/** For a command whose first argument is `key`. A write needs both read and write permission unless it declares less. */
const USUAL_KEY: Partial<Record<string, readonly KeySpec[]>> = {
  read: [keyAt(1, "RO", "access")],
  write: [keyAt(1, "RW", "access", "update")],
};

function arityOf(name: string, parts: readonly CommandArgument[]): number {
  const count = name.split("|").length + requiredWords(parts);
  return parts.some(variesInLength) ? -count : count;
}

function requiredWords(parts: readonly CommandArgument[]): number {
  let count = 0;
  for (const { type, token, flags, arguments: inner = [] } of parts) {
    if (flags?.includes("optional")) continue;
    if (token !== undefined) count++;
    if (type === "block") count += requiredWords(inner);
    else if (type === "oneof") count += Math.min(...inner.map((choice) => requiredWords([choice])));
    else if (type !== "pure-token") count++;
  }
  return count;
}

function variesInLength({ flags = [], arguments: inner = [] }: CommandArgument): boolean {
  return flags.length > 0 || inner.some(variesInLength);
}

/** Collects the commands of modules that export nothing else. */
export function commandsIn(
  ...modules: readonly Record<string, CommandSpec | readonly CommandSpec[]>[]
): CommandSpec[] {
  return modules.flatMap((module) => Object.values(module).flat());
}

export const read: Builder<ReadCommand> = builderOf("read");
export const write: Builder<WriteCommand> = builderOf("write");
/** An edge command that uses neither the connection nor the node. */
export const stateless: Builder<PromptCommand<{ readonly reply: Reply }>> = builderOf("edge");
export const container: Builder<ContainerCommand> = builderOf("container");

const CATEGORY_OF_GROUP: Partial<Record<CommandGroup, AclCategory>> = {
  string: "string",
  bitmap: "bitmap",
  hyperloglog: "hyperloglog",
  hash: "hash",
  list: "list",
  set: "set",
  "sorted-set": "sortedset",
  stream: "stream",
  geo: "geo",
  json: "json",
  search: "search",
  connection: "connection",
  transactions: "transaction",
  scripting: "scripting",
};

const CATEGORY_OF_STRUCTURE: Partial<Record<string, AclCategory>> = {
  bf: "bloom",
  cf: "cuckoo",
  cms: "cms",
  topk: "topk",
  tdigest: "tdigest",
};

/** The probabilistic structures share a group, but each has its own category, which follows from the prefix of the name. */
function categoryOfGroup(group: CommandGroup, name: string): AclCategory | undefined {
  if (group === "probabilistic") return CATEGORY_OF_STRUCTURE[name.split(".")[0]];
  return CATEGORY_OF_GROUP[group];
}

/** Adds the categories that the flags imply, by the rules of Redis. A declared `fast` or `slow` wins over the flag. */
function categoriesOf(
  flags: readonly CommandFlag[],
  declared: readonly AclCategory[],
): AclCategory[] {
  const all = new Set(declared);
  for (const flag of ["write", "pubsub", "blocking"] as const) {
    if (flags.includes(flag)) all.add(flag);
  }
  if (flags.includes("readonly") && !all.has("scripting")) all.add("read");
  if (flags.includes("admin")) all.add("admin").add("dangerous");
  if (!all.has("fast") && !all.has("slow")) all.add(flags.includes("fast") ? "fast" : "slow");
  return ACL_CATEGORIES.filter((category) => all.has(category));
}

export const LIMIT_OPTION = "[LIMIT <limit: offset:integer count:integer>]";

/** A choice of the four ways to give an expiry, and of the keyword `token`. */
export function expirationOption(token: string): string {
  return (
    "[expiration: EX seconds:integer | PX milliseconds:integer | " +
    `EXAT unix-time-seconds:unix-time | PXAT unix-time-milliseconds:unix-time | ${token}]`
  );
}

/** One key, which is argument `index`. */
export function keyAt(index: number, ...flags: readonly KeyFlag[]): KeySpec {
  return keyRange(index, 0, ...flags);
}

/** The keys from argument `index` to `lastKey`, which is relative to `index`, or to the end if it is negative. */
export function keyRange(index: number, lastKey: number, ...flags: readonly KeyFlag[]): KeySpec {
  return {
    flags,
    beginSearch: { kind: "index", index },
    findKeys: { kind: "range", lastKey, keyStep: 1, limit: 0 },
  };
}

/** Argument `index` is the number of the keys that follow it. */
export function countedKeys(index: number, ...flags: readonly KeyFlag[]): KeySpec {
  return {
    flags,
    beginSearch: { kind: "index", index },
    findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 1 },
  };
}

/** One key, which follows `keyword`. The search for the keyword begins at argument `startFrom`. */
export function keyAfter(
  keyword: string,
  startFrom: number,
  ...flags: readonly KeyFlag[]
): KeySpec {
  return { ...keyAt(0, ...flags), beginSearch: { kind: "keyword", keyword, startFrom } };
}
