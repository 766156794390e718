/**
 * A read that looks for near elements of a large vector set (VSIM): another thread names some, and then it runs again and answers. Its
 * connection takes nothing else meanwhile, so that what was written behind it is not found.
 */
import type { ReadCommand } from "../../../engine/commands/command.ts";
import type {
  ElementIndex,
  FoundElements,
} from "../../../search/vector-set-index/element-index.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { Decoder } from "../../../engine/resp/decoder.ts";
import { LOG_LIMITS } from "../../../engine/resp/limits.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import { lateRefusal, runCommand, type ConnectionContext } from "./command-runner.ts";

interface SearchRequest {
  readonly command: ReadCommand;
  readonly argv: Argv;
  readonly index: ElementIndex;
  /** CLIENT CACHING was said before it. */
  readonly isCachingGiven: boolean;
}

/** Runs it, now or when there are candidates. */
export function runSearch(
  context: ConnectionContext,
  command: ReadCommand,
  argv: Argv,
  index: ElementIndex,
): void {
  const isCachingGiven = context.client.tracking?.isCachingGiven === true;
  const search = index.offer(() => runCommand(context, command, argv));
  if (search === null) return;
  void answerLater(context, { command, argv: copyOf(argv), index, isCachingGiven }, search);
}

async function answerLater(
  { client }: ConnectionContext,
  request: SearchRequest,
  begun: Promise<FoundElements | null>,
): Promise<void> {
  const { command, argv, index } = request;
  const { guard, writePath, statistics, tracking } = client.host;
  const aclRevision = guard.users().revision;
  const { currentReply: reply, errorCount } = client;
  let isGone = false;
  const waiting = client.deferCommand(() => {
    isGone = true;
  });
  const run = (): void => {
    client.beforeAnswer();
    const refusal = lateRefusal(command, argv, client, aclRevision);
    if (refusal !== null) return reply.error(refusal);
    writePath.runRead(command, argv, reply, client, client.readsAtMs);
    if (client.tracking === null) return;
    // The set may have changed since it was remembered, which the client was told then, and not of what it reads now.
    client.tracking.isCachingGiven = request.isCachingGiven;
    tracking.ran(client, command, argv);
    tracking.ended(client, command);
  };
  for (let search: typeof begun | null = begun; search !== null;) {
    const found = await search;
    if (isGone) return;
    search = index.offer(run, found);
  }
  if (client.errorCount !== errorCount) statistics.of(command).failedCalls++;
  client.flushWhenLarge();
  waiting.resume();
}

/** What a client has sent lies in a buffer that is used again. */
function copyOf(argv: Argv): Argv {
  const request = encodeMultibulk(argv);
  const copy = new Argv();
  new Decoder(LOG_LIMITS).decode(request, 0, request.length, copy);
  return copy;
}
