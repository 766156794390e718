/** The progress of apply inside an entry, which can pause between two records. */
import type { Reply } from "../resp/reply.ts";
import type { ApplyListener } from "./apply-listener.ts";
import { ValueAwaited } from "./atomic-requests.ts";
import type { ServicePlace } from "./waiting-service.ts";
import type { WriteClient } from "./write-client.ts";
import { BatchReader } from "./batch.ts";
import { readCommandRecord } from "./command-record.ts";
import { isInternalWrite } from "./internal-writes.ts";
import { announceMembers, mayReadCold } from "./needed-values.ts";
import { isTransaction, TransactionReader } from "./transaction-record.ts";
import type { ReplicatedState } from "./replicated-state.ts";

/** Apply has paused for the disk. The next `apply` repeats the step that was undone. */
export interface AwaitedValue extends Pick<ValueAwaited, "place" | "cause"> {
  /** The record that needs the value, counted from 1. */
  readonly command: number;
  /** False if that record has run, and the value is needed to serve a blocked client after it. */
  readonly isUndone: boolean;
}

export interface BegunEntry {
  /** The client of each command, or null if the clients are on another node. */
  readonly clients: readonly WriteClient[] | null;
  readonly place: ServicePlace;
  /** What its records are. An entry of removals becomes "done" before blocked clients are served. */
  records: "commands" | "removals" | "done";
  /** The number of records that have run. */
  ran: number;
  /** The number of records that have run or been rehearsed (`rehearseLaterWrites`). */
  rehearsed: number;
  awaited: AwaitedValue | null;
  /** The reply of the next record, if that has begun and was undone. It is empty. */
  reply: Reply | null;
  /** The client of the last record, if the reads that it has sent behind that write wait for the disk. */
  readingClient: WriteClient | null;
  /** By user ID, how many requests have exhausted their work (`Budget.overruns`). */
  overruns: Map<number, number> | null;
}

export function beginEntry(
  records: BegunEntry["records"],
  place: ServicePlace,
  clients: BegunEntry["clients"] = null,
): BegunEntry {
  return {
    clients,
    place,
    records,
    ran: 0,
    rehearsed: 0,
    awaited: null,
    reply: null,
    readingClient: null,
    overruns: null,
  };
}

/** Notes that `error` has interrupted the entry. @throws error, or its cause, if the caller cannot wait */
export function pauseEntry(begun: BegunEntry, error: unknown, listener: ApplyListener): void {
  if (!(error instanceof ValueAwaited)) throw error;
  if (listener.awaitsValues !== true) throw error.cause;
  const isUndone = begun.reply !== null || begun.records === "removals";
  const command = Math.max(begun.ran + Number(isUndone), 1);
  begun.awaited = { place: error.place, cause: error.cause, command, isUndone };
  if (begun.reply !== null) begun.clients?.[begun.ran].writePaused?.();
}

const GIVEN_UP =
  "UNKNOWNOUTCOME this node could not read a cold value that the write needs; the other nodes may have applied it";

/** Replies to the clients that are left in an entry that awaits a value. */
export function failRemainingClients({
  clients,
  place,
  ran,
  reply,
  readingClient,
}: BegunEntry): void {
  readingClient?.readsResume?.();
  const left = clients?.slice(ran) ?? [];
  if (reply !== null) {
    const begun = left.shift();
    (begun?.writeResumes?.() ?? reply).error(GIVEN_UP);
    begun?.writeApplied(place.index);
  }
  for (const client of left) client.writeFailed(GIVEN_UP);
}

// When a write waits for the disk, the later writes of its entry are tried and undone one by one, so that the pages that they
// lack are read at the same time. Only a command itself can tell which page it needs.

/** The records that one wait looks ahead. */
export const REHEARSED_RECORDS_MAX = 256;
/** Lists and streams are used in order, so read-ahead covers them. */
const RANDOMLY_ACCESSED: ReadonlySet<string> = new Set(["hash", "set", "sorted-set"]);

const reader = new BatchReader();
const transaction = new TransactionReader();

/** `data` is that of the entry, which has paused before its next record. */
export function rehearseLaterWrites(
  machine: ReplicatedState,
  begun: BegunEntry,
  data: Uint8Array,
): void {
  const { atomic, commands, table, silentContext: context, listener } = machine;
  const { keyspace, argv } = context;
  if (keyspace.cold.pages.count === 0) return;
  reader.open(data);
  for (let count = 0; count <= begun.ran; count++) reader.next();
  atomic.run(context, () => announceRecord(machine), "readAhead");
  keyspace.database = 0;
  if (begun.ran < begun.rehearsed) return;
  begun.rehearsed = begun.ran + 1 + REHEARSED_RECORDS_MAX;
  // The real run reports a defect.
  machine.listener = { ...listener, commandThrew: () => undefined };
  context.nowMs = begun.place.timeMs;
  for (let count = begun.ran + 1; count < begun.rehearsed && reader.next(); count++) {
    const { buffer, recordStart: start, recordEnd: end } = reader;
    if (isInternalWrite(buffer, start, end) || isTransaction(buffer, start, end)) continue;
    if (!readCommandRecord(buffer, context.takeMarks(buffer, start, end), end, argv)) continue;
    const command = table.lookupWrite(argv);
    if (command === null || !RANDOMLY_ACCESSED.has(command.group)) continue;
    keyspace.database = context.database;
    if (!command.flags.includes("fast") || !mayReadCold(keyspace, command, argv)) continue;
    context.budget!.begin();
    atomic.run(context, () => commands.runWrite(command, context, undefined, reader), "readAhead");
  }
  machine.listener = listener;
  keyspace.database = 0;
}

/** Announces the members that the reader's record names, which is the one that has been interrupted. */
function announceRecord({ table, silentContext: context }: ReplicatedState): void {
  const { keyspace, argv } = context;
  const { buffer, recordStart: start, recordEnd: end } = reader;
  const announce = (): void => {
    const command = table.lookup(argv);
    if (command !== null) announceMembers(keyspace, command, argv);
  };
  if (isInternalWrite(buffer, start, end)) return;
  if (transaction.open(buffer, start, end)) {
    keyspace.database = transaction.database;
    while (transaction.nextCommand(argv)) announce();
  } else if (readCommandRecord(buffer, context.takeMarks(buffer, start, end), end, argv)) {
    keyspace.database = context.database;
    announce();
  }
}
