/** Holds a committed entry back until it can be applied without waiting for the disk. */
import type { Entry } from "@ferrite/raft";
import { isSpill } from "../../../engine/state-machine/batch.ts";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import { NeededValues } from "../../../engine/state-machine/needed-values.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { WriteLookup } from "../../../engine/state-machine/write-client.ts";
import { SegmentUnavailable, type ColdTier } from "./cold-tier.ts";
import type { ColdLoad } from "../../../engine/commands/views/cold-keys.ts";

const RETRY_MS = 200;

export class EntryGate {
  /** Since when the next entry has been waiting, or Infinity. */
  waitingSinceMs: number = Infinity;
  readonly #tier: ColdTier;
  readonly #commands: WriteLookup;
  readonly #monotonicMs: () => number;
  #load: ColdLoad | null = null;
  #isIncomplete = false;
  #namesMore = false;
  #retryAtMs = 0;

  constructor(tier: ColdTier, commands: WriteLookup, monotonicMs: () => number) {
    this.#tier = tier;
    this.#commands = commands;
    this.#monotonicMs = monotonicMs;
  }

  /**
   * Whether the next entry may begin. If not, ask again when the tier wakes its owner, and at every tick.
   * @throws ReplicaError if a value that the entry needs will never be available
   */
  admits(entry: Entry, machine: StateMachine): boolean {
    if (machine.keyspace.cold.segments.sealed.size === 0) return true;
    const isReady = this.#isReady(entry, machine);
    this.waitingSinceMs = isReady ? Infinity : Math.min(this.waitingSinceMs, this.#monotonicMs());
    return isReady;
  }

  /** The entry was applied or discarded. */
  passed(): void {
    this.#load?.release();
    this.#load = null;
    this.waitingSinceMs = Infinity;
  }

  #isReady(entry: Entry, machine: StateMachine): boolean {
    const tier = this.#tier;
    if (this.#load === null) {
      if (this.#retryAtMs > 0 && this.#monotonicMs() < this.#retryAtMs) return false;
      this.#retryAtMs = 0;
      this.#namesMore = this.#loadNeeded(entry, machine);
    }
    if (this.#namesMore && this.#load?.isDone === true && this.#load.error === null) {
      this.#namesMore = false;
      this.#loadNeeded(entry, machine);
    }
    const load = this.#load;
    if (load?.isDone === false) return false;
    if (load?.error) {
      this.#failIfFinal(entry, load.error);
      load.release();
      this.#load = null;
      this.#retryAtMs = this.#monotonicMs() + RETRY_MS;
      return false;
    }
    // A read that nothing has prepared cannot wait for a repair, and would stop the node.
    if (this.#isIncomplete) {
      if (tier.repairs.isSeeking) return false;
      const dropped = tier.repairs.dropped();
      if (dropped !== undefined)
        this.#failIfFinal(entry, new SegmentUnavailable(dropped, "dropped"));
    }
    return !(tier.isBacklogged && isSpill(entry.data));
  }

  /** Returns whether the values name further ones. */
  #loadNeeded(entry: Entry, machine: StateMachine): boolean {
    const { loader } = this.#tier;
    const needed = new NeededValues(
      machine,
      this.#commands,
      (place) => loader.find(place) === undefined,
    );
    needed.addEntry(entry);
    this.#isIncomplete = needed.isIncomplete;
    if (needed.places.length === 0) return false;
    const earlier = this.#load;
    this.#load = loader.load(needed.places, false, () => this.#tier.owner.wake());
    earlier?.release();
    return needed.namesMore;
  }

  #failIfFinal({ index }: Entry, error: Error): void {
    if (!(error instanceof SegmentUnavailable)) return;
    if (error.failure !== "dropped" && this.#tier.peers().length > 0) return;
    this.#tier.stopsFor(error.segment);
    const cause = `entry ${index} cannot be applied: ${error.message}`;
    if (error.failure === "dropped") {
      throw new ReplicaError(
        "STATE_INCOMPLETE",
        `${cause}, because the others have compacted it. Start the node again: it will then fetch their state`,
      );
    }
    throw new ReplicaError(
      "OWN_DISK",
      `${cause}. Start the node again, which recreates recent segments from the log. If it stops again, ` +
        'put back the file in the directory "cold" or restore a backup',
    );
  }
}
