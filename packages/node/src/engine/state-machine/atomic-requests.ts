/** Runs a script or transaction so that it changes nothing if Ferrite stops it. See "Rollback" in DESIGN.md. */
import type { ColdPlace, Keyspace } from "@ferrite/storage";
import { OverBudget } from "../commands/views/budget-view.ts";
import type { ShardState } from "../shards/shard-state.ts";
import type { ApplyContext } from "./apply-context.ts";
import { ReplicaError } from "./errors.ts";
import type { KeyChanges } from "./key-changes.ts";

const UNDONE = " (all changes of the request were undone)";

/** Ends the whole request that is running. The message is the error reply of the command or script that was stopped. */
export class RequestStopped extends Error {
  override readonly name: string = "RequestStopped";
}

/** The request was undone on this node only, and must run again once the value at `place` can be read. */
export class ValueAwaited extends Error {
  override readonly name: string = "ValueAwaited";
  readonly place: ColdPlace;
  override readonly cause: ReplicaError;

  constructor(place: ColdPlace, cause: ReplicaError) {
    super(cause.message);
    this.place = place;
    this.cause = cause;
  }
}

export interface AtomicRequestsParts {
  readonly keyspace: Keyspace;
  readonly changes: KeyChanges;
  readonly shards: ShardState;
}

export class AtomicRequests {
  readonly #parts: AtomicRequestsParts;
  #shardRecord: ShardState["record"] = null;
  #randomState = 0;
  #replyMark = 0;

  constructor(parts: AtomicRequestsParts) {
    this.#parts = parts;
  }

  /** `willCommit` says that a rehearsal has succeeded, so that listeners are notified at once. */
  begin(context: ApplyContext, willCommit = false): void {
    const { keyspace, changes, shards } = this.#parts;
    this.#shardRecord = shards.record;
    this.#randomState = context.entryRandom.state;
    this.#replyMark = context.reply.mark?.() ?? 0;
    keyspace.journal.begin(willCommit);
    changes.begin();
  }

  commit(): void {
    const { keyspace, changes } = this.#parts;
    changes.commit();
    keyspace.journal.commit();
    // The journal keeps commands from freeing old pages and flushed keys, so the request does its share now.
    if (keyspace.hasWaste) keyspace.makeRoom();
  }

  /** Undoes the request so that it can run again. No other node does that, so it must leave no trace in the replicated state. */
  rewind(context: ApplyContext): void {
    this.#rollBack(context, true);
    context.entryRandom.state = this.#randomState;
  }

  /**
   * Undoes the request that has thrown `error`, and returns the error reply.
   * @throws ValueAwaited if this node could not read a cold value, or `error` if the node cannot continue
   */
  stop(context: ApplyContext, error: unknown): string {
    if (error instanceof ReplicaError && error.code === "OWN_DISK") {
      const place = this.#parts.keyspace.cold.segments.lastRead!;
      this.rewind(context);
      throw new ValueAwaited(place, error);
    }
    if (!(error instanceof RequestStopped || error instanceof OverBudget)) throw error;
    this.#rollBack(context, false);
    return `${error instanceof OverBudget ? error.replyText : error.message}${UNDONE}`;
  }

  #rollBack({ reply }: ApplyContext, willRunAgain: boolean): void {
    const { keyspace, changes, shards } = this.#parts;
    keyspace.journal.rollBack(willRunAgain);
    changes.rollBack();
    if (shards.record !== this.#shardRecord) shards.restore(this.#shardRecord);
    reply.truncate?.(this.#replyMark);
  }
}
