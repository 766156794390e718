/**
 * With `SPILL_ALL=1`, the command tests move every eligible value to a segment after each request. They then also fail
 * if a command writes into a cold value, or reads one that a node would not have loaded in advance.
 */
import { crc32 } from "node:zlib";
import type { ColdPlace, ColdSegment, ColdValues, Keyspace } from "@ferrite/storage";
import { withDatabase } from "../../../src/engine/commands/arguments/database.ts";
import type { ColdKeys } from "../../../src/engine/commands/views/cold-keys.ts";
import type { NeededValues } from "../../../src/engine/state-machine/needed-values.ts";

export const SPILLS_ALL = process.env["SPILL_ALL"] === "1";

function isSamePlace(one: ColdPlace, other: ColdPlace): boolean {
  return one.segmentId === other.segmentId && one.offsetBytes === other.offsetBytes;
}

export class CheckedSegments implements ColdValues {
  /** What the running request is expected to read. Null between requests. */
  needed: NeededValues | null = null;
  /** The places that `coldKeys` has loaded. */
  readonly #loads = new Set<readonly ColdPlace[]>();
  readonly #bytes = new WeakMap<ColdSegment, Buffer>();
  #lent: { place: ColdPlace; bytes: Buffer }[] = [];
  #unexpected = 0;

  sealed(segment: ColdSegment, bytes: Buffer): void {
    this.#bytes.set(segment, bytes);
  }

  /** Loads values for searches and their indexes, in the next microtask. */
  coldKeys(keyspace: Keyspace): ColdKeys {
    const placeOf = (key: string): ColdPlace | null => {
      const bytes = Buffer.from(key, "latin1");
      const ref = withDatabase(keyspace, 0, () => keyspace.find(bytes, 0, bytes.length, 0));
      return ref === 0 ? null : keyspace.cold.placeOf(ref);
    };
    const loadKeys: ColdKeys["loadKeys"] = (keys, _isForClient, done) => {
      const places = [...keys].flatMap((key) => placeOf(key) ?? []);
      if (places.every((place) => this.#isLoaded(place))) return null;
      let isReleased = false;
      const release = (): void => void ((isReleased = true), this.#loads.delete(places));
      const load = { isDone: false, error: null, release };
      queueMicrotask(() => {
        if (isReleased) return;
        this.#loads.add(places);
        load.isDone = true;
        done();
      });
      return load;
    };
    const lackingBytes = (key: string): number => {
      const place = placeOf(key);
      return place === null || this.#isLoaded(place) ? 0 : place.lengthBytes;
    };
    return { lackingBytes, loadKeys };
  }

  #isLoaded(place: ColdPlace): boolean {
    return [...this.#loads].some((places) => places.some((other) => isSamePlace(place, other)));
  }

  read(place: ColdPlace): Buffer {
    const isSame = (other: ColdPlace): boolean => isSamePlace(place, other);
    const { offsetBytes, lengthBytes, segment } = place;
    const bytes = this.#bytes.get(segment)!.subarray(offsetBytes, offsetBytes + lengthBytes);
    const last = this.#lent.at(-1);
    if (this.needed === null || (last !== undefined && isSame(last.place))) return bytes;
    const isForeseen = this.needed.isIncomplete || this.needed.places.some(isSame);
    if (!isForeseen && !this.#isLoaded(place)) this.#unexpected++;
    this.#lent.push({ place, bytes });
    return bytes;
  }

  endRequest(request: Buffer): void {
    const name = JSON.stringify(request.toString("latin1", 0, 200));
    const [lent, unexpected] = [this.#lent, this.#unexpected];
    this.needed = null;
    this.#lent = [];
    this.#unexpected = 0;
    if (unexpected > 0) throw new Error(`${name} would have blocked on the disk`);
    if (lent.some(({ place, bytes }) => crc32(bytes) !== place.checksum)) {
      throw new Error(`${name} has written into a cold value`);
    }
  }
}
