import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";

/** BGSAVE [SCHEDULE] */
export const bgsave: EdgeCommand = {
  kind: "edge",
  name: "bgsave",
  summary: "Writes a snapshot in the background",
  complexity: "O(1)",
  since: "1.0.0",
  group: "server",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "no_async_loading"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [
    {
      name: "schedule",
      type: "pure-token",
      token: "SCHEDULE",
      since: "3.2.2",
      flags: ["optional"],
    },
  ],
  history: [["3.2.2", "Added the `SCHEDULE` option."]],
  run: runBgsave,
};

/** With SCHEDULE too: it waits for nothing but another snapshot. */
function runBgsave({ argv, reply, server }: EdgeContext): void {
  const { saves } = server.replica;
  const isScheduled = argv.count === 2 && argv.isWord(1, "SCHEDULE");
  if (argv.count > 1 && !isScheduled) return reply.error(SYNTAX_ERROR);
  if (saves.isSaving) return reply.error("ERR Background save already in progress");
  // How it ends is in INFO persistence and in the log.
  saves.save(() => undefined);
  return reply.simple("Background saving started");
}
