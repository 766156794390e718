/** Runs a client's reads without any effect, within an attempt of a wait, to find the cold values that they need. */
import type { Reader } from "../../../cluster/replica/write-path.ts";
import { selectedDatabase, withDatabase } from "../../../engine/commands/arguments/database.ts";
import type { ReadCommand, RunnableCommand } from "../../../engine/commands/command.ts";
import type { DiskWait } from "../../../engine/commands/views/cold-keys.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { RespReply } from "../../../engine/resp/encoder.ts";
import { readCommand } from "../../../engine/state-machine/command-record.ts";
import { announceMembers, mayReadCold } from "../../../engine/state-machine/needed-values.ts";
import { TransactionReader } from "../../../engine/state-machine/transaction-record.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { commandThrew } from "./command-runner.ts";
import { Deferred, type DeferredQueue } from "./pipeline-queues.ts";

const queued = new TransactionReader();
const queuedArgv = new Argv();
/** Commands skip values for a `SilentReply`. */
const rehearsalReply = new RespReply();

/**
 * Pins the cold values of the oldest deferred request, which is about to run behind its write. Returns false if it lacks one, because
 * that has moved to disk or the write has changed what it reads.
 */
export function pinDeferred(client: ClientStream, wait: DiskWait, queue: DeferredQueue): boolean {
  const { bytes, headStart, headEnd, headKind: kind } = queue;
  wait.begin();
  if (kind === Deferred.Transaction || kind === Deferred.ConfirmedTransaction) {
    rehearseTransaction(client, wait, bytes.subarray(headStart, headEnd));
  } else if (kind === Deferred.Command || kind === Deferred.ConfirmedRead) {
    readCommand(bytes, headStart, headEnd, queuedArgv);
    const command = client.host.table.lookup(queuedArgv);
    if (command?.kind === "read") rehearseRead(client, wait, command, queuedArgv);
  }
  wait.end();
  if (wait.hasMissed) return false;
  // These values are in memory, so they are pinned at once.
  wait.load(() => undefined);
  // A command that throws disconnects its client, which empties the queue.
  return queue.length > 0;
}

/** `record` is the transaction as the log has it. */
export function rehearseTransaction(client: ClientStream, wait: DiskWait, record: Buffer): void {
  let { database } = client;
  queued.open(record, 0, record.length);
  for (let queuedRead: Reader["queuedRead"] = "first"; queued.nextCommand(queuedArgv);) {
    const command = client.table.lookup(queuedArgv) ?? client.host.table.own.lookup(queuedArgv);
    if (command?.name === "select") database = selectedDatabase(queuedArgv) ?? database;
    if (command?.kind !== "read") continue;
    if (rehearseRead(client, wait, command, queuedArgv, { database, queuedRead }))
      queuedRead = "next";
  }
}

/** Returns whether the read may need the disk, and has therefore run. */
export function rehearseRead(
  client: ClientStream,
  wait: DiskWait,
  command: ReadCommand,
  argv: Argv,
  { database, queuedRead }: Pick<Reader, "database" | "queuedRead"> = { database: client.database },
): boolean {
  const { writePath, lookups, replica } = client.host;
  const { keyspace } = replica;
  const mayRead = withDatabase(keyspace, database, () => mayReadCold(keyspace, command, argv));
  if (!mayRead && !(command.searches === true && command.group === "search")) return false;
  const { hits, misses } = lookups;
  const reader: Reader = {
    noTouch: true,
    database,
    queuedRead,
    searchableKeys: (...question) => client.searchableKeys(...question),
    searchablePrefixes: (...question) => client.searchablePrefixes(...question),
  };
  try {
    writePath.runRead(command, argv, rehearsalReply, reader);
  } catch (error) {
    commandThrew(client, command, error);
  }
  wait.readOnward();
  if (wait.hasMissed) announceMembersIn(client, command, argv, database);
  rehearsalReply.discard();
  lookups.hits = hits;
  lookups.misses = misses;
  return true;
}

export function announceMembersIn(
  { host }: ClientStream,
  command: RunnableCommand,
  argv: Argv,
  database: number,
): void {
  const { keyspace } = host.replica;
  withDatabase(keyspace, database, () => announceMembers(keyspace, command, argv));
}
