/** Runs a request so that it changes nothing if Ferrite stops it, or if it has to wait for the disk. See "Rollback" in DESIGN.md. */
import type { ColdPlace, Keyspace } from "@ferrite/storage";
import { OverBudget } from "../commands/views/budget-view.ts";
import { AWAITED_VALUES, type DiskWait } from "../commands/views/cold-keys.ts";
import { rollsBack } from "../replay/level-rules.ts";
import type { ShardState } from "../shards/shard-state.ts";
import type { ApplyContext } from "./apply-context.ts";
import { isColdUnreadable, NOT_LOADED, ownMemoryError, ReplicaError } from "./errors.ts";
import type { KeyChanges } from "./key-changes.ts";

const UNDONE = " (all changes of the request were undone)";

/** Ends the whole request that is running. The message is the error reply of the command or script that was stopped. */
export class RequestStopped extends Error {
  override readonly name: string = "RequestStopped";
}

/** The request was undone on this node only, and must run again once its cold values can be read. */
export class ValueAwaited extends Error {
  override readonly name: string = "ValueAwaited";
  /** The value whose read has failed, or null if values were merely not in memory. */
  readonly place: ColdPlace | null;
  override readonly cause: ReplicaError;

  constructor(place: ColdPlace | null, cause: ReplicaError) {
    super(cause.message);
    this.place = place;
    this.cause = cause;
  }
}

export interface AtomicRequestsParts {
  readonly keyspace: Keyspace;
  readonly changes: KeyChanges;
  readonly shards: ShardState;
  readonly members: { readonly level: number };
}

const NOT_IN_MEMORY = new ValueAwaited(null, NOT_LOADED);

export class AtomicRequests {
  /** See `ApplyListener.diskWait`. */
  diskWait: DiskWait | undefined;
  readonly #parts: AtomicRequestsParts;
  #shardRecord: ShardState["record"] = null;
  #randomState = 0;
  #replyMark = 0;
  #attempt: DiskWait | undefined;

  constructor(parts: AtomicRequestsParts) {
    this.#parts = parts;
  }

  /**
   * Whether a write that may read cold values has to be undoable. The journal affects which pages a write frees, so this
   * depends on replicated state alone.
   */
  get hasColdData(): boolean {
    const { keyspace, members } = this.#parts;
    return keyspace.cold.segments.liveBytes > 0 && rollsBack(members.level);
  }

  /** Runs a step that only a cold value can interrupt. @throws ValueAwaited */
  attempt(context: ApplyContext, run: () => void): void {
    if (!this.hasColdData) return run();
    this.begin(context);
    try {
      run();
    } catch (error) {
      this.#awaitIfCold(error, context);
      throw error;
    }
    this.commit();
  }

  /** Like `attempt`, for a step that changes nothing. */
  attemptRead(read: () => number): number {
    if (!this.hasColdData) return read();
    this.diskWait?.begin();
    try {
      return read();
    } catch (error) {
      this.#awaitIfCold(error, null);
      throw error;
    } finally {
      this.diskWait?.end();
    }
  }

  /** Runs and undoes a write, which adds the values that it lacks to those of the attempt that has just been interrupted. */
  rehearse(context: ApplyContext, run: () => void): void {
    this.#open(context, false);
    this.#attempt = this.diskWait;
    this.#attempt?.resume();
    try {
      run();
    } catch (error) {
      if (error instanceof ReplicaError && error.code !== "OWN_DISK") throw error;
    }
    this.rewind(context);
  }

  /** A read that lacks a value ends without a reply instead of throwing, so a transaction calls this after each one. */
  checkRead(): void {
    if (this.#attempt?.hasMissed === true) throw AWAITED_VALUES;
  }

  /** `willCommit` says that a rehearsal has succeeded, so that listeners are notified at once. */
  begin(context: ApplyContext, willCommit = false): void {
    this.#open(context, willCommit);
    if (willCommit || this.#parts.keyspace.cold.segments.liveBytes === 0) return;
    this.#attempt = this.diskWait;
    this.#attempt?.begin();
  }

  #open(context: ApplyContext, willCommit: boolean): void {
    const { keyspace, changes, shards } = this.#parts;
    this.#shardRecord = shards.record;
    this.#randomState = context.entryRandom.state;
    this.#replyMark = context.reply.mark?.() ?? 0;
    keyspace.journal.begin(willCommit);
    changes.begin();
  }

  commit(): void {
    const { keyspace, changes } = this.#parts;
    this.#endAttempt()?.release();
    changes.commit();
    keyspace.journal.commit();
    // The journal keeps commands from freeing old pages and flushed keys, so the request does its share now.
    if (keyspace.hasWaste) keyspace.makeRoom();
  }

  /** Undoes the request so that it can run again. No other node does that, so it must leave no trace in the replicated state. */
  rewind(context: ApplyContext): void {
    this.#rollBack(context, true);
    context.entryRandom.state = this.#randomState;
    context.requestTimes.current = 0;
  }

  /**
   * Undoes the request that has thrown `error`, and returns the error reply.
   * @throws ValueAwaited if this node could not read a cold value, or `error` if the node cannot continue
   */
  stop(context: ApplyContext, error: unknown, note: string = UNDONE): string {
    this.#awaitIfCold(error, context);
    if (!(error instanceof RequestStopped || error instanceof OverBudget)) throw error;
    this.#rollBack(context, false);
    return `${error instanceof OverBudget ? error.replyText : error.message}${note}`;
  }

  /** `context` is null if there is nothing to undo. */
  #awaitIfCold(error: unknown, context: ApplyContext | null): void {
    const cause = isColdUnreadable(error) ? ownMemoryError("a request", error) : error;
    if (!(cause instanceof ReplicaError) || cause.code !== "OWN_DISK") return;
    const place = this.#parts.keyspace.cold.segments.lastRead;
    if (context !== null) this.rewind(context);
    throw cause.cause === AWAITED_VALUES ? NOT_IN_MEMORY : new ValueAwaited(place, cause);
  }

  #endAttempt(): DiskWait | undefined {
    const attempt = this.#attempt;
    this.#attempt = undefined;
    attempt?.end();
    return attempt;
  }

  #rollBack({ reply }: ApplyContext, willRunAgain: boolean): void {
    const { keyspace, changes, shards } = this.#parts;
    keyspace.journal.rollBack(willRunAgain);
    const attempt = this.#endAttempt();
    if (!willRunAgain) attempt?.release();
    changes.rollBack();
    if (shards.record !== this.#shardRecord) shards.restore(this.#shardRecord);
    reply.truncate?.(this.#replyMark);
  }
}
