/** One request's wait for the disk: the values that its attempts have used or lacked, which stay pinned until it ends. See DESIGN.md. */
import { KeyspaceError, type ColdPlace } from "@ferrite/storage";
import { AWAITED_VALUES, type DiskWait } from "../../../engine/commands/views/cold-keys.ts";
import { chargedBytes, keyOf, type PlacesLoad } from "./value-loader.ts";

/** A request that has waited this often blocks for its remaining values, because each attempt repeats all its work. */
export const WAITS_MAX = 256;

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
  /** The values that the last attempt has found in memory. */
  #used: Map<string, { readonly place: ColdPlace; readonly bytes: Buffer }> | null = null;
  #usedBytes = 0;
  /** Those that it has lacked or announced. */
  #lacked: Map<string, ColdPlace> | null = null;
  #lackedBytes = 0;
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
    this.#usedBytes = this.#lackedBytes = 0;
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
    this.#ports.readOnward(missed, 3 * this.#usedBytes, (place) => this.expect(place));
  }

  /** The attempt reads a value that is in memory. */
  found(place: ColdPlace, bytes: Buffer): void {
    const key = keyOf(place);
    if (this.#used?.has(key) === true || this.#usedBytes > this.#ports.bytesMax()) return;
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
    this.waits = 0;
    return load;
  }

  release(): void {
    this.finish()?.release();
  }

  #mayWaitFor(place: ColdPlace): boolean {
    const fits = this.#usedBytes + chargedBytes(place) <= this.#ports.bytesMax();
    return this.waits < WAITS_MAX && (fits || this.#usedBytes === 0);
  }
}
