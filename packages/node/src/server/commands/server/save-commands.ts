/** The commands that ask for a snapshot or report the last one. */
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { syntaxErrorText } from "../../../engine/commands/registry/refusal.ts";
import type { ServerView } from "../server-view.ts";
import { answerLater, okOrError } from "../replies.ts";

/** SAVE: replies once a snapshot with all earlier writes is on disk. */
export const save: EdgeCommand = edge("save", "server", {
  answersLater: true,
  summary: "Writes a snapshot and waits for it",
  differs: "does not block other clients, and does not fail if a snapshot is already in progress",
  complexity: "O(N) where N is the number of keys; other commands run concurrently",
  since: "1.0.0",
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  run(context) {
    const answer = answerLater(context);
    context.server.replica.saves.save((errorText) => {
      answer(okOrError(errorText === null ? null : `ERR ${errorText}`));
    });
  },
});

export const bgsave: EdgeCommand = edge("bgsave", "server", {
  summary: "Writes a snapshot in the background",
  since: "1.0.0",
  flags: ["admin", "noscript", "no_async_loading"],
  syntax: "[SCHEDULE]@3.2.2",
  history: [["3.2.2", "Added the `SCHEDULE` option."]],
  /** As in Redis, SCHEDULE does not queue behind a running snapshot. */
  run({ argv, reply, server }) {
    const { saves } = server.replica;
    const isScheduled = argv.count === 2 && argv.isWord(1, "SCHEDULE");
    if (argv.count > 1 && !isScheduled) return reply.error(syntaxErrorText(argv, "BGSAVE"));
    if (saves.isSaving) return reply.error("ERR Background save already in progress");
    // The outcome appears in INFO persistence and in the server log.
    saves.save(() => undefined);
    return reply.simple("Background saving started");
  },
});

/** BGREWRITEAOF: a snapshot allows the Raft log before it to be discarded. */
export const bgrewriteaof: EdgeCommand = edge("bgrewriteaof", "server", {
  summary: "Starts compacting the Raft log",
  differs: "writes a snapshot, as `BGSAVE` does, so that the log up to that point can be discarded",
  since: "1.0.0",
  flags: ["admin", "noscript", "no_async_loading"],
  run: ({ reply, server }) => {
    server.replica.saves.save(() => undefined);
    reply.simple("Background append only file rewriting started");
  },
});

export const lastsave: EdgeCommand = edge("lastsave", "server", {
  summary: "Returns the Unix time of the last snapshot",
  differs: "returns the node's start time until it writes a snapshot",
  since: "1.0.0",
  flags: ["loading", "stale", "fast"],
  categories: ["admin", "dangerous"],
  tips: ["nondeterministic_output"],
  skipsAudit: true,
  run({ reply, server }) {
    reply.integer(lastSaveSeconds(server));
  },
});

/** The last time, in Unix seconds, at which all earlier writes were known to be in a snapshot. */
export function lastSaveSeconds(server: ServerView): number {
  const { savedAgoMs } = server.replica.saves.facts();
  const atMs = savedAgoMs === null ? server.startedAtMs : server.nowMs() - savedAgoMs;
  return Math.floor(atMs / 1000);
}
