/** Appends forwarded batches on the leader, in the sequence order of each node's session. */
import type { NodeId, ProposeResult } from "@ferrite/raft";
import { BatchReader, isWholeBatch, stamp } from "../../../engine/state-machine/batch.ts";
import type { PeerPayload } from "../transport.ts";

type Refusal = Extract<PeerPayload, { readonly kind: "forwardRefused" }>;

export interface ForwardTarget {
  isLeader(): boolean;
  hasSpace(): boolean;
  /** The last applied sequence number of this incarnation, or 0. */
  appliedSequence(originKey: string, incarnation: number): number;
  /** Appends a stamped batch with `writes` records. */
  propose(batch: Buffer, writes: number, origin: NodeId): ProposeResult;
  timeMs(): number;
  seed(): number;
  /** Sends the new entries and the commit index to the node at once, because its clients are waiting. */
  expedite(node: NodeId): void;
}

/** Sequences in [first, next) of one incarnation are in this leader's log, in order. */
interface AppendedRun {
  readonly incarnation: number;
  readonly first: number;
  readonly next: number;
}

export class ForwardedWrites {
  readonly #target: ForwardTarget;
  readonly #reader: BatchReader = new BatchReader();
  /**
   * For each node, the newest gapless run of batches that this leader has appended. A late duplicate must not move the run back, or all
   * later batches would look like gaps.
   */
  readonly #appended: Map<NodeId, AppendedRun> = new Map();

  /** For each node, the highest index that its clients wait for. */
  readonly #awaited: Map<NodeId, number> = new Map();

  constructor(target: ForwardTarget) {
    this.#target = target;
  }

  /** Forgets the appended batches, which a change of term may have discarded. */
  forget(): void {
    this.#appended.clear();
    this.#awaited.clear();
  }

  /** Pushes the commit index to the nodes whose clients are waiting. */
  sendCommitToWaiting(commitIndex: number): void {
    for (const [node, index] of this.#awaited) {
      this.#target.expedite(node);
      if (commitIndex >= index) this.#awaited.delete(node);
    }
  }

  /**
   * Appends a forwarded batch, or returns a refusal. Returns null if the batch is appended, is a duplicate, or is malformed and dropped.
   * Takes ownership of `bytes`, and stamps the time and seed into them.
   */
  receive(from: NodeId, originKey: string, bytes: Buffer): Refusal | null {
    if (!isWholeBatch(bytes) || !this.#reader.open(bytes) || this.#reader.originKey !== originKey)
      return null;
    const { incarnation, sequence } = this.#reader;
    const refusal = (reason: Refusal["reason"]): Refusal => ({
      kind: "forwardRefused",
      incarnation,
      sequence,
      reason,
    });
    if (!this.#target.isLeader()) return refusal("notLeader");
    const applied = this.#target.appliedSequence(originKey, incarnation);
    let run = this.#appended.get(from);
    // A new run starts with a new incarnation, or after batches that another leader has appended.
    if (run?.incarnation !== incarnation || run.next <= applied) run = undefined;
    // A duplicate of a batch that is already appended or applied.
    const known = run !== undefined && sequence >= run.first && sequence < run.next;
    if (known || sequence <= applied) return null;
    if (!this.#target.hasSpace()) return refusal("noSpace");
    // An earlier batch was refused or lost, so apply would drop this one.
    if (run !== undefined && sequence > run.next) return refusal("gap");
    stamp(bytes, { timeMs: this.#target.timeMs(), seed: this.#target.seed() });
    const result = this.#target.propose(bytes, this.#reader.count, from);
    if (!result.accepted) return refusal(result.reason === "notLeader" ? "notLeader" : "busy");
    const first = run !== undefined && sequence === run.next ? run.first : sequence;
    this.#appended.set(from, { incarnation, first, next: sequence + 1 });
    this.#awaited.set(from, result.index);
    this.#target.expedite(from);
    return null;
  }
}
