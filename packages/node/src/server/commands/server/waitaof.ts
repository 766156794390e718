import { edge, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { NOT_AN_INTEGER, UNBLOCKED } from "../../../engine/commands/error-texts.ts";
import { parseInt64 } from "../../../engine/commands/arguments/integer.ts";
import { millisecondsArgument } from "../../../engine/commands/timeout.ts";
import { TIMEOUT_MS_MAX } from "./wait.ts";

/** WAITAOF numlocal numreplicas timeout: from Redis 7.2. */
export const waitaof: EdgeCommand = edge("waitaof", "generic", {
  answersLater: false,
  summary: "Blocks until the connection's writes are on disk locally and on replicas",
  differs: "counts nodes that have the write in their log on disk; there is no AOF",
  since: "7.2.0",
  flags: ["noscript", "blocking"],
  categories: ["connection"],
  syntax: "numlocal:integer numreplicas:integer timeout:integer",
  tips: ["request_policy:all_shards", "response_policy:agg_min"],
  run: runWaitaof,
});

function runWaitaof(context: LaterContext): void {
  const request = readRequest(context);
  if (typeof request === "string") return context.reply.error(request);
  const { reply, server, client } = context;
  const { replica } = server;
  const index = client.lastWriteIndex;
  const counts: { here: number | null; elsewhere: number | null } = { here: null, elsewhere: null };
  let waiting: { resume(): void } | null = null;
  const answer = (): void => {
    if (counts.here === null || counts.elsewhere === null) return;
    reply.array(2);
    reply.integer(counts.here);
    reply.integer(counts.elsewhere);
    waiting?.resume();
  };
  const copies = { index, wanted: request.replicas, timeoutMs: request.timeoutMs };
  // Inside EXEC the command does not block.
  const isNow = context.answersNow;
  const giveUpHere = replica.waitForDisk({ ...copies, wanted: isNow ? 0 : request.local }, (n) => {
    counts.here = n;
    answer();
  });
  if (isNow) {
    counts.elsewhere = replica.countCopies(index);
    return answer();
  }
  const giveUpElsewhere = replica.waitForCopies(copies, (count) => {
    counts.elsewhere = count;
    answer();
  });
  if (counts.here !== null && counts.elsewhere !== null) return;
  const giveUp = (): void => {
    giveUpHere();
    giveUpElsewhere();
  };
  waiting = context.defer(giveUp, (how, done) => {
    giveUp();
    if (how === "error") {
      reply.error(UNBLOCKED);
      waiting?.resume();
    } else {
      counts.here ??= 0;
      counts.elsewhere ??= replica.countCopies(index);
      answer();
    }
    done(true);
  });
}

interface DiskRequest {
  readonly local: number;
  readonly replicas: number;
  readonly timeoutMs: number;
}

/** Returns an error text for invalid arguments. */
function readRequest({ argv }: LaterContext): DiskRequest | string {
  const local = parseInt64(argv.buffer, argv.starts[1], argv.ends[1]);
  if (local === null) return NOT_AN_INTEGER;
  if (local < 0n || local > 1n) return "ERR value is out of range, value must between 0 and 1";
  const replicas = parseInt64(argv.buffer, argv.starts[2], argv.ends[2]);
  if (replicas === null) return NOT_AN_INTEGER;
  if (replicas < 0n) return "ERR value is out of range, must be positive";
  const timeout = millisecondsArgument(argv, 3);
  if (typeof timeout === "string") return timeout;
  const timeoutMs = timeout > TIMEOUT_MS_MAX ? 0 : timeout;
  return { local: Number(local), replicas: Number(replicas), timeoutMs };
}
