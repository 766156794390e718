/** What FLUSHDB and FLUSHALL do. */
import { BUDGET_LEVEL } from "../../feature-level.ts";
import type { WriteContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";

/** Removes the keys of a database, or (null) of all. Removing all always takes constant time: the garbage collector frees the arena. */
export function flushKeyspace(context: WriteContext, database: number | null): void {
  const { argv, reply, keyspace } = context;
  const isAsync = argv.count === 2 && argv.isWord(1, "ASYNC");
  const isOption = isAsync || (argv.count === 2 && argv.isWord(1, "SYNC"));
  if (argv.count > 1 && !isOption) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  if (database === null) keyspace.clear();
  else if (isAsync && (context.featureLevel ?? 0) >= BUDGET_LEVEL) keyspace.clearDatabaseLazily();
  else keyspace.clearDatabase();
  // The other shards keep the definitions until the first one is flushed.
  if ((database ?? 0) === 0 && context.slots?.isSecondary !== true) context.searchIndexes.clear();
  context.allChanged(database);
  reply.ok();
}
