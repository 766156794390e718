/** Builders that declare commands, their key specifications and their arguments. */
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

/** These lists are empty by default. `categories` names only the ones that the group and the flags do not imply. */
type Lists = Pick<CommandFacts, "flags" | "categories" | "keySpecs" | "arguments">;

type Declared<Command> = Command extends unknown
  ? Omit<Command, "kind" | "name" | "group" | keyof Lists> & Partial<Lists>
  : never;

export type Builder<Command> = (
  name: string,
  group: CommandGroup,
  rest: Declared<Command>,
) => Command;

export function builderOf<Command extends CommandSpec>(kind: Command["kind"]): Builder<Command> {
  return (name, group, rest) => {
    const { flags = [], categories = [] }: Partial<Lists> = rest;
    const ofGroup = kind === "container" ? undefined : categoryOfGroup(group, name);
    const all = categoriesOf(flags, ofGroup ? [ofGroup, ...categories] : categories);
    const command = { kind, name, group, flags, keySpecs: [], arguments: [], ...rest };
    return { ...command, categories: all } as unknown as Command;
  };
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

export const KEY: CommandArgument = { name: "key", type: "key", keySpecIndex: 0 };

/** An argument with a value, after the keyword `token` if that is given. */
export function arg(name: string, type: CommandArgument["type"], token?: string): CommandArgument {
  return token === undefined ? { name, type } : { name, type, token };
}

/** A keyword without a value. */
export function word(token: string, name: string = token.toLowerCase()): CommandArgument {
  return { name, type: "pure-token", token };
}

export function oneOf(name: string, ...choices: readonly CommandArgument[]): CommandArgument {
  return { name, type: "oneof", arguments: choices };
}

export function block(name: string, ...parts: readonly CommandArgument[]): CommandArgument {
  return { name, type: "block", arguments: parts };
}

export function optional(argument: CommandArgument): CommandArgument {
  return { ...argument, flags: ["optional", ...(argument.flags ?? [])] };
}

export function multiple(argument: CommandArgument): CommandArgument {
  return { ...argument, flags: ["multiple"] };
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
