import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, LaterContext } from "../command.ts";
import { answerLater } from "../acl/answer-later.ts";

/** SAVE: answered when a snapshot with everything that was written before is on the disk. */
export const save: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "save",
  summary: "Writes a snapshot and waits for it",
  differs: "does not block other clients, and does not fail if a snapshot is already in progress",
  complexity: "O(N) where N is the number of keys; other commands run concurrently",
  since: "1.0.0",
  group: "server",
  arity: 1,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  run: runSave,
};

function runSave(context: LaterContext): void {
  const answer = answerLater(context);
  context.server.replica.saves.save((errorText) => {
    answer((reply) => (errorText === null ? reply.ok() : reply.error(`ERR ${errorText}`)));
  });
}
