/**
 * A read that may have to wait for an index (VSIM, FT.SEARCH). It runs again when the index has what it asked for. Its connection takes
 * no other request meanwhile, so that it does not find what the client wrote after it.
 */
import type { ReadCommand } from "../../../engine/commands/command.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { Decoder } from "../../../engine/resp/decoder.ts";
import { LOG_LIMITS } from "../../../engine/resp/limits.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import { commandThrew } from "./command-defect.ts";
import { lateRefusal, runCommand, type ConnectionContext } from "./command-runner.ts";

/** Runs a command that may query the index. Returns null if it has replied, or a promise of the data with which to run it again. */
interface Index {
  offer(run: () => void, found?: unknown): Promise<unknown> | null;
}

interface SearchRequest {
  readonly command: ReadCommand;
  readonly argv: Argv;
  readonly index: Index;
  /** Whether CLIENT CACHING preceded the request. */
  readonly isCachingGiven: boolean;
}

/** Runs the search now, or when the index has candidates. */
export function runSearch(context: ConnectionContext, command: ReadCommand, argv: Argv): void {
  const { documents, elements } = context.client.host;
  const index: Index | null = command.group === "search" ? documents : elements;
  if (index === null) return runCommand(context, command, argv);
  const isCachingGiven = context.client.tracking?.isCachingGiven === true;
  const search = index.offer(() => runCommand(context, command, argv));
  if (search === null) return;
  void answerLater(context, { command, argv: copyOf(argv), index, isCachingGiven }, search);
}

async function answerLater(
  { client }: ConnectionContext,
  request: SearchRequest,
  begun: Promise<unknown>,
): Promise<void> {
  const { command, argv, index } = request;
  const { guard, writePath, statistics, tracking, watch } = client.host;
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
    // Keys may have expired while it waited.
    const nowMs = Math.max(client.readsAtMs ?? 0, client.host.view.replica.logicalNowMs());
    const startedMs = watch.begin(client);
    try {
      writePath.runRead(command, argv, reply, client, nowMs);
    } catch (error) {
      commandThrew(client, command, error);
    }
    if (watch.chargesKeys)
      watch.chargeKeys(command, argv, client, performance.now() - startedMs, 0);
    if (client.tracking === null) return;
    // Track the keys again. A change during the wait has already used up the earlier registration.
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

/** Copies the arguments, because the read buffer is reused. */
function copyOf(argv: Argv): Argv {
  const request = encodeMultibulk(argv);
  const copy = new Argv();
  new Decoder(LOG_LIMITS).decode(request, 0, request.length, copy);
  return copy;
}
