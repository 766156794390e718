import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";

/** RESET: the connection is as it was when it was made; library name and NO-EVICT stay, as in Redis 7.0. */
export const reset: EdgeCommand = {
  kind: "edge",
  name: "reset",
  summary: "Resets the connection to its initial state",
  complexity: "O(1)",
  since: "6.2.0",
  group: "connection",
  arity: 1,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"],
  categories: ["fast", "connection"],
  keySpecs: [],
  arguments: [],
  run: runReset,
};

function runReset(context: EdgeContext): void {
  const { client, server } = context;
  client.transaction.discard();
  client.protocol = 2;
  client.logOut(server.access.users());
  client.name = "";
  client.database = 0;
  client.isMonitor = false;
  client.noTouch = false;
  server.pubsub.forget(client);
  server.tracking.end(client);
  client.chooseConsistency(null);
  // Behind CLIENT REPLY SKIP it is on already, and this answer stays skipped.
  if (client.replyMode !== "on") client.replyMode = "on";
  // Read after the mode changed: the answer is given even when replies were off.
  context.reply.simple("RESET");
}
