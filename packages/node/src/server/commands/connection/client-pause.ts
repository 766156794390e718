/** The CLIENT subcommands that pause and release other clients. */
import { parseInt64, parseInteger } from "../../../engine/commands/arguments/integer.ts";
import { edge, type EdgeContext, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { NOT_AN_INTEGER } from "../../../engine/commands/error-texts.ts";
import { subcommandSyntaxText } from "../../../engine/commands/registry/refusal.ts";

export const clientPause: EdgeCommand = edge("client|pause", "connection", {
  summary: "Suspends command processing on all nodes for a given time",
  differs: "`CLIENT UNPAUSE` is served during the pause",
  since: "3.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "timeout:integer [mode: WRITE | ALL]@6.2.0",
  history: [["6.2.0", "Added the `WRITE` mode."]],
  run(context) {
    const { argv, reply, server } = context;
    if (argv.count > 4) return reply.error(subcommandSyntaxText(argv, "CLIENT"));
    const isForWrites = argv.count === 4 && argv.isWord(3, "WRITE");
    if (argv.count === 4 && !isForWrites && !argv.isWord(3, "ALL")) {
      return reply.error("ERR CLIENT PAUSE mode must be WRITE or ALL");
    }
    const milliseconds = parseInt64(argv.buffer, argv.starts[2], argv.ends[2]);
    if (milliseconds === null) return reply.error("ERR timeout is not an integer or out of range");
    if (milliseconds < 0n) return reply.error("ERR timeout is negative");
    const held = isForWrites ? "writes" : "all";
    server.pause.begin(held, Number(milliseconds));
    return server.otherNodes.pause(held, Number(milliseconds), okWhenDone(context));
  },
});

/** Returns a function that replies OK. A transaction cannot wait, so it gets the reply at once. */
function okWhenDone(context: EdgeContext): () => void {
  if (context.answersNow) {
    context.reply.ok();
    return () => undefined;
  }
  const answer = context.answerLater();
  return () => answer((reply) => reply.ok());
}

export const clientUnpause: EdgeCommand = edge("client|unpause", "connection", {
  summary: "Resumes command processing on all nodes",
  complexity: "O(N) where N is the number of paused connections",
  since: "6.2.0",
  flags: ["admin", "noscript", "loading", "stale"],
  run: (context) => {
    context.server.pause.end();
    context.server.otherNodes.unpause(okWhenDone(context));
  },
});

export const clientUnblock: EdgeCommand = edge("client|unblock", "connection", {
  answersLater: false,
  summary: "Unblocks a client that is waiting in a blocking command",
  since: "5.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "client-id:integer [unblock-type: TIMEOUT | ERROR]",
  run: runUnblock,
});

function runUnblock(context: LaterContext): void {
  const { argv, reply, server } = context;
  if (argv.count > 4) return reply.error(subcommandSyntaxText(argv, "CLIENT"));
  const isError = argv.count > 3 && argv.isWord(3, "ERROR");
  if (argv.count > 3 && !isError && !argv.isWord(3, "TIMEOUT"))
    return reply.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  const id = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (id === null) return reply.error(NOT_AN_INTEGER);
  const client = server.clientById(Number(id));
  if (client === undefined) return reply.integer(0);
  const how = isError ? "error" : "timeout";
  if (context.answersNow) {
    reply.integer(client.isBlocked ? 1 : 0);
    return client.unblock(how, () => undefined);
  }
  const state = { isAnswered: false, isGone: false };
  let waiting: { resume(): void } | null = null;
  // Whether the blocked client was served first is known only once the cancellation is committed.
  client.unblock(how, (hasEnded) => {
    state.isAnswered = true;
    if (state.isGone) return;
    reply.integer(hasEnded ? 1 : 0);
    waiting?.resume();
  });
  if (!state.isAnswered) {
    waiting = context.defer(() => {
      state.isGone = true;
    });
  }
}
