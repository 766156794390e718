/**
 * The sets whose vectors a thread has. Nobody tells of elements that come: their ids rise, and so what is new is read from the set, at each
 * search and now and then. Of elements that go the keyspace tells, from the first set on that has an index.
 */
import type { VectorSets } from "@ferrite/storage";
import type { EventLoop, PlannedCall } from "../../platform/os/event-loop.ts";
import type { VectorsThread } from "../worker/vectors-thread.ts";
import { IndexedSet } from "./indexed-set.ts";
import type { ElementIndexLimits } from "./limits.ts";
import { readDirection } from "./row-direction.ts";
import type { StoredSets } from "./stored-sets.ts";

export interface IndexedSetsPorts {
  readonly stored: StoredSets;
  readonly loop: EventLoop;
  readonly limits: ElementIndexLimits;
  readonly thread: VectorsThread;
}

/** Elements that are read without looking at the clock. */
const ELEMENTS_AT_ONCE = 16;

export class IndexedSets {
  readonly #ports: IndexedSetsPorts;
  readonly #byUid = new Map<number, IndexedSet>();
  /** Of the state that they are read from. */
  #sets: VectorSets | null = null;
  #lastSpace = 0;
  #isPlanned = false;
  #look: PlannedCall | null = null;

  constructor(ports: IndexedSetsPorts) {
    this.#ports = ports;
  }

  get count(): number {
    return this.#byUid.size;
  }

  /** The set that is open under `place`; what is new of it is sent, as far as a slice of time goes. Null: there are too many. */
  ask(
    sets: VectorSets,
    place: { readonly key: Buffer; readonly database: number },
  ): IndexedSet | null {
    if (sets !== this.#sets) this.#listenTo(sets);
    const set = this.#byUid.get(sets.uid) ?? this.#add(sets);
    if (set === null) return null;
    set.key = place.key;
    set.database = place.database;
    set.missingSinceMs = Infinity;
    set.askedAtMs = this.#ports.loop.nowMs();
    this.#send();
    return set;
  }

  /** The thread has lost all vectors. */
  beginAnew(): void {
    for (const set of this.#byUid.values()) set.beginAnew();
    this.plan();
  }

  /** There may be something to be sent. */
  plan(): void {
    if (this.#isPlanned || this.#byUid.size === 0) return;
    this.#isPlanned = true;
    this.#ports.loop.soon(() => {
      this.#isPlanned = false;
      this.#send();
    });
  }

  close(): void {
    this.#forgetAll();
    if (this.#sets !== null) this.#sets.hearer = null;
    this.#sets = null;
  }

  #listenTo(sets: VectorSets): void {
    this.close();
    this.#sets = sets;
    sets.hearer = {
      elementRemoved: (uid, id) => {
        const set = this.#byUid.get(uid);
        if (set === undefined || id < set.firstId || id > set.sentId) return;
        this.#ports.thread.remove(set.space, set.numberOf(id));
        this.plan();
      },
      allRemoved: () => this.#forgetAll(),
    };
  }

  #forgetAll(): void {
    this.#look?.close();
    this.#look = null;
    if (this.#byUid.size > 0) this.#ports.thread.clear();
    this.#byUid.clear();
  }

  #add(sets: VectorSets): IndexedSet | null {
    if (this.#byUid.size >= this.#ports.limits.setsMax) return null;
    sets.begin();
    if (!sets.next()) return null;
    const set = new IndexedSet(sets.uid, { space: ++this.#lastSpace, firstId: sets.id });
    this.#byUid.set(set.uid, set);
    this.#planLook();
    return set;
  }

  #remove(set: IndexedSet): void {
    this.#byUid.delete(set.uid);
    this.#ports.thread.drop(set.space);
  }

  // ---- what is new ----------------------------------------------------------------------------------------------

  #send(): void {
    const { thread, loop, limits } = this.#ports;
    const endsAtMs = loop.nowMs() + limits.sliceMs;
    let hasMore = false;
    for (const set of this.#byUid.values()) {
      hasMore = this.#sendNew(set, endsAtMs);
      if (hasMore) break;
    }
    thread.send();
    if (hasMore && thread.hasRoom) this.plan();
  }

  /** True: there is more, and no time or no room for it. */
  #sendNew(set: IndexedSet, endsAtMs: number): boolean {
    const { stored, thread, loop } = this.#ports;
    const sets = stored.open(set);
    if (sets === null || sets.newestId === set.sentId) return false;
    if (!thread.hasRoom) return true;
    const numbers = new Float32Array(sets.dimensions);
    sets.begin(set.sentId + 1);
    do {
      for (let read = 0; read < ELEMENTS_AT_ONCE; read++) {
        if (!sets.next()) {
          set.sentId = sets.newestId;
          return false;
        }
        if (!set.takes(sets.id)) return false;
        if (readDirection(sets, numbers)) thread.add(set.space, set.numberOf(sets.id), numbers);
        set.sentId = sets.id;
      }
    } while (thread.hasRoom && loop.nowMs() < endsAtMs);
    return true;
  }

  // ---- what is gone ---------------------------------------------------------------------------------------------

  #planLook(): void {
    const { loop, limits } = this.#ports;
    this.#look ??= loop.after(limits.lookIntervalMs, () => {
      this.#look = null;
      for (const set of this.#byUid.values()) this.#lookAt(set);
      if (this.#byUid.size > 0) this.#planLook();
      this.plan();
    });
  }

  #lookAt(set: IndexedSet): void {
    const { stored, loop, limits } = this.#ports;
    const nowMs = loop.nowMs();
    const sets = stored.open(set);
    if (sets !== null) set.missingSinceMs = Infinity;
    else set.missingSinceMs = Math.min(set.missingSinceMs, nowMs);
    const isMissing = nowMs - set.missingSinceMs >= limits.missingMsMax;
    if (isMissing || nowMs - set.askedAtMs >= limits.idleMsMax) this.#remove(set);
    else if (sets !== null && !set.takes(sets.newestId)) this.#renumber(set, sets);
  }

  /** Its numbers are used up. The next search begins with lower ones, if the oldest elements are gone. */
  #renumber(set: IndexedSet, sets: VectorSets): void {
    sets.begin();
    if (sets.next() && sets.id > set.firstId + (sets.newestId - set.firstId) / 2) this.#remove(set);
  }
}
