/**
 * When a write waits for the disk, the later writes of its entry are tried and undone one by one, so that the pages that they
 * lack are read at the same time. Only a command itself can tell which page it needs.
 */
import type { ApplyContext } from "./apply-context.ts";
import type { ApplyListener } from "./apply-listener.ts";
import type { AtomicRequests } from "./atomic-requests.ts";
import { BatchReader } from "./batch.ts";
import type { BegunEntry } from "./begun-entry.ts";
import { readCommandRecord } from "./command-record.ts";
import type { CommandsInApply } from "./commands-in-apply.ts";
import { isInternalWrite } from "./internal-writes.ts";
import { announceMembers } from "./named-members.ts";
import { mayReadCold } from "./needed-values.ts";
import { isTransaction, TransactionReader } from "./transaction-record.ts";
import type { WriteLookup } from "./write-client.ts";

/** The records that one wait looks ahead. */
export const REHEARSED_RECORDS_MAX = 256;
/** Lists and streams are used in order, so read-ahead covers them. */
const RANDOMLY_ACCESSED: ReadonlySet<string> = new Set(["hash", "set", "sorted-set"]);

export interface WriteRehearsalParts {
  readonly atomic: AtomicRequests;
  readonly commands: CommandsInApply;
  readonly lookup: WriteLookup;
  /** A context of its own, with a silent reply. */
  readonly context: ApplyContext;
}

const reader = new BatchReader();
const transaction = new TransactionReader();

/** `data` is that of the entry, which has paused before its next record. */
export function rehearseLaterWrites(
  parts: WriteRehearsalParts,
  begun: BegunEntry,
  data: Uint8Array,
  listener: ApplyListener,
): void {
  const { atomic, commands, lookup, context } = parts;
  const { keyspace, argv } = context;
  if (keyspace.cold.pages.count === 0) return;
  reader.open(data);
  for (let count = 0; count <= begun.ran; count++) reader.next();
  atomic.rehearse(context, () => announceRecord(parts));
  keyspace.database = 0;
  if (begun.ran < begun.rehearsed) return;
  begun.rehearsed = begun.ran + 1 + REHEARSED_RECORDS_MAX;
  // The real run reports a defect.
  const muted = { ...listener, commandThrew: () => undefined };
  context.nowMs = begun.place.timeMs;
  for (let count = begun.ran + 1; count < begun.rehearsed && reader.next(); count++) {
    const { buffer, recordStart: start, recordEnd: end } = reader;
    if (isInternalWrite(buffer, start, end) || isTransaction(buffer, start, end)) continue;
    if (!readCommandRecord(buffer, context.takeMarks(buffer, start, end), end, argv)) continue;
    const command = lookup.lookupWrite(argv);
    if (command === null || !RANDOMLY_ACCESSED.has(command.group)) continue;
    keyspace.database = context.database;
    if (!command.flags.includes("fast") || !mayReadCold(keyspace, command, argv)) continue;
    context.budget!.begin();
    atomic.rehearse(context, () => commands.runWrite(command, context, muted, undefined, reader));
  }
  keyspace.database = 0;
}

/** Announces the members that the reader's record names, which is the one that has been interrupted. */
function announceRecord({ lookup, context }: WriteRehearsalParts): void {
  const { keyspace, argv } = context;
  const { buffer, recordStart: start, recordEnd: end } = reader;
  const announce = (): void => {
    const command = lookup.lookup(argv);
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
