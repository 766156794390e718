/** One attempt to move slots, up to the entry that gives them away. The source's leader runs it. engine/shards/DESIGN.md has the protocol. */
import { CANCELLED } from "../../engine/shards/map-changes.ts";
import { isSending, SlotState, type MoveAttempt } from "../../engine/shards/shard-state.ts";
import type { SlotMove } from "../../engine/shards/slot-map.ts";
import { chainedChecksum } from "../../engine/state-machine/shards/moved-keys.ts";
import type { TargetWrite } from "../../engine/state-machine/shards/shard-writes.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { CallOutcome, ShardCalls } from "./shards-view.ts";
import {
  BATCH_BYTES_MAX,
  BATCH_KEYS_MAX,
  isFull,
  PendingKeys,
  type Batch,
} from "./pending-keys.ts";
import { ShardComponent, type ShardNode } from "./shard-node.ts";
import { errorOf } from "../replica/context/internal-client.ts";
import { Request, type StepReply } from "./shard-requests.ts";
import type { SlotIndex } from "./slot-index.ts";
import { wait, type Task } from "./task.ts";
import type { ColdLoad } from "../../engine/commands/views/cold-keys.ts";

/**
 * The slots are frozen (closed to writes) when fewer changed keys are left than one batch holds, or after this many
 * passes over them.
 */
const PASSES_MAX = 10;
/** With more changed keys waiting, clients write faster than the move copies. */
const CHANGED_KEYS_MAX = 4_000_000;
/** Keys would expire early or late by the difference between the shards' clocks. */
const CLOCK_SKEW_MS_MAX = 2000;
const STEP_TIMEOUT_MS = 10_000;
/** The timeout while the slots are frozen. A millisecond is added for every 10 KB. */
const FROZEN_STEP_TIMEOUT_MS = 1000;

const INTERRUPTED = "RETRY the attempt was interrupted";

export function sendStep(
  calls: ShardCalls,
  to: number,
  body: TargetWrite,
  timeoutMs: number,
): Task<CallOutcome> {
  return wait((done) => calls.call(to, { kind: Request.Step, body, timeoutMs }, done));
}

export class SlotCopy extends ShardComponent {
  /** When the slots were frozen, by the monotonic clock. */
  frozenAtMs: number | null = null;
  /** The number of keys that the target has received. */
  keyCount = 0;
  readonly #index: SlotIndex;
  readonly #move: SlotMove;
  /**
   * Installing a snapshot replaces the state machine, which ends the attempt, because the changes in between are
   * unknown.
   */
  readonly #machine: StateMachine;
  readonly #pending: PendingKeys;
  /** A change was not recorded, because too many were waiting. */
  #isOverrun = false;
  #attempt: MoveAttempt;
  #batches = 0;
  #fullBatches = 0;
  #checksum = "";
  #load: ColdLoad | null = null;

  constructor(node: ShardNode, index: SlotIndex, move: SlotMove) {
    super(node);
    this.#index = index;
    this.#move = move;
    this.#machine = node.replica.machine;
    this.#attempt = { moveId: move.id, attempt: 0 };
    const { recordBytesMax, chunkBytes = BATCH_BYTES_MAX } = node.options;
    this.#pending = new PendingKeys(this.#machine, recordBytesMax, chunkBytes);
  }

  /** Returns null once the slots are given away, or an error. */
  *run(): Task<string | null> {
    const { shards } = this.#machine;
    const { changedKeysMax = CHANGED_KEYS_MAX } = this.node.options;
    shards.onCopiedKeyChanged = (key) => {
      this.#isOverrun ||= this.#pending.size >= changedKeysMax;
      if (!this.#isOverrun) this.#pending.add(key);
    };
    const error = (yield* this.#open()) ?? (yield* this.#copy()) ?? (yield* this.#finish());
    shards.onCopiedKeyChanged = null;
    this.#pending.close();
    this.#load?.release();
    return error;
  }

  *#open(): Task<string | null> {
    const { replica } = this.node;
    const { id: moveId, slots, to } = this.#move;
    const begun = yield* this.node.propose({ kind: "begin", moveId });
    if (!begun.ok) return begun.errorText;
    this.#attempt = { moveId, attempt: begun.count };
    const featureLevel = replica.members.featureLevel();
    const sentAtMs = replica.logicalNowMs();
    const opened = yield* sendStep(
      this.node.calls,
      to,
      { kind: "open", ...this.#attempt, slots, featureLevel },
      STEP_TIMEOUT_MS,
    );
    if (!opened.ok) return opened.errorText;
    const { nowMs } = opened.body as StepReply;
    const skewMs = Math.round(Math.max(sentAtMs - nowMs, nowMs - replica.logicalNowMs()));
    if (skewMs <= CLOCK_SKEW_MS_MAX) return null;
    return `ERR the clocks of the two shards differ by ${skewMs} ms, and the limit is ${CLOCK_SKEW_MS_MAX} ms`;
  }

  *#copy(): Task<string | null> {
    const pending = this.#pending;
    const error = yield* this.#index.scan(
      SlotState.Copying,
      (key) => pending.add(key),
      () => this.#sendFullBatches(),
    );
    if (error !== null) return error;
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      const fullBefore = this.#fullBatches;
      for (let left = pending.size; left > 0;) {
        const sent = yield* this.#sendBatch();
        if (typeof sent === "string") return sent;
        left -= sent;
      }
      if (this.#fullBatches === fullBefore) break;
    }
    return null;
  }

  /** Sends only as many keys as are waiting now, so that keys that change meanwhile cannot hold up the scan. */
  *#sendFullBatches(): Task<string | null> {
    for (let left = this.#pending.size; left >= BATCH_KEYS_MAX;) {
      const sent = yield* this.#sendBatch();
      if (typeof sent === "string") return sent;
      left -= sent;
    }
    return this.#interruption();
  }

  *#finish(): Task<string | null> {
    const node = this.node;
    const { attempt } = this.#attempt;
    this.frozenAtMs = node.ports.monotonicMs();
    const frozen = yield* node.propose({ kind: "freeze", attempt });
    if (!frozen.ok) return frozen.errorText;
    this.#pending.finishLargeValues();
    do {
      const sent = yield* this.#sendBatch();
      if (typeof sent === "string") return sent;
    } while (this.#pending.size > 0);
    return errorOf(yield* node.propose({ kind: "give", attempt, keyCount: this.keyCount }));
  }

  /** Returns the number of keys, or an error. Once the slots are frozen, the batch that empties the queue is the last one. */
  *#sendBatch(): Task<number | string> {
    const batch: Batch = { records: [], costBytes: 0, keyCount: 0 };
    for (;;) {
      const outcome =
        (yield* this.#loadNext()) ??
        this.#interruption() ??
        this.#pending.fillBatch(batch, this.node.replica.tiering);
      if (typeof outcome === "string") return outcome;
      if (outcome) break;
      yield* wait<void>((done) => done());
    }
    if (isFull(batch)) this.#fullBatches++;
    const keys = Buffer.concat(batch.records);
    const isFrozen = this.frozenAtMs !== null;
    this.#checksum = chainedChecksum(this.#checksum, keys);
    const checksum = isFrozen && this.#pending.size === 0 ? this.#checksum : null;
    const { shards, timeMs, changes } = this.#machine;
    const { epoch } = shards.record!;
    const write = {
      kind: "import",
      ...this.#attempt,
      batch: ++this.#batches,
      keys,
      checksum,
      ...(checksum === null || epoch === undefined
        ? {}
        : { frozen: { epoch, timeMs, changeCount: changes.stamps.count } }),
    } as const;
    const timeoutMs =
      (isFrozen ? FROZEN_STEP_TIMEOUT_MS : STEP_TIMEOUT_MS) + Math.ceil(keys.length / 10_000);
    const outcome = yield* sendStep(this.node.calls, this.#move.to, write, timeoutMs);
    if (!outcome.ok) return outcome.errorText;
    this.keyCount = (outcome.body as StepReply).count;
    return batch.keyCount;
  }

  /** Loads the cold values of the next keys. They stay pinned until the next load, because a large one takes many batches. */
  *#loadNext(): Task<string | null> {
    const cold = this.node.replica.tiering;
    if (cold?.isInUse !== true) return null;
    const earlier = this.#load;
    let resume: (() => void) | undefined;
    const pages = this.#pending.nextPages;
    this.#pending.nextPages = [];
    const done = (): void => resume?.();
    const load =
      cold.loadKeys(this.#pending.nextNames(cold), false, done) ??
      (pages.length > 0 ? cold.tier.loader.load(pages, false, done) : null);
    if (load === null) return null;
    this.#load = load;
    earlier?.release();
    if (!load.isDone) yield* wait<void>((done) => (resume = done));
    return load.error === null ? null : `ERR a value cannot be moved: ${load.error.message}`;
  }

  #interruption(): string | null {
    const { record, replica, isLeader } = this.node;
    const { map, outgoing } = record!;
    const isCurrent = isSending(outgoing) && outgoing.attempt === this.#attempt.attempt;
    if (!isLeader || !isCurrent || replica.machine !== this.#machine) return INTERRUPTED;
    if (map.isCancelling) return `ERR ${CANCELLED}`;
    return this.#isOverrun ? "ERR clients change the slots faster than they can be copied" : null;
  }
}
