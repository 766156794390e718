import { BASE_LEVEL, DATABASES_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext, WriteContext } from "../command.ts";
import { usableDatabase, databaseBit } from "../arguments/database.ts";
import { LOADING } from "../error-texts.ts";
import { isLoading } from "../server/loading.ts";

/** SELECT index */
export const select: EdgeCommand = {
  kind: "edge",
  name: "select",
  summary: "Selects a database",
  complexity: "O(1)",
  since: "1.0.0",
  group: "connection",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["loading", "stale", "fast"],
  categories: ["fast", "connection"],
  databasesOf: (argv) => databaseBit(argv, 1),
  keySpecs: [],
  arguments: [{ name: "index", type: "integer" }],
  run: runSelect,
  runInScript: selectInScript,
};

function runSelect({ argv, client, server, reply }: EdgeContext): void {
  const featureLevel = server.replica.membership.featureLevel();
  const database = usableDatabase(argv, 1, featureLevel);
  if (typeof database === "number") {
    client.database = database;
    reply.ok();
  } else if (typeof usableDatabase(argv, 1, DATABASES_LEVEL) === "number") {
    if (isLoading(server)) {
      // The level is not known yet. Some clients do not look at the answer, and would go on in database 0 as soon as they are served.
      reply.error(LOADING);
      client.close(true);
      return;
    }
    reply.error(
      "REFUSED databases other than 0 are unavailable until all members support them: the " +
        `cluster is at feature level ${featureLevel}, they need ${DATABASES_LEVEL}`,
    );
  } else reply.error(database);
}

/** Until the script ends. */
function selectInScript({ argv, keyspace, featureLevel, reply }: WriteContext): void {
  const database = usableDatabase(argv, 1, featureLevel);
  if (typeof database === "string") return reply.error(database);
  keyspace.database = database;
  reply.ok();
}
