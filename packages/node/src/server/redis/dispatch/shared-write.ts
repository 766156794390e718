/**
 * Runs FUNCTION LOAD, FT.CREATE and the like in a sharded cluster. Shard 0 executes them, and the reply waits until all
 * shards have the result.
 */
import type { WriteCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { sharedLevel, SHARDS_NOT_UPGRADED } from "../../../engine/commands/shared-level.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { countCommand, countFailure } from "./command-runner.ts";

/** Only when nothing else of the connection is unanswered. */
export function runSharedWrite(client: ClientStream, command: WriteCommand, argv: Argv): void {
  const { view, guard, statistics, watch, tracking } = client.host;
  const { name } = command;
  countCommand(client, command);
  statistics.of(command).calls++;
  if (watch.monitors.count > 0) watch.show(command, argv, client);
  if (client.tracking !== null) tracking.ended(client, command);
  const first = name.split("|").length;
  const words = Array.from({ length: argv.count - first }, (_, index) =>
    Buffer.from(argv.bytes(first + index)),
  );
  const shared = { name, arguments: words, redisVersion: 700 } as const;
  const actor = { userId: client.access.user!.id, aclRevision: guard.users().revision };
  const reply = client.nextReply();
  // The earlier feature level check covered only this shard. Shard 0 would log the command even if some members cannot
  // run it.
  if (
    view.shards.slots.isSecondary &&
    (command.needsLevel ?? 0) > sharedLevel(view.shards.slots.record!.map)
  ) {
    reply.error(SHARDS_NOT_UPGRADED);
    countFailure(client, command);
    return;
  }
  let isGone = false;
  const waiting = client.deferCommand(() => {
    isGone = true;
  });
  view.shards.runShared(shared, actor, (outcome) => {
    if (isGone) return;
    client.beforeAnswer();
    if (!outcome.ok) {
      reply.error(outcome.errorText);
      countFailure(client, command);
    } else if (outcome.text === null) reply.ok();
    else reply.bulkText(outcome.text);
    waiting.resume();
  });
}
