/** The interfaces through which apply replies to clients and looks up commands. */
import type {
  CommandSpec,
  LookupCounters,
  RunnableCommand,
  WriteCommand,
} from "../commands/command.ts";
import type { DiskWait } from "../commands/views/cold-keys.ts";
import type { ScriptOutlet } from "../commands/views/scripts-view.ts";
import type { Argv } from "../resp/argv.ts";
import type { Reply } from "../resp/reply.ts";

/** A client with writes in flight. One object serves all writes of a connection, which finish in submission order. */
export interface WriteClient {
  /** Returns the reply for the oldest unfinished write. Called once per write, just before it runs. */
  replyForWrite(): Reply;
  /** The write that has begun was undone, and waits for the disk. */
  writePaused?(): void;
  /** It is about to run again. Returns its reply. */
  writeResumes?(): Reply;
  /** The command of `argv`, which is the oldest unfinished write or a part of it, has just run. */
  writeRan?(command: WriteCommand, argv: Argv): void;
  /**
   * The oldest unfinished write has run at log position `index`, and its reply is written. The reads behind it run now. If one lacks a cold
   * value, it interrupts an attempt of `wait`, and nothing is applied until `readsResume`.
   */
  writeApplied(index: number, wait?: DiskWait): void;
  /** The values of those reads are loaded. Without `wait`, apply cannot pause for them again. */
  readsResume?(wait?: DiskWait): void;
  /** A blocking write such as BLPOP has found no data, and its client has joined the wait queues. */
  writeWaits?(waiterId: number): void;
  /** The oldest unfinished write is denied, because the ACL rules have changed since it was accepted. Its error reply follows. */
  writeDenied?(command: WriteCommand, errorText: string): void;
  /**
   * The oldest unfinished write did not run, because its slot is being handed to another shard or belongs to one. The
   * implementation writes the reply. `record` is the write as the log has it, and is valid during the call.
   */
  writeRedirected?(slot: number, record: Buffer): void;
  /** The oldest unfinished write is a transaction, and this command of it runs next, into the same reply. */
  writeInTransaction?(command: WriteCommand): void;
  /**
   * The oldest unfinished write may be a transaction with commands whose effects on this node cannot be undone, such as SELECT or a
   * search. It then runs without them first, to learn whether it commits.
   */
  readonly rehearsesTransaction?: boolean;
  /** Runs a command of that transaction that is not a write, on this node only and at the entry's time. */
  runInTransaction?(argv: Argv, timeMs: number, position: QueuedRead): void;
  /** Receives the log lines and statistics of the oldest unfinished write, if it is a script. */
  readonly scriptOutlet?: ScriptOutlet;
  /** Counts key lookups by writes such as GETEX and scripts. As for reads, only the client's node counts them. */
  readonly lookups?: LookupCounters;
  /** The oldest unfinished write did not run (CLUSTERDOWN ...) or may have (UNKNOWNOUTCOME ...). */
  writeFailed(errorText: string): void;
}

/** Finds a command by the bytes of its name (case-insensitive) and, for a container, its sub-command. */
export interface WriteLookup {
  lookupWrite(argv: Argv): WriteCommand | null;
  /** Finds a command of any kind, if the number of arguments is valid. */
  lookup(argv: Argv): RunnableCommand | null;
  /** Finds a command of any kind, whatever the number of arguments. */
  resolve(argv: Argv): CommandSpec | null;
}

/** The reads of a transaction share one work and memory budget, which is reset for the "first". */
export type QueuedRead = "first" | "next";
