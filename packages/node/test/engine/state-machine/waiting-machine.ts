/** A state machine with the real code for values on disk. It waits for its disk as a node does. */
import type { Entry } from "@ferrite/raft";
import type { ApplyListener } from "../../../src/engine/state-machine/apply-listener.ts";
import { isSpill } from "../../../src/engine/state-machine/batch.ts";
import type { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import { TestTier } from "../../cluster/replica/tiering/test-tier.ts";
import { ColdMachine } from "./cold-machine.ts";

export class WaitingMachine extends ColdMachine {
  readonly cold: TestTier;
  /** How often apply has paused within an entry. */
  pauses = 0;
  /** Called while apply is paused. */
  onPause: () => void = () => undefined;

  /** Without a cache, and without preloading the keys that an entry names, every read of an on-disk value is a miss. */
  constructor(hasCache = false) {
    let machine: (() => StateMachine) | null = null;
    const cold = new TestTier(() => machine!());
    super(cold.tier);
    machine = () => this.machine;
    this.cold = cold;
    cold.maxMemoryBytes = 1024 * 1024 * 1024;
    if (!hasCache) cold.tier.loader.remember = () => undefined;
  }

  protected override run(entry: Entry, listener: ApplyListener): void {
    const { store, tiering } = this.cold;
    const { gate } = tiering;
    const waiting = { ...listener, awaitsValues: true, diskWait: gate.wait };
    store.finish();
    // A compaction cannot be rolled back and retried, so its values must be loaded before it is applied.
    if (isSpill(entry.data)) while (!gate.admits(entry, this.machine)) store.finish();
    for (this.machine.apply(entry, waiting); this.machine.isWithinEntry;) {
      this.pauses++;
      this.onPause();
      while (!gate.admits(entry, this.machine)) store.finish();
      this.machine.apply(entry, waiting);
    }
    gate.passed();
  }
}
