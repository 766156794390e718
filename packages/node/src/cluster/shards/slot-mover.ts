/**
 * Drives slot moves on a shard's leader. The next step depends only on the group's replicated state, so a new leader
 * continues where the previous one stopped.
 */
import type { CallOutcome } from "./shards-view.ts";
import { CANCELLED } from "../../engine/shards/map-changes.ts";
import { isSending, SlotState, type OutgoingMove } from "../../engine/shards/shard-state.ts";
import { moveOf, type SlotMove } from "../../engine/shards/slot-map.ts";
import { countSlots } from "../../engine/shards/slots.ts";
import { mayDecline } from "../../engine/state-machine/shards/moves-in-apply.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import { ShardComponent, refused, type ShardNode } from "./shard-node.ts";
import { BATCH_BYTES_MAX, BATCH_KEYS_MAX, withoutKey } from "./pending-keys.ts";
import { errorOf } from "../replica/context/internal-client.ts";
import {
  isTargetWrite,
  MALFORMED,
  Request,
  type SharedChange,
  type SharedOutcome,
  type StepReply,
} from "./shard-requests.ts";
import { sendStep, SlotCopy } from "./slot-copy.ts";
import { SlotIndex } from "./slot-index.ts";
import type { Task } from "./task.ts";

const HANDOVER_TIMEOUT_MS = 1000;
const RETRY_MS_MIN = 20;
const RETRY_MS_MAX = 2000;
const WARNING_INTERVAL_MS = 60_000;
/** Errors that a retry cannot fix. */
const PERMANENT = /^(?:ERR|OOM) /;

export class SlotMover extends ShardComponent {
  /** Keys that this node has moved to other shards. */
  movedKeys = 0;
  /** How long writes to the slots were paused in each move that this node led: from proposing the pause until the target owned them. */
  readonly pauseDurations: DurationCounts = new DurationCounts();
  /** Why the work keeps failing, or null. */
  problem: string | null = null;
  readonly index = new SlotIndex(this.node);
  readonly #sendReport: (change: SharedChange) => Task<SharedOutcome>;
  #isRunning = false;
  /** The key transfer that this node has just completed, kept for its statistics until the target confirms that it owns the slots. */
  #given: SlotCopy | null = null;
  /**
   * The last outgoing attempt whose outcome this node reported to shard 0, which maintains the slot map. It prevents repeated reports while
   * this shard's copy of the map still lists the move: the copy lags, and is no longer updated once the shard is removed.
   */
  #reportedAttempt = 0;
  /** The last incoming move that `#endAlone` ended and reported. It prevents repeated reports while the slot map still lists the move. */
  #reportedMoveId = 0;
  #warnAtMs = 0;

  constructor(node: ShardNode, reportToFirstShard: (change: SharedChange) => Task<SharedOutcome>) {
    super(node);

    this.#sendReport = reportToFirstShard;
    node.calls.serve(Request.Step, (body, reply) => node.run(this.#receiveStep(body), reply));
  }

  /** Handles a step of a move on any member of the target. */
  *#receiveStep(write: unknown): Task<CallOutcome> {
    const node = this.node;
    if (!isTargetWrite(write)) return refused(MALFORMED);
    const isOutOfMemory = write.kind === "import" && node.ports.memoryRefusal() !== null;
    if (isOutOfMemory) return refused("OOM the target has reached its memory limit");
    const outcome = yield* node.propose(write);
    if (!outcome.ok) return refused(outcome.errorText);
    const reply: StepReply = { count: outcome.count, nowMs: node.replica.logicalNowMs() };
    return { ok: true, body: reply };
  }

  wake(): void {
    if (this.#isRunning || this.#nextStep() === null) return;
    this.#isRunning = true;
    this.node.run(this.#work());
  }

  *#work(): Task {
    const { ports } = this.node;
    let delayMs = RETRY_MS_MIN;
    for (let step = this.#nextStep(); step !== null; step = this.#nextStep()) {
      const reason = yield* step;
      this.problem = delayMs === RETRY_MS_MAX ? reason : null;
      if (reason === null) {
        delayMs = RETRY_MS_MIN;
        continue;
      }
      if (delayMs === RETRY_MS_MAX && ports.monotonicMs() >= this.#warnAtMs) {
        this.#warnAtMs = ports.monotonicMs() + WARNING_INTERVAL_MS;
        ports.logger.warn({ reason }, "a move of slots keeps failing and is retried");
      }
      yield* this.node.sleep(delayMs);
      delayMs = Math.min(2 * delayMs, RETRY_MS_MAX);
    }
    this.problem = null;
    this.#isRunning = false;
  }

  /** Each step returns null, or an error after which the work is retried. */
  #nextStep(): Task<string | null> | null {
    const { linkedRecord: record, isLeader, isServing } = this.node;
    if (record === null || record.repair !== undefined || !isLeader || !isServing) return null;
    const { id, map, outgoing, cleanupIndex } = record;
    // Only the node that began an attempt knows which keys have changed since.
    if (isSending(outgoing)) return this.#abort(outgoing);
    const move = moveOf(map, id);
    const isDecided =
      outgoing !== null && outgoing.moveId === move?.id && outgoing.phase !== "aborted";
    if (this.node.awaitsRaise) return null;
    if (isDecided && outgoing.attempt !== this.#reportedAttempt) return this.#conclude(outgoing);
    if (cleanupIndex !== 0) return this.#cleanUp(cleanupIndex);
    if (move === undefined || move.id === this.#reportedMoveId) return null;
    if (move.to !== id) return isDecided ? null : this.#attempt(move);
    if (move.from === id) return this.#endAlone("adopt", move.id);
    return map.isCancelling && mayDecline(record, move.id)
      ? this.#endAlone("decline", move.id)
      : null;
  }

  /**
   * Ends a move on its target without contacting a source shard. "adopt" takes ownership, without any keys, of slots whose data was lost
   * and that no shard owns. "decline" rejects a cancelled move, whose source may be down.
   */
  *#endAlone(kind: "adopt" | "decline", moveId: number): Task<string | null> {
    const failure = kind === "adopt" ? null : CANCELLED;
    const error =
      errorOf(yield* this.node.propose({ kind, moveId })) ??
      errorOf(yield* this.#sendReport({ kind: "ended", moveId, failure }));
    if (error === null) this.#reportedMoveId = moveId;
    return error;
  }

  *#abort({ attempt }: OutgoingMove): Task<string | null> {
    return errorOf(yield* this.node.propose({ kind: "abort", attempt }));
  }

  *#attempt(move: SlotMove): Task<string | null> {
    const node = this.node;
    const copy = new SlotCopy(node, this.index, move);
    const error = node.record!.map.isCancelling ? `ERR ${CANCELLED}` : yield* copy.run();
    this.#given = error === null ? copy : null;
    if (error === null) return null;
    if (PERMANENT.test(error)) {
      const failure = error.replace(PERMANENT, "");
      node.ports.logger.warn(
        { move: move.id, to: move.to, reason: withoutKey(failure) },
        "a move of slots has stopped; this shard keeps them",
      );
      return errorOf(yield* node.propose({ kind: "fail", moveId: move.id, failure }));
    }
    const { outgoing } = node.record!;
    // Writes to the slots may be paused, so abort now rather than after the retry delay.
    if (node.isLeader && isSending(outgoing)) yield* this.#abort(outgoing);
    return error;
  }

  /**
   * Finishes a move whose outcome is committed in this shard's log. If the slots were given away, tells the target to take ownership. Then
   * reports the success or failure to shard 0, which maintains the slot map.
   */
  *#conclude(outgoing: OutgoingMove): Task<string | null> {
    const { moveId, attempt, to, timeMs, changeCount, failure } = outgoing;
    if (outgoing.phase === "given") {
      const write = { kind: "own", moveId, attempt, timeMs, changeCount } as const;
      const owned = yield* sendStep(this.node.calls, to, write, HANDOVER_TIMEOUT_MS);
      if (owned.ok) this.#count(outgoing);
      else return owned.errorText;
    }
    const error = errorOf(yield* this.#sendReport({ kind: "ended", moveId, failure }));
    if (error === null) this.#reportedAttempt = attempt;
    return error;
  }

  #count({ moveId: move, to, slots }: OutgoingMove): void {
    const { ports } = this.node;
    const copy = this.#given;
    this.#given = null;
    if (copy === null) return;
    const pauseMs = ports.monotonicMs() - copy.frozenAtMs!;
    this.movedKeys += copy.keyCount;
    this.pauseDurations.add(pauseMs / 1000);
    const size = { slots: countSlots(slots), keys: copy.keyCount };
    ports.logger.info(
      { move, to, ...size, pauseMs: Math.round(pauseMs) },
      "slots have moved to another shard",
    );
  }

  /** Deletes the keys of slots that this shard does not own. */
  *#cleanUp(cleanupIndex: number): Task<string | null> {
    const node = this.node;
    const found: string[] = [];
    const error =
      (yield* this.index.scan(
        SlotState.Elsewhere,
        (key) => found.push(key),
        () => this.#purge(found, BATCH_KEYS_MAX),
      )) ?? (yield* this.#purge(found, 1));
    return (
      error ?? errorOf(yield* node.propose({ kind: "purge", keys: [], endsCleanup: cleanupIndex }))
    );
  }

  /** Deletes batches until fewer than `countMin` keys are left. */
  *#purge(keys: string[], countMin: number): Task<string | null> {
    const node = this.node;
    while (keys.length >= countMin) {
      const write = { kind: "purge", keys: takeBatch(keys), endsCleanup: null } as const;
      const error = errorOf(yield* node.propose(write));
      if (error !== null) return error;
    }
    return !node.isLeader || node.replica.service.lacksKeys
      ? "RETRY the cleanup was interrupted"
      : null;
  }
}

function takeBatch(keys: string[]): string[] {
  let count = 0;
  for (
    let sizeBytes = 0;
    count < Math.min(keys.length, BATCH_KEYS_MAX) && sizeBytes < BATCH_BYTES_MAX;
    count++
  ) {
    sizeBytes += keys[count].length;
  }
  return keys.splice(0, count);
}
