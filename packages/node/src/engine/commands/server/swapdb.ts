import { DATABASES_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { readDatabase, usableDatabase, databaseBit } from "../arguments/database.ts";

/** SWAPDB index1 index2 */
export const swapdb: WriteCommand = {
  kind: "write",
  name: "swapdb",
  summary: "Swaps two databases",
  complexity: "O(1)",
  since: "4.0.0",
  group: "server",
  arity: 3,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast", "dangerous"],
  databasesOf: (argv) => databaseBit(argv, 1) | databaseBit(argv, 2),
  keySpecs: [],
  arguments: [
    { name: "index1", type: "integer" },
    { name: "index2", type: "integer" },
  ],
  needsLevel: DATABASES_LEVEL,
  wasNotForScripts: true,
  cost: (estimate) => estimate.work(30_000),
  run: runSwapdb,
};

function runSwapdb(context: WriteContext): void {
  const { argv, keyspace, featureLevel, reply } = context;
  if (typeof readDatabase(argv, 1) === "string") return reply.error("ERR invalid first DB index");
  if (typeof readDatabase(argv, 2) === "string") return reply.error("ERR invalid second DB index");
  const first = usableDatabase(argv, 1, featureLevel);
  const second = usableDatabase(argv, 2, featureLevel);
  if (typeof first === "string") return reply.error(first);
  if (typeof second === "string") return reply.error(second);
  if (first !== second) {
    keyspace.exchangeDatabases(first, second);
    context.exchanged(first, second);
  }
  return reply.ok();
}
