/** Who waits for a write, and where apply finds what it means. */
import type {
  CommandSpec,
  LookupCounters,
  RunnableCommand,
  WriteCommand,
} from "../commands/command.ts";
import type { ScriptOutlet } from "../commands/views/scripts-view.ts";
import type { Argv } from "../resp/argv.ts";
import type { Reply } from "../resp/reply.ts";

/** Who waits for a write. A connection implements it once, for all its writes, which finish in the order they were given. */
export interface WriteClient {
  /** Where the answer of the oldest unfinished write goes. Asked once per write, just before it runs. */
  replyForWrite(): Reply;
  /** The command of `argv`, which is the oldest unfinished write or a part of it, has just run. */
  writeRan?(command: WriteCommand, argv: Argv): void;
  /** The oldest unfinished write has run at log position `index` and its answer is in the reply. */
  writeApplied(index: number): void;
  /** The write has found nothing, and its client stands in line for its keys. Only to writes that may (BLPOP). */
  writeWaits?(waiterId: number): void;
  /** The oldest unfinished write may not run any more: rules have changed since it was taken. Its answer follows. */
  writeDenied?(command: WriteCommand, errorText: string): void;
  /**
   * The oldest unfinished write did not run, because its slot is frozen or belongs to another shard. The client writes the reply.
   * `record` is the write as the log has it, and is valid during the call.
   */
  writeRedirected?(slot: number, record: Buffer): void;
  /** A command of the oldest unfinished write, which is a transaction, runs next and answers into the same reply. */
  writeInTransaction?(command: WriteCommand): void;
  /** The same for one that is no write: it is run here, at the entry's time. */
  runInTransaction?(argv: Argv, timeMs: number, position: QueuedRead): void;
  /** Where a script speaks that is the oldest unfinished write. */
  readonly scriptOutlet?: ScriptOutlet;
  /** Where its writes count the keys that they read (GETEX, a script): on this node alone, as reads do. */
  readonly lookups?: LookupCounters;
  /** The oldest unfinished write did not run (CLUSTERDOWN ...) or may have (UNKNOWNOUTCOME ...). */
  writeFailed(errorText: string): void;
}

/** Finds a command by the bytes of its name (case-insensitive) and, for a container, its sub-command. */
export interface WriteLookup {
  lookupWrite(argv: Argv): WriteCommand | null;
  /** Any command, when the number of its arguments is right. */
  lookup(argv: Argv): RunnableCommand | null;
  /** The same whatever their number. */
  resolve(argv: Argv): CommandSpec | null;
}

/** The reads of a transaction share one budget, which the first of them begins. */
export type QueuedRead = "first" | "next";
