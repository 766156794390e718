/** The keys of each slot, so that a move costs time in proportion to its keys. Only the leader of a shard keeps this index. */
import type { EntryRef, KeyGroups, Keyspace } from "@ferrite/storage";
import type { SlotState } from "../../engine/shards/shard-state.ts";
import { SLOT_COUNT, slotOf } from "../../engine/shards/slots.ts";
import { asBuffer } from "../../engine/state-machine/batch.ts";
import { ShardComponent } from "./shard-node.ts";
import { wait, type Task } from "./task.ts";

/** The keys that one step of a scan or of the build visits, which takes about a millisecond. */
const STEP_KEYS = 1024;
/** The pause between the steps of a new leader's build, unless a move waits for it. */
const BUILD_DELAY_MS = 5;

export class SlotIndex extends ShardComponent {
  /** A received snapshot replaces the keyspace. */
  #current: { readonly keyspace: Keyspace; readonly groups: KeyGroups } | null = null;

  /** Begins or drops the index after a change of this node's role. */
  update(): KeyGroups | null {
    const node = this.node;
    const keyspace = node.isLeader && node.record !== null ? node.replica.machine.keyspace : null;
    if (keyspace !== (this.#current?.keyspace ?? null)) {
      this.#current?.groups.close();
      this.#current = keyspace && { keyspace, groups: keyspace.groupKeys(slotOf) };
      if (this.#current !== null) node.run(this.#build(this.#current.groups));
    }
    return this.#current?.groups ?? null;
  }

  *#build(groups: KeyGroups): Task {
    while (this.update() === groups && !groups.isBuilt) {
      groups.build(STEP_KEYS);
      yield* this.node.sleep(BUILD_DELAY_MS);
    }
  }

  /**
   * Visits the keys of the slots that are in this state, as byte strings. After each step, `afterStep` may end the scan with an error,
   * which is returned. It also ends if this node no longer leads.
   */
  *scan(
    state: SlotState,
    visit: (key: string) => void,
    afterStep: () => Task<string | null>,
  ): Task<string | null> {
    for (let slot = 0, cursor = 0; slot < SLOT_COUNT;) {
      const groups = this.update();
      if (groups === null) return "RETRY this node no longer leads its shard";
      const { keyspace, shards, expiryTimeMs: nowMs } = this.node.replica.machine;
      let count = groups.isBuilt ? STEP_KEYS : 0;
      if (count === 0) groups.build(STEP_KEYS);
      const visitKey = (ref: EntryRef): void => {
        const start = keyspace.keyStart(ref);
        const end = start + keyspace.keyLength(ref);
        count--;
        visit(asBuffer(keyspace.keyBuffer(ref)).toString("latin1", start, end));
      };
      for (; count > 0 && slot < SLOT_COUNT; slot++) {
        if (shards.stateOf(slot) !== state) continue;
        const next = groups.scan(slot, { cursor, count: count--, nowMs }, visitKey);
        cursor = next ?? 0;
        if (next !== null) break;
      }
      yield* wait<void>((done) => done());
      const error = yield* afterStep();
      if (error !== null) return error;
    }
    return null;
  }
}
