/**
 * With `SPILL_ALL=1`, the command tests move every eligible value to a segment after each request. They then also fail
 * if a command writes into a cold value.
 */
import { crc32 } from "node:zlib";
import type { ColdPlace, ColdSegment, ColdValues, Keyspace } from "@ferrite/storage";
import { ColdWait, type ColdWaitPorts } from "../../../src/cluster/replica/tiering/cold-wait.ts";
import type { PlacesLoad } from "../../../src/cluster/replica/tiering/value-loader.ts";
import { withDatabase } from "../../../src/engine/commands/arguments/database.ts";
import type { ColdKeys } from "../../../src/engine/commands/views/cold-keys.ts";

export const SPILLS_ALL = process.env["SPILL_ALL"] === "1";

function isSamePlace(one: ColdPlace, other: ColdPlace): boolean {
  return one.segmentId === other.segmentId && one.offsetBytes === other.offsetBytes;
}

export class CheckedSegments implements ColdValues {
  /** Counts the reads of on-disk values that had not been loaded beforehand. */
  blockingReads = 0;
  /**
   * `pinnedBytesMax` limits the bytes that one search may pin. `loadedBytesMax` records the most that any search has loaded at a
   * time.
   */
  pinnedBytesMax: number = Infinity;
  loadedBytesMax = 0;
  readonly #attempts: ColdWaitPorts["attempts"] = { current: null };
  /** The locations of the values that `coldKeys` has loaded. */
  readonly #loads = new Set<readonly ColdPlace[]>();
  readonly #bytes = new Map<number, Buffer>();
  #lent: { place: ColdPlace; bytes: Buffer }[] = [];

  sealed(segment: ColdSegment, bytes: Buffer): void {
    this.#bytes.set(segment.id, Buffer.from(bytes));
  }

  /** Loads values for searches and their indexes, in the next microtask. */
  coldKeys(keyspace: Keyspace): ColdKeys {
    const attempts = this.#attempts;
    const placesOf = (key: string): ColdPlace[] => {
      const bytes = Buffer.from(key, "latin1");
      const ref = withDatabase(keyspace, 0, () => keyspace.find(bytes, 0, bytes.length, 0));
      const places: ColdPlace[] = [];
      if (ref !== 0) keyspace.cold.forEachPlace(ref, (place) => places.push(place));
      return places;
    };
    return {
      lackingBytes: (key) =>
        placesOf(key).reduce((sum, one) => sum + (this.#isLoaded(one) ? 0 : one.lengthBytes), 0),
      loadKeys: (keys, _isForClient, done) => {
        const places = [...keys].flatMap(placesOf);
        return places.every((place) => this.#isLoaded(place)) ? null : this.#load(places, done);
      },
      newWait: () =>
        new ColdWait({
          attempts,
          bytesMax: () => this.pinnedBytesMax,
          load: (places, done, earlier) => {
            const bytes = places.reduce((sum, { lengthBytes }) => sum + lengthBytes, 0);
            this.loadedBytesMax = Math.max(this.loadedBytesMax, bytes);
            earlier?.release();
            return this.#load(places, done);
          },
          readOnward: () => undefined,
          used: () => undefined,
        }),
      get attempt() {
        return attempts.current;
      },
      blocking: (run) => {
        const { current } = attempts;
        attempts.current = null;
        try {
          run();
        } finally {
          attempts.current = current;
        }
      },
    };
  }

  #load(places: readonly ColdPlace[], done: () => void): PlacesLoad {
    let isReleased = false;
    const release = (): void => void ((isReleased = true), this.#loads.delete(places));
    const load = { isDone: false, error: null, failures: null, release };
    queueMicrotask(() => {
      if (isReleased) return;
      this.#loads.add(places);
      load.isDone = true;
      done();
    });
    return load;
  }

  #isLoaded(place: ColdPlace): boolean {
    return [...this.#loads].some((places) => places.some((other) => isSamePlace(place, other)));
  }

  expect(place: ColdPlace): boolean {
    const wait = this.#attempts.current;
    if (!this.#isLoaded(place)) return wait?.expect(place) === true;
    wait?.found(place, this.#bytesAt(place));
    return false;
  }

  read(place: ColdPlace): Buffer {
    const wait = this.#attempts.current;
    const bytes = this.#bytesAt(place);
    if (!this.#isLoaded(place)) {
      wait?.missed(place);
      this.blockingReads++;
    }
    wait?.found(place, bytes);
    const last = this.#lent.at(-1);
    if (last === undefined || !isSamePlace(place, last.place)) this.#lent.push({ place, bytes });
    return bytes;
  }

  #bytesAt({ offsetBytes, lengthBytes, segment }: ColdPlace): Buffer {
    return this.#bytes.get(segment.id)!.subarray(offsetBytes, offsetBytes + lengthBytes);
  }

  endRequest(request: Buffer): void {
    const name = JSON.stringify(request.toString("latin1", 0, 200));
    const lent = this.#lent;
    this.#lent = [];
    if (lent.some(({ place, bytes }) => crc32(bytes) !== place.checksum)) {
      throw new Error(`${name} has written into a cold value`);
    }
  }
}
