/**
 * Keeps the vector thread, a worker that indexes vectors, in step with the indexed sets. The key follower reports that
 * a set has changed. Element IDs rise, so the new elements are those after the last one that was sent. The keyspace
 * reports each removed element.
 */
import type { VectorSets } from "@ferrite/storage";
import { byteString } from "../../engine/resp/byte-strings.ts";
import type { LoopTimer } from "../../platform/os/event-loop.ts";
import { KeyFollower, type KeyEvents } from "../follower/key-follower.ts";
import type { ElementIndexLimits } from "./limits.ts";
import { openSet, readDirection, type SetKey, type StoredState } from "./stored-sets.ts";
import { VectorFeed, type FeedPorts } from "../worker/vector-feed.ts";

/** The thread identifies vectors by 32-bit numbers. */
const NUMBERS = 2 ** 32;

/** The indexing state of one vector set. */
export class IndexedSet {
  readonly uid: number;
  /** The number that identifies the set in the thread. */
  readonly space: number;
  /** The oldest element's ID when the set was first searched. */
  readonly firstId: number;
  /** The key and database where the set was last found. */
  key: Buffer = Buffer.alloc(0);
  database = 0;
  /** All existing elements up to this ID have been sent. */
  sentId: number;
  askedAtMs = 0;
  /** When the set disappeared from `key`; Infinity while it is there. */
  missingSinceMs: number = Infinity;
  /** Drops the index once the set has been missing or idle for too long. */
  expiry: LoopTimer | null = null;

  constructor(uid: number, space: number, firstId: number) {
    this.uid = uid;
    this.space = space;
    this.firstId = firstId;
    this.sentId = firstId - 1;
  }

  get hasSent(): boolean {
    return this.sentId >= this.firstId;
  }

  /** Whether the ID fits the thread's numbers. Other elements are scanned in every search, like unsent ones. */
  takes(id: number): boolean {
    return id - this.firstId < NUMBERS;
  }

  numberOf(id: number): number {
    return id - this.firstId;
  }

  idOf(number: number): number {
    return this.firstId + number;
  }
}

export interface IndexedSetsPorts extends FeedPorts {
  readonly state: StoredState;
  readonly keyEvents: KeyEvents;
  readonly limits: ElementIndexLimits;
}

/** Elements read between checks of the clock. */
const ELEMENTS_AT_ONCE = 16;

export class IndexedSets {
  readonly #ports: IndexedSetsPorts;
  readonly #byUid = new Map<number, IndexedSet>();
  /** Sets that may have elements which the thread lacks. */
  readonly #behind = new Set<IndexedSet>();
  /** The keys of the sets as byte strings. Their lengths rule out most other keys without making a string. */
  #byKey = new Map<string, IndexedSet[]>();
  #keyLengths = new Set<number>();
  /** Null while no set is indexed, so that writes cost nothing more. */
  #follower: KeyFollower | null = null;
  /** The vector sets of the state that is being indexed. */
  #sets: VectorSets | null = null;
  #lastSpace = 0;
  readonly #feed: VectorFeed;

  constructor(ports: IndexedSetsPorts) {
    this.#ports = ports;
    this.#feed = new VectorFeed(ports, (mayContinue) => this.#sendSome(mayContinue));
  }

  get count(): number {
    return this.#byUid.size;
  }

  /**
   * Indexes the set that is open in `sets`, and sends its new elements for one time slice. Returns null if too many
   * sets are indexed.
   */
  ask(sets: VectorSets, place: SetKey): IndexedSet | null {
    if (sets !== this.#sets) this.#listenTo(sets);
    const known = this.#byUid.get(sets.uid);
    const set = known ?? this.#add(sets);
    if (set === null) return null;
    if (known === undefined || !set.key.equals(place.key)) {
      set.key = place.key;
      this.#listKeys();
    }
    set.database = place.database;
    set.missingSinceMs = Infinity;
    set.askedAtMs = this.#ports.loop.nowMs();
    if (known === undefined) this.#planExpiry(set);
    this.#behind.add(set);
    this.#feed.work();
    return set;
  }

  /** Call when the thread has lost its vectors. */
  startOver(): void {
    for (const set of this.#byUid.values()) {
      set.sentId = set.firstId - 1;
      this.#behind.add(set);
    }
    this.plan();
  }

  /** Schedules sending. */
  plan(): void {
    if (this.#byUid.size > 0) this.#feed.plan();
  }

  close(): void {
    this.#forgetAll();
    if (this.#sets !== null) this.#sets.changeListener = null;
    this.#sets = null;
  }

  #listenTo(sets: VectorSets): void {
    this.close();
    this.#sets = sets;
    sets.changeListener = {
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
    for (const set of this.#byUid.values()) set.expiry?.close();
    if (this.#byUid.size > 0) this.#ports.thread.clear();
    this.#byUid.clear();
    this.#behind.clear();
    this.#listKeys();
  }

  #add(sets: VectorSets): IndexedSet | null {
    if (this.#byUid.size >= this.#ports.limits.setsMax) return null;
    sets.begin();
    if (!sets.next()) return null;
    const set = new IndexedSet(sets.uid, ++this.#lastSpace, sets.id);
    this.#byUid.set(set.uid, set);
    return set;
  }

  #remove(set: IndexedSet): void {
    set.expiry?.close();
    this.#byUid.delete(set.uid);
    this.#behind.delete(set);
    this.#listKeys();
    this.#ports.thread.drop(set.space);
  }

  // ---- sending new elements ----

  #sendSome(mayContinue: () => boolean): boolean {
    for (const set of this.#behind) {
      if (this.#sendNew(set, mayContinue)) return true;
      this.#behind.delete(set);
    }
    return false;
  }

  /** Returns true if it ran out of time or queue space before the end. */
  #sendNew(set: IndexedSet, mayContinue: () => boolean): boolean {
    const { state, thread } = this.#ports;
    const sets = openSet(state, set);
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
    } while (mayContinue());
    return true;
  }

  // ---- changed keys ---------------------------------------------------------------------------------------------

  #listKeys(): void {
    const sets = [...this.#byUid.values()];
    this.#byKey = Map.groupBy(sets, ({ key }) => byteString(key, 0, key.length));
    this.#keyLengths = new Set(sets.map(({ key }) => key.length));
    if (sets.length > 0) return (this.#follower ??= this.#newFollower()).begin();
    this.#follower?.close();
    this.#follower = null;
  }

  #newFollower(): KeyFollower {
    const { keyEvents, loop, limits, state } = this.#ports;
    return new KeyFollower({
      keyEvents,
      loop,
      sliceMs: limits.sliceMs,
      waitingKeysMax: limits.setsMax + 1,
      nameOf: (buffer, start, end) => {
        if (!this.#keyLengths.has(end - start)) return null;
        const key = byteString(buffer, start, end);
        return this.#byKey.has(key) ? key : null;
      },
      follows: () => true,
      walk: (_cursor, visit) => {
        if (state.keyspace.vectorSets !== this.#sets) this.close();
        for (const key of this.#byKey.keys()) visit(key);
        return 0n;
      },
      look: (key) => {
        for (const set of this.#byKey.get(key) ?? []) this.#lookAt(set);
      },
      // A set keeps its index after SWAPDB. The walk that follows finds the sets that are gone.
      forget: () => {},
      paused: () => this.plan(),
      closedError: () => new Error("no vector set is indexed"),
    });
  }

  #lookAt(set: IndexedSet): void {
    const { state, loop } = this.#ports;
    const sets = openSet(state, set);
    if (sets !== null) {
      set.missingSinceMs = Infinity;
      this.#behind.add(set);
      if (!set.takes(sets.newestId)) this.#renumber(set, sets);
    } else if (set.missingSinceMs === Infinity) {
      set.missingSinceMs = loop.nowMs();
      this.#planExpiry(set);
    }
  }

  #planExpiry(set: IndexedSet): void {
    const { loop, limits } = this.#ports;
    const leftMs = (): number =>
      Math.min(set.missingSinceMs + limits.missingMsMax, set.askedAtMs + limits.idleMsMax) -
      loop.nowMs();
    set.expiry?.close();
    set.expiry = loop.after(Math.max(leftMs(), 0), () => {
      if (leftMs() > 0) this.#planExpiry(set);
      else this.#remove(set);
    });
  }

  /**
   * The set's 32-bit numbers are used up. If its oldest elements are gone, drops the index so that the next search
   * renumbers it.
   */
  #renumber(set: IndexedSet, sets: VectorSets): void {
    sets.begin();
    if (sets.next() && sets.id > set.firstId + (sets.newestId - set.firstId) / 2) this.#remove(set);
  }
}
