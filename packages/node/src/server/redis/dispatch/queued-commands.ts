/**
 * Runs the non-write commands of a transaction, each at its position in the reply to EXEC. A read-only transaction runs entirely here. In
 * any other, these commands run between its writes during apply.
 */
import { lateDenialText } from "../../../engine/commands/denial.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { TransactionReader } from "../../../engine/state-machine/transaction-record.ts";
import { countRun, perform, type ConnectionContext } from "./command-runner.ts";
import { transactionRefusal } from "../../../engine/state-machine/budget/transaction-cost.ts";
import { basicCost } from "../../../engine/commands/costs.ts";
import type { KeyContext } from "../../../engine/commands/command.ts";
import { SilentReply } from "../../../engine/resp/silent-reply.ts";
import type { QueuedRead } from "../../../engine/state-machine/write-client.ts";

/** These can be shared, because no command lets another connection run before it returns. */
const reader = new TransactionReader();
const queuedArgv = new Argv();
const NO_ARGUMENTS = new Argv();
const NO_REPLY = new SilentReply();

/** Runs the read-only transaction `record[start, end)` at one point in time. `spelling` is the letter case of EXEC. */
export function runTransaction(
  context: ConnectionContext,
  record: Buffer,
  start: number,
  end: number,
  spelling: number,
): void {
  const { client } = context;
  const { host } = client;
  const reply = client.nextReply();
  const nowMs = client.readsAtMs ?? host.view.replica.logicalNowMs();
  if (!reader.open(record, start, end)) throw new Error("invariant: a queued transaction is whole");
  let refusal: string | null = null;
  const run = (keys: KeyContext): void => {
    refusal = transactionRefusal(keys, host.table, record, start, end);
  };
  host.writePath.runRead({ cost: basicCost, run }, NO_ARGUMENTS, NO_REPLY, client, nowMs);
  if (refusal === null) {
    reply.array(reader.count);
    while (reader.nextCommand(queuedArgv))
      runQueued(context, host.table, queuedArgv, nowMs, "next");
  } else reply.error(refusal);
  if (client.tracking !== null) host.tracking.ended(client, null);
  if (host.watch.monitors.count > 0) host.watch.showExec(client, spelling);
  client.flushWhenLarge();
}

/** Looks up `argv` in `table` and runs it at the time `nowMs`. */
export function runQueued(
  context: ConnectionContext,
  table: CommandTable,
  argv: Argv,
  nowMs: number,
  position: QueuedRead,
  followsWrite = false,
): void {
  const { client } = context;
  const { host } = client;
  const command = table.lookup(argv);
  if (command === null || command.kind === "write" || command.kind === "transaction") {
    throw new Error("invariant: what is no write and can be queued runs here");
  }
  context.argv = argv;
  context.command = command;
  // The rules may have changed since it was queued.
  const refusal = host.guard.refusal(command, argv, client, lateDenialText, followsWrite);
  if (refusal !== null) {
    host.statistics.of(command).rejectedCalls++;
    context.reply.error(refusal);
    return;
  }
  const isNew = client.repeats.isNew();
  if (isNew) countRun(client, command);
  context.answersNow = true;
  client.queuedRead = position;
  perform(host, context, nowMs, isNew);
  client.queuedRead = undefined;
  context.answersNow = false;
}
