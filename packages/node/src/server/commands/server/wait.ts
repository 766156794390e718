import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import type { CopiesRequest } from "../../../cluster/replica/writes/copy-counts.ts";
import type { ServerView } from "../server-view.ts";
import { NOT_AN_INTEGER, UNBLOCKED } from "../../../engine/commands/error-texts.ts";
import { parseInt64 } from "../../../engine/commands/arguments/integer.ts";

/** Longer timeouts mean no timeout, because timers hold 31 bits of milliseconds (24 days). */
export const TIMEOUT_MS_MAX = 2_147_483_647;

/**
 * WAIT numreplicas timeout: counts the other nodes that have the connection's last write. A quorum had it when it was
 * acknowledged, so WAIT is only needed for more copies than that.
 */
export const wait: EdgeCommand = edge("wait", "generic", {
  answersLater: false,
  summary: "Blocks until replicas have received the connection's writes",
  differs:
    "counts the other nodes that have the write; a quorum already had it when it was " +
    "acknowledged. After waiting for all replicas, the write is readable on every node, unless " +
    "a node needs more than the remaining timeout, or one second, to apply it. Scripts cannot call it",
  since: "3.0.0",
  flags: ["noscript", "blocking"],
  categories: ["connection"],
  syntax: "numreplicas:integer timeout:integer",
  tips: ["request_policy:all_shards", "response_policy:agg_min"],
  run(context) {
    const request = readRequest(context);
    if (request === null) return;
    const { reply, server } = context;
    if (context.answersNow) return reply.integer(server.replica.countCopies(request.index));
    const state = { answered: false };
    let waiting: { resume(): void } | null = null;
    const giveUp = waitForReplicas(server, request, (count) => {
      state.answered = true;
      reply.integer(count);
      waiting?.resume();
    });
    if (state.answered) return;
    waiting = context.defer(giveUp, (how, done) => {
      giveUp();
      if (how === "error") reply.error(UNBLOCKED);
      else reply.integer(server.replica.countCopies(request.index));
      waiting?.resume();
      done(true);
    });
  },
});

/**
 * In Redis, a counted replica already serves the write. Here it has stored the write and applies it later. A client
 * that waits for all replicas may read from any of them next, so it also waits until they have applied it. Returns a
 * function that cancels the wait.
 */
function waitForReplicas(
  server: ServerView,
  request: CopiesRequest,
  done: (count: number) => void,
): () => void {
  const { index, wanted, timeoutMs } = request;
  const others = server.replica.members().length - 1;
  if (index === 0 || others === 0 || wanted < others)
    return server.replica.waitForCopies(request, done);
  const endsAtMs = timeoutMs === 0 ? Infinity : server.nowMs() + timeoutMs;
  let isGivenUp = false;
  const giveUp = server.replica.waitForCopies(request, (count) => {
    const leftMs = endsAtMs - server.nowMs();
    if (count < wanted || leftMs <= 0) return done(count);
    server.pubsub.whenOthersApplied(index, leftMs, () => {
      if (!isGivenUp) done(count);
    });
  });
  return () => {
    isGivenUp = true;
    giveUp();
  };
}

/** Returns null after an error reply. */
function readRequest({ argv, reply, client }: EdgeContext): CopiesRequest | null {
  const wanted = parseInt64(argv.buffer, argv.starts[1], argv.ends[1]);
  const timeoutMs = parseInt64(argv.buffer, argv.starts[2], argv.ends[2]);
  if (wanted === null) reply.error(NOT_AN_INTEGER);
  else if (timeoutMs === null) reply.error("ERR timeout is not an integer or out of range");
  else if (timeoutMs < 0n) reply.error("ERR timeout is negative");
  else {
    return {
      index: client.lastWriteIndex,
      wanted: Number(wanted),
      timeoutMs: Number(timeoutMs) > TIMEOUT_MS_MAX ? 0 : Number(timeoutMs),
    };
  }
  return null;
}
