/** Aliases of search indexes. A change needs the permission of FT.CREATE for the alias's old index and for its new one. */
import { write, type SharedFacts } from "../../engine/commands/builders.ts";
import { KeyAccess } from "@ferrite/acl";
import { LEVEL_0_3 } from "../../engine/feature-level.ts";
import { SearchError } from "../../engine/search/argument-reader.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import type { WriteCommand, WriteContext } from "../../engine/commands/command.ts";
import { READ_NS } from "../../engine/commands/costs.ts";
import {
  argumentBytes,
  namedIndex,
  refusing,
  requireAccess,
  requireUpgraded,
  SEARCH_WRITE,
} from "./search-command.ts";

const FACTS = {
  ...SEARCH_WRITE,
  needsLevel: LEVEL_0_3,
  syntax: "alias index",
  cost: (estimate) => {
    const bytes = argumentBytes(estimate.argv);
    estimate.work(30_000 + bytes * 4 * READ_NS);
    estimate.temporary(2 * bytes);
  },
} satisfies SharedFacts;

export const aliasCommands: readonly WriteCommand[] = [
  write("ft.aliasadd", FACTS, {
    summary: "Adds an alias to a search index",
    run: refusing(runAdd),
  }),
  write("ft.aliasdel", FACTS, {
    summary: "Deletes an alias of a search index",
    flags: ["write", "noscript"],
    syntax: "alias",
    run: refusing(runDelete),
  }),
  write("ft.aliasupdate", FACTS, {
    summary: "Adds an alias to a search index, or moves it there",
    run: refusing(runUpdate),
  }),
];

/** FT.ALIASADD alias index */
function runAdd(context: WriteContext): void {
  const { argv, reply, searchIndexes } = context;
  const { name } = targetIndex(context);
  const alias = argv.latin1(1);
  const before = searchIndexes.get(alias);
  if (before !== undefined && before.name !== alias) throw new SearchError("Alias already exists");
  searchIndexes.setAlias(alias, name);
  reply.ok();
}

/** FT.ALIASUPDATE alias index */
function runUpdate(context: WriteContext): void {
  const { argv, reply, searchIndexes } = context;
  const { name } = targetIndex(context);
  const alias = argv.latin1(1);
  const before = searchIndexes.get(alias);
  if (before !== undefined) requireAccess(context, before, KeyAccess.Read);
  searchIndexes.setAlias(alias, name);
  reply.ok();
}

/** FT.ALIASDEL alias */
function runDelete(context: WriteContext): void {
  const { argv, reply, searchIndexes } = context;
  requireUpgraded(context);
  const index = namedIndex(context, "Alias does not exist");
  const alias = argv.latin1(1);
  if (index.name === alias) throw new SearchError("Alias does not belong to provided spec");
  requireAccess(context, index, KeyAccess.Read);
  searchIndexes.deleteAlias(alias);
  reply.ok();
}

/** The index that argument 2 names. */
function targetIndex(context: WriteContext): IndexDefinition {
  const { argv, keyspace, searchIndexes } = context;
  requireUpgraded(context);
  const name = argv.latin1(2);
  const index = keyspace.database === 0 ? searchIndexes.get(name) : undefined;
  if (index?.name !== name)
    throw new SearchError("Unknown index name (or name is an alias itself)");
  requireAccess(context, index, KeyAccess.Read);
  return index;
}
