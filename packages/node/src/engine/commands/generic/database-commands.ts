/** The commands on whole databases. */
import { ALL_DATABASES } from "@ferrite/acl";
import { databaseBit, readDatabase, usableDatabase } from "../arguments/database.ts";
import { read, write, type SharedFacts } from "../builders.ts";
import type { ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { basicCost, flushCost } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { flushesLazily, keepsSharedIndexes } from "../../replay/level-rules.ts";

/**
 * Removes the keys of one database, or of all if it is null. The latter takes constant time, because the garbage
 * collector frees the arena.
 */
function flushKeyspace(context: WriteContext, database: number | null): void {
  const { argv, reply, keyspace } = context;
  const isAsync = argv.count === 2 && argv.isWord(1, "ASYNC");
  const isOption = isAsync || (argv.count === 2 && argv.isWord(1, "SYNC"));
  if (argv.count > 1 && !isOption) return reply.error(SYNTAX_ERROR);
  context.allWillChange(database);
  if (database === null) keyspace.clear();
  else if (isAsync && flushesLazily(context.featureLevel ?? 0)) keyspace.clearDatabaseLazily();
  else keyspace.clearDatabase();
  // Shards share the index definitions, and the other shards still have keys.
  const keepsIndexes = keepsSharedIndexes(context.featureLevel ?? 0)
    ? context.slots?.isSharded
    : context.slots?.isSecondary;
  if ((database ?? 0) === 0 && keepsIndexes !== true) context.searchIndexes.clear();
  context.allChanged(database);
  reply.ok();
}

/** DBSIZE: counts expired keys until they are removed, as in Redis. */
export const dbsize: ReadCommand = read("dbsize", "server", {
  summary: "Returns the number of keys of the database",
  since: "1.0.0",
  flags: ["readonly", "fast"],
  categories: ["keyspace"],
  tips: ["request_policy:all_shards", "response_policy:agg_sum"],
  cost: basicCost,
  run: ({ reply, keyspace, slots }) =>
    reply.integer(
      Math.max(keyspace.sizeOf(keyspace.database) - (slots?.record?.hiddenKeys ?? 0), 0),
    ),
});

const FLUSH = {
  group: "server",
  complexity: "O(N) where N is the number of keys",
  since: "1.0.0",
  flags: ["write"],
  categories: ["keyspace", "dangerous"],
  syntax: "[flush-type: ASYNC@4.0.0 | SYNC@6.2.0]",
  history: [
    ["4.0.0", "Added the `ASYNC` option."],
    ["6.2.0", "Added the `SYNC` option."],
  ],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  cost: flushCost,
} satisfies SharedFacts;

export const flushdb: WriteCommand = write("flushdb", FLUSH, {
  summary: "Deletes all keys of the database",
  run: (context) => flushKeyspace(context, context.keyspace.database),
});

export const flushall: WriteCommand = write("flushall", FLUSH, {
  summary: "Deletes all keys",
  databasesOf: () => ALL_DATABASES,
  run: (context) => flushKeyspace(context, null),
});

export const swapdb: WriteCommand = write("swapdb", "server", {
  summary: "Swaps two databases",
  since: "4.0.0",
  flags: ["write", "fast"],
  categories: ["keyspace", "dangerous"],
  databasesOf: (argv) => databaseBit(argv, 1) | databaseBit(argv, 2),
  syntax: "index1:integer index2:integer",
  cost: (estimate) => estimate.work(30_000),
  run(context) {
    const { argv, keyspace, reply } = context;
    if (typeof readDatabase(argv, 1) === "string") return reply.error("ERR invalid first DB index");
    if (typeof readDatabase(argv, 2) === "string")
      return reply.error("ERR invalid second DB index");
    const first = usableDatabase(argv, 1);
    const second = usableDatabase(argv, 2);
    if (typeof first === "string") return reply.error(first);
    if (typeof second === "string") return reply.error(second);
    if (first !== second) {
      context.allWillChange(first, second);
      context.allWillChange(second, first);
      keyspace.exchangeDatabases(first, second);
      context.exchanged(first, second);
    }
    return reply.ok();
  },
});
