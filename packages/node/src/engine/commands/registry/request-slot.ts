/** Computes the hash slot of a request in a sharded cluster. The receiving node and apply both use it. */
import type { Argv } from "../../resp/argv.ts";
import { slotOf } from "../../shards/slots.ts";
import { readDatabase } from "../arguments/database.ts";
import type { CommandSpec } from "../command.ts";
import { extractKeys } from "./key-extraction.ts";

/** The request names no key, so every shard can run it. */
export const NO_SLOT = -1;
/** The request changes state that all shards share, so only the first shard runs it. */
export const SHARED = -2;

export const CROSSSLOT = "CROSSSLOT Keys in request don't hash to the same slot";
const OTHER_DATABASE = "ERR a sharded cluster has only database 0; run SELECT 0";

export const SHARED_COMMANDS: ReadonlySet<string> = new Set([
  "function|load",
  "function|delete",
  "function|flush",
  "function|restore",
  "ft.aliasadd",
  "ft.aliasdel",
  "ft.aliasupdate",
  "ft.alter",
  "ft.create",
  "ft.dropindex",
]);

/** A slot, `NO_SLOT`, `SHARED`, or the error of a request that no shard can run. */
export type RequestSlot = number | string;
type Router = (argv: Argv) => RequestSlot;

const routers = new WeakMap<CommandSpec, Router>();

export function slotOfRequest(command: CommandSpec, argv: Argv, database: number): RequestSlot {
  let router = routers.get(command);
  if (router === undefined) routers.set(command, (router = routerOf(command)));
  const slot = router(argv);
  return database === 0 || slot === NO_SLOT ? slot : OTHER_DATABASE;
}

/** Merges the slot of the `next` command into the `slot` that a transaction or script has so far. */
export function sameSlot(slot: RequestSlot, next: RequestSlot): RequestSlot {
  if (slot === NO_SLOT || typeof next === "string") return next;
  return typeof slot === "string" || next === NO_SLOT || next === slot ? slot : CROSSSLOT;
}

/**
 * Returns the indexes of keys and shard channels. A request that violates its key specifications has none, and fails
 * when it runs.
 */
export function keyIndexes(command: CommandSpec, argv: Argv): readonly number[] {
  const isChannel = command.keySpecs.some(({ flags }) => flags.includes("not_key"));
  const asKeys = isChannel
    ? { ...command, keySpecs: [{ ...command.keySpecs[0], flags: [] }] }
    : command;
  return extractKeys(asKeys, argv)?.map(({ index }) => index) ?? [];
}

function routerOf(command: CommandSpec): Router {
  const restriction = RESTRICTIONS.get(command.name);
  const router = keysRouter(command);
  return restriction === undefined ? router : (argv) => restriction(argv, command) ?? router(argv);
}

function keysRouter(command: CommandSpec): Router {
  const { name, keySpecs } = command;
  if (SHARED_COMMANDS.has(name)) return () => SHARED;
  // Clients unsubscribe from a channel wherever they subscribed to it.
  if (keySpecs.length === 0 || name === "sunsubscribe") return () => NO_SLOT;
  const [{ beginSearch, findKeys }] = keySpecs;
  const hasOneKey = keySpecs.length === 1 && findKeys.kind === "range" && findKeys.lastKey === 0;
  if (hasOneKey && beginSearch.kind === "index") {
    const { index } = beginSearch;
    return (argv) => (index < argv.count ? slotAt(argv, index) : NO_SLOT);
  }
  return (argv) => {
    let slot: RequestSlot = NO_SLOT;
    for (const index of keyIndexes(command, argv)) slot = sameSlot(slot, slotAt(argv, index));
    return slot;
  };
}

function slotAt({ buffer, starts, ends }: Argv, index: number): number {
  return slotOf(buffer, starts[index], ends[index]);
}

type Restriction = (argv: Argv, command: CommandSpec) => string | null;

function isOtherDatabase(argv: Argv, index: number): boolean {
  const database = readDatabase(argv, index);
  return typeof database === "number" && database !== 0;
}

function copyRestriction(argv: Argv): string | null {
  for (let index = 3; index + 1 < argv.count; index++) {
    if (argv.isWord(index, "DB") && isOtherDatabase(argv, index + 1)) {
      return "ERR Copying to another database is not allowed in cluster mode";
    }
  }
  return null;
}

const sortRestriction: Restriction = (argv, command) =>
  typeof command.unnamedKeysOf?.(argv) === "string"
    ? "ERR BY and GET patterns of SORT are denied in Cluster mode."
    : null;

/** Requests that would reach other databases, or keys that they do not name. */
const RESTRICTIONS: ReadonlyMap<string, Restriction> = new Map<string, Restriction>([
  [
    "select",
    (argv) => (isOtherDatabase(argv, 1) ? "ERR SELECT is not allowed in cluster mode" : null),
  ],
  ["move", () => "ERR MOVE is not allowed in cluster mode"],
  ["swapdb", () => "ERR SWAPDB is not allowed in cluster mode"],
  ["copy", copyRestriction],
  ["sort", sortRestriction],
  ["sort_ro", sortRestriction],
  [
    "ft.dropindex",
    (argv) =>
      argv.count === 3 && argv.isWord(2, "DD")
        ? "ERR FT.DROPINDEX DD is not allowed in cluster mode; delete the documents by their keys"
        : null,
  ],
]);
