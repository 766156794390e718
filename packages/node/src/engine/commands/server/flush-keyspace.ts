/** What FLUSHDB and FLUSHALL do. */
import type { WriteContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";

/** Removes the keys of a database, or (null) of all. ASYNC and SYNC are taken and mean the same: dropping the arena is quick. */
export function flushKeyspace(context: WriteContext, database: number | null): void {
  const { argv, reply, keyspace } = context;
  const isOption = argv.count === 2 && (argv.isWord(1, "ASYNC") || argv.isWord(1, "SYNC"));
  if (argv.count > 1 && !isOption) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  if (database === null) keyspace.clear();
  else keyspace.clearDatabase();
  context.allChanged(database);
  reply.ok();
}
