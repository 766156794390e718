/** One request's wait for the disk: the values that its attempts have used or lacked, which stay pinned until it ends. See DESIGN.md. */
import { KeyspaceError, type ColdPlace } from "@ferrite/storage";
import { AWAITED_VALUES, type DiskWait } from "../../../engine/commands/views/cold-keys.ts";
import { chargedBytes, keyOf, type PlacesLoad } from "./value-loader.ts";

/** A request that has waited this often blocks for its remaining values, because each attempt repeats all its work. */
export const WAITS_MAX = 256;
/**
 * A script or transaction pays for its repetitions. It may repeat this much work for each wait, which is about what a wait costs anyway, and
 * `REPEATED_RUNS_MAX` times its longest attempt. Beyond that it blocks, so that its total work stays proportional to that of one run.
 */
export const REPEATED_NS_PER_WAIT = 100_000;
export const REPEATED_RUNS_MAX = 4;

export interface ColdWaitPorts {
  /** Holds the wait of the attempt that is running. */
  readonly attempts: { current: ColdWait | null };
  /** The limit on the values that one request pins. Its first value may exceed it. */
  bytesMax(): number;
  /** The new load takes over the pins of `earlier`. */
  load(places: readonly ColdPlace[], done: () => void, earlier: PlacesLoad | null): PlacesLoad;
  /** Reads ahead from a page that has been missed, and passes `expect` the pages within `neededBytes`. */
  readOnward(missed: ColdPlace, neededBytes: number, expect: (place: ColdPlace) => void): void;
  /** The request has ended, and has used this value. */
  used(bytes: Buffer): void;
}

export class ColdWait implements DiskWait {
  hasMissed = false;
  waits = 0;
  readonly #ports: ColdWaitPorts;
  #outer: ColdWait | null = null;
  /** The values that the last attempt has found in memory before it was interrupted. */
  #used: Map<string, { readonly place: ColdPlace; readonly bytes: Buffer }> | null = null;
  #usedBytes = 0;
  /** Those that it has lacked or announced, or found afterwards, in the order in which the request needs them. */
  #lacked: Map<string, ColdPlace> | null = null;
  #lackedBytes = 0;
  #foundLaterBytes = 0;
  /** The work of the running attempt, of the longest one, and of all earlier ones together. */
  #workNs = 0;
  #longestNs = 0;
  #repeatedNs = 0;
  /** It is loaded even if announced values have filled the limit. */
  #firstMissed: ColdPlace | null = null;
  #lastMissed: ColdPlace | null = null;
  /** The places of `#load`, without those that have been consumed. */
  #loaded: Map<string, ColdPlace> | null = null;
  #load: PlacesLoad | null = null;
  #failures: Map<string, Error> | null = null;

  constructor(ports: ColdWaitPorts) {
    this.#ports = ports;
  }

  get isLoading(): boolean {
    return this.#load?.isDone === false;
  }

  begin(): void {
    this.resume();
    this.hasMissed = false;
    this.#used = this.#lacked = this.#firstMissed = null;
    this.#repeatedNs += this.#workNs;
    this.#usedBytes = this.#lackedBytes = this.#foundLaterBytes = this.#workNs = 0;
    for (const [key, error] of this.#load?.failures ?? [])
      (this.#failures ??= new Map()).set(key, error);
  }

  resume(): void {
    const { attempts } = this.#ports;
    this.#outer = attempts.current;
    attempts.current = this;
  }

  end(): void {
    const { attempts } = this.#ports;
    if (attempts.current === this) attempts.current = this.#outer;
    this.readOnward();
  }

  readOnward(): void {
    const missed = this.#lastMissed;
    if (missed === null) return;
    this.#lastMissed = null;
    // A request that has come this far probably goes on for a multiple of that.
    const neededBytes = 3 * (this.#usedBytes + this.#foundLaterBytes);
    this.#ports.readOnward(missed, neededBytes, (place) => this.expect(place));
  }

  /** See `ColdValues.worked`. */
  worked(workNs: number): void {
    this.#workNs = workNs;
    this.#longestNs = Math.max(this.#longestNs, workNs);
  }

  /** The attempt reads a value that is in memory. */
  found(place: ColdPlace, bytes: Buffer): void {
    const key = keyOf(place);
    if (this.#used?.has(key) === true || this.#usedBytes > this.#ports.bytesMax()) return;
    // The values that the request needs earlier must not be displaced by this one.
    if (this.hasMissed) {
      if (this.#lacked?.has(key) === true) return;
      this.#foundLaterBytes += chargedBytes(place);
      return void this.expect(place);
    }
    (this.#used ??= new Map()).set(key, { place, bytes });
    this.#usedBytes += chargedBytes(place);
  }

  /**
   * The attempt reads a value that is not in memory. Returns if that read has to block.
   * @throws AwaitedValues, or COLD_UNREADABLE if loading the value has failed
   */
  missed(place: ColdPlace): void {
    if (this.#firstMissed === null) {
      const failure = this.#failures?.get(keyOf(place));
      if (failure !== undefined) {
        const reason = `segment ${place.segmentId} of the cold values is unreadable: ${failure.message}`;
        throw new KeyspaceError("COLD_UNREADABLE", reason);
      }
      if (!this.#mayWaitFor(place)) return;
      this.#firstMissed = place;
    }
    this.expect(place);
    this.#lastMissed = place;
    this.hasMissed = true;
    throw AWAITED_VALUES;
  }

  skipped(): void {
    this.hasMissed = false;
  }

  expect(place: ColdPlace): boolean {
    const key = keyOf(place);
    if (this.#failures?.has(key) === true) return false;
    if (this.#lacked === null && !this.#mayWaitFor(place)) return false;
    const lacked = (this.#lacked ??= new Map());
    if (this.#lackedBytes < this.#ports.bytesMax() && !lacked.has(key)) {
      lacked.set(key, place);
      this.#lackedBytes += chargedBytes(place);
    }
    return true;
  }

  awaitExpected(): void {
    if (this.#lacked === null) return;
    this.hasMissed = true;
    throw AWAITED_VALUES;
  }

  consumed(place: ColdPlace): void {
    const key = keyOf(place);
    const used = this.#used?.get(key);
    this.#loaded?.delete(key);
    if (used === undefined) return;
    this.#used!.delete(key);
    this.#usedBytes -= chargedBytes(place);
    this.#ports.used(used.bytes);
  }

  load(done: () => void): boolean {
    if (this.hasMissed) this.waits++;
    else if (this.#used === null) return true;
    const places = new Map<string, ColdPlace>();
    for (const [key, { place }] of this.#used ?? []) places.set(key, place);
    const usedCount = places.size;
    let bytesLeft = this.#ports.bytesMax() - this.#usedBytes;
    // What was read ahead for an earlier attempt may still be needed.
    const wanted = [...(this.#lacked?.values() ?? []), ...(this.#loaded?.values() ?? [])];
    for (const place of this.#firstMissed === null ? wanted : [this.#firstMissed, ...wanted]) {
      const key = keyOf(place);
      if (places.has(key) || this.#failures?.has(key) === true) continue;
      bytesLeft -= chargedBytes(place);
      if (bytesLeft < 0 && places.size > usedCount) break;
      places.set(key, place);
    }
    this.#loaded = places;
    this.hasMissed = false;
    this.#used = this.#lacked = null;
    this.#load = this.#ports.load([...places.values()], done, this.#load);
    return this.#load.isDone;
  }

  /** Ends the request like `release`, but leaves it to the caller when its values are unpinned. */
  finish(): PlacesLoad | null {
    const load = this.#load;
    for (const { bytes } of this.#used?.values() ?? []) this.#ports.used(bytes);
    this.#used = this.#lacked = this.#loaded = this.#load = this.#failures = null;
    this.hasMissed = false;
    this.waits = this.#workNs = this.#longestNs = this.#repeatedNs = 0;
    return load;
  }

  release(): void {
    this.finish()?.release();
  }

  forget(): void {
    this.#used = null;
    this.release();
  }

  #mayWaitFor(place: ColdPlace): boolean {
    const paidNs = this.waits * REPEATED_NS_PER_WAIT + REPEATED_RUNS_MAX * this.#longestNs;
    if (this.#repeatedNs > paidNs) return false;
    const fits = this.#usedBytes + chargedBytes(place) <= this.#ports.bytesMax();
    return this.waits < WAITS_MAX && (fits || this.#usedBytes === 0);
  }
}
