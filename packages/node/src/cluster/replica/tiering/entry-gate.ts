/** Holds a committed entry back while the values of the keys that it names are loaded, and while it waits for further ones. */
import type { Entry } from "@ferrite/raft";
import { rollsBack } from "../../../engine/replay/level-rules.ts";
import { isSpill } from "../../../engine/state-machine/batch.ts";
import type { AwaitedValue } from "../../../engine/state-machine/begun-entry.ts";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import { NeededValues } from "../../../engine/state-machine/needed-values.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { WriteLookup } from "../../../engine/state-machine/write-client.ts";
import type { SafeMode } from "../safe-mode/safe-mode.ts";
import { SegmentUnavailable, type ColdTier } from "./cold-tier.ts";
import type { ColdWait } from "./cold-wait.ts";
import { keyOf } from "./value-loader.ts";
import type { ColdLoad } from "../../../engine/commands/views/cold-keys.ts";

const RETRY_MS = 200;

export class EntryGate {
  /** Since when the next entry has been waiting, or Infinity. */
  waitingSinceMs: number = Infinity;
  /** The wait of the request that is being applied. */
  readonly wait: ColdWait;
  readonly #tier: ColdTier;
  readonly #commands: WriteLookup;
  #load: ColdLoad | null = null;
  /** What `#load` was started for. */
  #needed: Pick<NeededValues, "places" | "records"> | null = null;
  /** The value for which the entry has paused last, and the loads from before that. */
  #awaited: AwaitedValue | null = null;
  readonly #earlierLoads: ColdLoad[] = [];
  #mayFailRead = false;
  #retryAtMs = 0;
  readonly #usedValues = new WeakSet<Buffer>();
  #usedBytes = 0;

  constructor(tier: ColdTier, commands: WriteLookup) {
    this.#tier = tier;
    this.#commands = commands;

    this.wait = tier.waits.create(
      (places, done, earlier) => tier.loader.load(places, false, done, { caches: true, earlier }),
      (bytes) => {
        if (!this.#usedValues.has(bytes)) this.#usedBytes += bytes.length;
        this.#usedValues.add(bytes);
      },
    );
  }

  /** What a replay of the entries since the last call would read from disk. */
  takeUsedBytes(): number {
    const bytes = this.#usedBytes;
    this.#usedBytes = 0;
    return bytes;
  }

  /**
   * Whether the next entry may begin, or continue after it has paused for a value. If not, ask again when the tier wakes its owner, and at every tick.
   * @throws ReplicaError if a value that the entry needs will never be available
   */
  admits(entry: Entry, machine: StateMachine, safeMode?: SafeMode): boolean {
    if (machine.keyspace.cold.segments.sealed.size === 0) return true;
    const isReady = this.#isReady(entry, machine, safeMode);
    this.waitingSinceMs = isReady
      ? Infinity
      : Math.min(this.waitingSinceMs, this.#tier.monotonicMs());
    return isReady;
  }

  /** The entry was applied or discarded. */
  passed(): void {
    this.wait.release();
    this.#load?.release();
    this.#load = this.#needed = null;
    if (this.#awaited !== null) for (const load of this.#earlierLoads.splice(0)) load.release();
    this.#awaited = null;
    this.waitingSinceMs = Infinity;
  }

  #isReady(entry: Entry, machine: StateMachine, safeMode: SafeMode | undefined): boolean {
    const tier = this.#tier;
    const { awaited } = machine;
    if (machine.keyspace.cold.returns.areGoingBack && tier.isBacklogged) return false;
    if (awaited !== null) {
      if (awaited !== this.#awaited) this.#await(awaited);
      if (awaited.place === null) return !this.wait.isLoading;
      const position = { index: entry.index, command: awaited.command };
      if (awaited.isUndone && safeMode?.votes.stateOf(position) === "skipped") return true;
    }
    if (this.#load === null) {
      if (this.#retryAtMs > 0 && this.#tier.monotonicMs() < this.#retryAtMs) return false;
      this.#retryAtMs = 0;
      this.#loadNeeded(entry, machine);
    }
    const load = this.#load;
    if (load?.isDone === false) return false;
    if (load?.error) {
      if (load.error instanceof SegmentUnavailable) this.#judge(entry, load.error, safeMode);
      load.release();
      this.#load = null;
      this.#retryAtMs = this.#tier.monotonicMs() + RETRY_MS;
      return false;
    }
    // A read that nothing has prepared would stop the node, unless its request can be rolled back.
    if (this.#mayFailRead) {
      if (tier.repairs.isSeeking) return false;
      const dropped = tier.repairs.dropped();
      if (dropped !== undefined)
        this.#stop(entry, new SegmentUnavailable(dropped, "dropped"), "behind");
    }
    return !(tier.isBacklogged && isSpill(entry.data));
  }

  #await(awaited: AwaitedValue): void {
    this.#awaited = awaited;
    if (this.#load !== null) this.#earlierLoads.push(this.#load);
    this.#load = null;
    this.#mayFailRead = false;
    if (awaited.place === null) this.wait.load(() => this.#tier.owner.wake());
  }

  #loadNeeded(entry: Entry, machine: StateMachine): void {
    const { loader } = this.#tier;
    if (this.#awaited !== null) {
      this.#needed = { places: [this.#awaited.place!], records: [this.#awaited.command] };
      this.#load = loader.load(this.#needed.places, false, () => this.#tier.owner.wake());
      return;
    }
    const needed = new NeededValues(machine, this.#commands);
    needed.addEntry(entry);
    this.#mayFailRead = needed.isIncomplete && !rollsBack(machine.members.level);
    if (needed.places.length === 0) return;
    this.#needed = needed;
    this.#load = loader.load(needed.places, false, () => this.#tier.owner.wake());
  }

  /** Returns if the entry is to be tried again, which may be without the command that needs the value. */
  #judge(entry: Entry, error: SegmentUnavailable, safeMode: SafeMode | undefined): void {
    if (error.failure === "dropped") this.#stop(entry, error, "behind");
    if (error.failure !== "missing") return;
    const { places, records } = this.#needed!;
    // The read may have been shared with another load, which has its own object for the place.
    const command = records[places.map(keyOf).indexOf(keyOf(error.place!))];
    const verdict = safeMode?.lacksValue({ index: entry.index, command }) ?? "waiting";
    if (verdict !== "waiting") this.#stop(entry, error, verdict);
  }

  #stop({ index }: Entry, error: SegmentUnavailable, verdict: "behind" | "unreplayable"): never {
    this.#tier.stopsFor(error.segment);
    const cause = `entry ${index} cannot be applied: ${error.message}`;
    if (verdict === "behind") {
      const reason = error.failure === "dropped" ? ", because the others have compacted it" : "";
      throw new ReplicaError(
        "STATE_INCOMPLETE",
        `${cause}${reason}. Start the node again: it will then fetch the state of a member that has applied the entry`,
      );
    }
    throw new ReplicaError(
      "OWN_DISK",
      `${cause}. Start the node again, which recreates recent segments from the log. If it stops again, ` +
        'put back the file in the directory "cold", or run `ferrite recover`, which omits the command',
    );
  }
}
