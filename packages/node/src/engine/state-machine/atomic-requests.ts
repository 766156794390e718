/** Runs a request so that it changes nothing if Ferrite stops it, or if it has to wait for the disk. See "Rollback" in DESIGN.md. */
import type { ColdPlace, Keyspace } from "@ferrite/storage";
import { OverBudget } from "../commands/views/budget-view.ts";
import { AWAITED_VALUES, type DiskWait } from "../commands/views/cold-keys.ts";
import { rollsBack } from "../replay/level-rules.ts";
import type { ShardState } from "../shards/shard-state.ts";
import type { ApplyContext } from "./apply-context.ts";
import { isColdUnreadable, NOT_LOADED, ownMemoryError, ReplicaError } from "./errors.ts";
import type { KeyChanges } from "./key-changes.ts";

/** Follows the error of a request with several commands. */
export const UNDONE = " (all changes of the request were undone)";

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

export const NOT_IN_MEMORY: ValueAwaited = new ValueAwaited(null, NOT_LOADED);

/**
 * What becomes of a request that runs to its end.
 *
 *   commit      It takes effect.
 *   discard     It is undone without a trace in the replicated state, because the other nodes may not run it.
 *   certain     It takes effect, which a discarded run has shown already, so listeners are notified at once.
 *   readAhead   It is discarded however it ends, and adds the values that it lacks to those of the interrupted request.
 */
export type Ending = "commit" | "discard" | "certain" | "readAhead";

export class AtomicRequests {
  /** See `ApplyListener.diskWait`. */
  diskWait: DiskWait | undefined;
  readonly #parts: AtomicRequestsParts;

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

  /**
   * Returns null if the request has run to its end, and the error reply if it was stopped and undone.
   * @throws ValueAwaited if it was undone to wait for the disk, or its error if the node cannot continue
   */
  run(context: ApplyContext, request: () => void, ending: Ending = "commit"): string | null {
    const { keyspace, changes, shards } = this.#parts;
    const { journal } = keyspace;
    const wait = keyspace.cold.segments.liveBytes > 0 ? this.diskWait : undefined;
    journal.begin(ending === "certain");
    journal.preserve(context);
    journal.preserve(changes);
    if (shards.isSharded) journal.preserve(shards);
    if (ending === "readAhead") wait?.resume();
    else if (ending !== "certain") wait?.begin();
    try {
      request();
    } catch (error) {
      const isFatal = error instanceof ReplicaError && error.code !== "OWN_DISK";
      if (ending !== "readAhead" || isFatal) return this.#undo(error, wait);
    }
    if (ending === "discard" || ending === "readAhead") {
      journal.rollBack(true);
      wait?.end();
      return null;
    }
    wait?.end();
    wait?.release();
    journal.commit();
    // The journal keeps commands from freeing old pages and flushed keys, so the request does its share now.
    if (keyspace.hasWaste) keyspace.makeRoom();
    return null;
  }

  /** Like `run`, for a step that only a cold value can interrupt. Without cold data, it needs no journal. */
  runStep(context: ApplyContext, step: () => void, ending: Ending = "commit"): void {
    if (!this.hasColdData) return step();
    const refusal = this.run(context, step, ending);
    if (refusal !== null) throw new Error(`invariant: a step of apply was stopped: ${refusal}`);
  }

  #undo(error: unknown, wait: DiskWait | undefined): string {
    const { journal, cold } = this.#parts.keyspace;
    const cause = isColdUnreadable(error) ? ownMemoryError("a request", error) : error;
    if (cause instanceof ReplicaError && cause.code === "OWN_DISK") {
      const place = cold.segments.lastRead;
      journal.rollBack(true);
      wait?.end();
      throw cause.cause === AWAITED_VALUES ? NOT_IN_MEMORY : new ValueAwaited(place, cause);
    }
    if (!(error instanceof RequestStopped || error instanceof OverBudget)) throw error;
    journal.rollBack(false);
    wait?.end();
    wait?.release();
    return error instanceof OverBudget ? error.replyText : error.message;
  }
}
