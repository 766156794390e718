import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import type { CopiesRequest } from "../../../cluster/replica/writes/copy-counts.ts";
import type { ServerView } from "../server-view.ts";
import { NOT_AN_INTEGER, UNBLOCKED } from "../../../engine/commands/error-texts.ts";
import { standbyMembers } from "../../../engine/membership/regions.ts";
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
    "counts the other nodes that have the write, and after them this node's Redis replicas; a quorum already had it when it was " +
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
    const giveUp = waitForAll(server, request, (count) => {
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
 * Redis replicas of this node count only after the members, so that they never stand in for a connected member or for a standby.
 * Returns a function that cancels the wait.
 */
function waitForAll(
  server: ServerView,
  request: CopiesRequest,
  done: (count: number) => void,
): () => void {
  const { source } = server.replica;
  const { wanted, timeoutMs } = request;
  if (source.replicaCount === 0) return waitForMembers(server, request, done);
  const members = server.replica.members();
  const standbys = standbyMembers(members).length;
  const connected = members.filter((member) => member.connected && !member.isSelf).length;
  const ofMembers = Math.min(
    wanted,
    Math.max(connected, standbys > 0 ? members.length - standbys : 0),
  );
  const endsAtMs = timeoutMs === 0 ? Infinity : server.nowMs() + timeoutMs;
  let cancelReplicas: (() => void) | undefined;
  const cancelMembers = waitForMembers(server, { ...request, wanted: ofMembers }, (count) => {
    if (count < ofMembers || count >= wanted) return done(count);
    const leftMs = Math.max(0, endsAtMs - server.nowMs());
    cancelReplicas = source.awaitReplicas(wanted - count, leftMs, (more) => done(count + more));
  });
  return () => {
    cancelMembers();
    cancelReplicas?.();
  };
}

/**
 * In Redis, a counted replica already serves the write. Here it has stored the write and applies it later. A client
 * that waits for all replicas may read from any of them next, so it also waits until they have applied it. Returns a
 * function that cancels the wait.
 */
function waitForMembers(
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
