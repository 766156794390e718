/** The interface through which the RESP server submits reads and writes to the replica. */
import type { User } from "@ferrite/acl";
import type { ColdPlace, EntryRef } from "@ferrite/storage";
import type { NeededValues } from "../../engine/state-machine/needed-values.ts";
import type { DiskWait } from "../../engine/commands/views/cold-keys.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import type { Reply } from "../../engine/resp/reply.ts";
import type { ReadCommand, ReadRun } from "../../engine/commands/command.ts";
import type { SearchReader } from "../../engine/commands/views/document-search-view.ts";
import type { Unblock } from "../../security/client/client-view.ts";
import type { Consistency } from "../../engine/commands/arguments/consistency-levels.ts";
import type { WriteClient, QueuedRead } from "../../engine/state-machine/write-client.ts";

/** The client on whose behalf a read runs. */
export interface Reader extends SearchReader {
  /** The read does not update the LRU or LFU data of its keys (CLIENT NO-TOUCH). */
  readonly noTouch: boolean;
  readonly database: number;
  /** Absent if the node reads for itself. */
  readonly access?: { readonly user: User | null };
  /** Absent outside a transaction. */
  readonly queuedRead?: QueuedRead | undefined;
}

/** The default reader. */
export const ANY_READER: Reader = { noTouch: false, database: 0 };

/** The client of a blocking read. */
export interface BlockedClient extends WriteClient, Reader {
  /** Rechecks permissions before the read is served. Returns an error reply or null. `request` is a RESP command for one key. */
  readRefusal(command: ReadCommand, request: Buffer): string | null;
  /** The reply of the read has been written. */
  readAnswered(): void;
}

/** A request that is blocked or about to block. */
export interface BlockedRequest {
  /** The client has disconnected and gets no reply. */
  leave(): void;
  readonly unblock: Unblock;
}

/** A blocking write, which the cluster may have served before this node learns of it. */
export interface BlockedWriteRequest extends BlockedRequest {
  /** Cancels the wait. Either the request is still served, or `unanswered` is called. */
  withdraw(unanswered: () => void): void;
}

/** Brings cold values into memory for the requests of clients. */
export interface ColdReads {
  /** An empty list of values, for the current state. */
  needed(): NeededValues;
  /** Its values are unpinned if its request does not resume within a second. */
  newWait(): DiskWait;
  /**
   * Ends a wait, and unpins its values once the writes that are submitted by the end of this synchronous step have been
   * applied. That bounds the memory of the values that writes in flight make resident.
   */
  releaseAfterWrites(wait: DiskWait): void;
  /**
   * Whether this node holds a lease, and no entry that a lease read would wait for can change the key. `mayBeAwaited` says that
   * serving a blocked client could change it.
   */
  isUnchangedSinceApply(key: string, mayBeAwaited: boolean): boolean;
  /** See `findLostParts`. */
  findLost(ref: EntryRef, isWanted: () => boolean): Promise<readonly ColdPlace[] | string>;
}

export interface WritePath {
  /** Null while no value is on disk. */
  coldReads(): ColdReads | null;
  /**
   * Adds a write to the current batch. Returns null, or an error reply, in which case the write is definitely not applied. The caller must
   * have authorized the write for `userId` against the current users, in the same synchronous step. If the users change before the write is
   * applied, apply checks it again and may reply NOPERM.
   */
  submit(
    buffer: Buffer,
    start: number,
    end: number,
    client: WriteClient,
    userId: number,
  ): string | null;
  /** Like `submit`, for a record that the server has built, such as a transaction (engine/state-machine/transaction-record.ts). */
  submitRecord(
    buffer: Buffer,
    start: number,
    end: number,
    client: WriteClient,
    userId: number,
  ): string | null;
  /** Like `submit`, for a logged record that did not run. It was authorized under `aclRevision`. */
  resubmit(
    record: Buffer,
    client: WriteClient,
    from: { readonly userId: number; readonly aclRevision: number },
  ): string | null;
  /**
   * Hints that the last submitted write may be slow, so that followers apply it concurrently with the leader rather than after it.
   * Otherwise writes would wait for it twice, and followers that are not yet busy would elect another leader.
   */
  expectLongWrite(): void;
  /** The bytes that one client may have in flight, which shrink as the queue fills. One write is always allowed until it is full. */
  shareBytes(): number;
  /** Like `submit`, for a blocking write such as BLPOP. The client gets exactly one reply, which is null after `timeoutMs`. */
  submitBlocking(
    request: { readonly buffer: Buffer; readonly start: number; readonly end: number },
    client: WriteClient,
    from: { readonly userId: number; readonly timeoutMs: number; readonly database: number },
  ): BlockedWriteRequest | string;
  /** Like `runRead`, for a blocking read (XREAD BLOCK). Returns null if it has replied at once. */
  runBlocking(
    command: ReadCommand,
    argv: Argv,
    client: BlockedClient,
    timeoutMs: number,
  ): BlockedRequest | null;
  /** Calls `done(null)` when a read started now on this node is linearizable, or with an error text. Only `lease` relies on clocks. */
  confirmRead(done: (errorText: string | null) => void, level?: Consistency): void;
  /** The time of the last applied entry. Expiry up to this time is final. */
  agreedTimeMs(): number;
  /** Like `confirmRead`, but commits a no-op write, so that `agreedTimeMs` also advances to the time of the call. */
  confirmTime(done: (errorText: string | null) => void): void;
  /** Whether a read of this level may run in this synchronous step without a confirmation. `boundMs` applies to bounded reads. */
  mayReadNow(level: Consistency, boundMs: number): boolean;
  /** Whether this node leads but has not applied an entry of its term, so that it may lack writes that its predecessor acknowledged. */
  isNewLeader(): boolean;
  /** Runs a read against the local state. `atMs` defaults to now; a transaction passes the time of its entry. */
  runRead(command: ReadRun, argv: Argv, reply: Reply, reader?: Reader, atMs?: number): void;
  /** The error reply if the node is loading, or is stale with `replica-serve-stale-data no`. Otherwise null. */
  readRefusal(): string | null;
}
