/** The seam between the RESP edge and the replica: bytes in, replies out, in batches. */
import type { Argv } from "../../engine/resp/argv.ts";
import type { Reply } from "../../engine/resp/reply.ts";
import type { ReadCommand, ReadRun } from "../../engine/commands/command.ts";
import type { SearchReader } from "../../engine/commands/views/document-search-view.ts";
import type { Unblock } from "../../engine/commands/views/client-view.ts";
import type { Consistency } from "../../engine/commands/arguments/consistency-levels.ts";
import type { WriteClient, QueuedRead } from "../../engine/state-machine/write-client.ts";

/** For whom a read runs. */
export interface Reader extends SearchReader {
  /** It is no use of its keys (CLIENT NO-TOUCH). */
  readonly noTouch: boolean;
  /** In which these are. */
  readonly database: number;
  /** Absent outside a transaction. */
  readonly queuedRead?: QueuedRead | undefined;
}

/** Who says nothing else. */
export const ANY_READER: Reader = { noTouch: false, database: 0 };

/** Who waits in a request until its keys have something for it. */
export interface BlockedClient extends WriteClient, Reader {
  /** Why it may not be given what its read has waited for, or null. `request`: in RESP, about one key. */
  readRefusal(command: ReadCommand, request: Buffer): string | null;
  /** The answer of its read is in the reply. */
  readAnswered(): void;
}

/** A request that waits for keys, or is on its way there. */
export interface BlockedRequest {
  /** The client has gone: it gets nothing more. */
  leave(): void;
  readonly unblock: Unblock;
}

/** Of a write, which the cluster may have served without this node knowing it yet. */
export interface BlockedWriteRequest extends BlockedRequest {
  /** It waits no more. Either it is answered all the same, or `unanswered` is called. */
  withdraw(unanswered: () => void): void;
}

export interface WritePath {
  /**
   * Takes a write into the current batch. An error text when it can not be taken (definite: not applied), else null.
   * `userId` is the user under whom the caller has checked the write, in this same synchronous step, against the users as
   * they are now: when they change before it is applied, it is checked again there, and may be answered NOPERM (S03).
   */
  submit(
    buffer: Buffer,
    start: number,
    end: number,
    client: WriteClient,
    userId: number,
  ): string | null;
  /** The same for a record that the edge has made of what its client said (engine/state-machine/transaction-record.ts). */
  submitRecord(
    buffer: Buffer,
    start: number,
    end: number,
    client: WriteClient,
    userId: number,
  ): string | null;
  /** The same for a record of the log that did not run. It was allowed under `aclRevision` of the users. */
  resubmit(
    record: Buffer,
    client: WriteClient,
    from: { readonly userId: number; readonly aclRevision: number },
  ): string | null;
  /**
   * The write that was just taken may take long. The other nodes then apply it while the leader does, and not behind it: else writes
   * would wait twice, and those that are not held yet would elect another leader.
   */
  expectLongWrite(): void;
  /** What one client may have on its way now, the less the more all have. One write is taken whatever this says, until the queue is full. */
  shareBytes(): number;
  /**
   * `submit` for a write that waits for keys when there is nothing for it (BLPOP). Its client is answered once, after `timeoutMs` with
   * null.
   */
  submitBlocking(
    request: { readonly buffer: Buffer; readonly start: number; readonly end: number },
    client: WriteClient,
    from: { readonly userId: number; readonly timeoutMs: number; readonly database: number },
  ): BlockedWriteRequest | string;
  /** `runRead` for a read that waits (XREAD BLOCK). Null when it was answered at once. */
  runBlocking(
    command: ReadCommand,
    argv: Argv,
    client: BlockedClient,
    timeoutMs: number,
  ): BlockedRequest | null;
  /** Calls `done(null)` when a read started now on this node is linearizable, or with an error text. Only `lease` relies on clocks. */
  confirmRead(done: (errorText: string | null) => void, level?: Consistency): void;
  /** The time of the last entry that was applied: what has expired by then is gone for good. Null: `confirmTime` can not be had. */
  agreedTimeMs(): number | null;
  /** `confirmRead` by a write that changes nothing, so that `agreedTimeMs` is no older than the call either. */
  confirmTime(done: (errorText: string | null) => void): void;
  /** Is a read of this level right in this same synchronous step, without a confirmation? `boundMs` is for bounded ones. */
  mayReadNow(level: Consistency, boundMs: number): boolean;
  /** Whether this node leads but has not applied an entry of its term, so that it may lack writes that its predecessor acknowledged. */
  isNewLeader(): boolean;
  /** Runs a read against the local state. `atMs`: as at this time, in a transaction; now when it is absent. */
  runRead(command: ReadRun, argv: Argv, reply: Reply, reader?: Reader, atMs?: number): void;
  /** Refuses reads by staleness (replica-serve-stale-data no): an error text or null. */
  readRefusal(): string | null;
}
