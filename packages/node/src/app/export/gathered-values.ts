/**
 * Supplies cold values to a keyspace whose segments pass by once, in order. The pages of a collection are kept in memory
 * until the last of them has arrived.
 */
import type { ColdPlace, ColdValues, EntryRef, Keyspace } from "@ferrite/storage";
import {
  holdsValue,
  isIntact,
  keyAt,
  type OnLost,
  type SegmentContents,
} from "./segment-reading.ts";

interface Incomplete {
  partsLeft: number;
  /** By `nameOf`. Null if a part is lost. */
  parts: Map<string, Buffer> | null;
}

export class GatheredValues implements ColdValues {
  /** By segment ID, pairs of a key's entry and its page, or 0 for its whole value. */
  readonly #awaited = new Map<number, number[]>();
  /** Only for keys with several parts. */
  readonly #incomplete = new Map<EntryRef, Incomplete>();
  #segment: SegmentContents | null = null;
  /** The parts of the current key that were in earlier segments. */
  #earlier: ReadonlyMap<string, Buffer> | undefined;

  /** Nothing is written to this keyspace. */
  sealed(): void {}

  read(place: ColdPlace): Buffer {
    const { segment, bytes } = this.#segment!;
    if (place.segmentId !== segment.id) return this.#earlier!.get(nameOf(place))!;
    return bytes.subarray(place.offsetBytes, place.offsetBytes + place.lengthBytes);
  }

  /** Returns false if the value needs no segment. Otherwise `complete` yields the key later. */
  postpone({ cold }: Keyspace, ref: EntryRef): boolean {
    let count = 0;
    cold.forEachPlace(ref, ({ segmentId }, pageId) => {
      if (!this.#awaited.has(segmentId)) this.#awaited.set(segmentId, []);
      this.#awaited.get(segmentId)!.push(ref, pageId);
      count++;
    });
    if (count > 1) this.#incomplete.set(ref, { partsLeft: count, parts: new Map() });
    return count > 0;
  }

  /** Yields the keys that the next segment completes. Each is readable until the next is yielded. */
  *complete(keyspace: Keyspace, contents: SegmentContents, onLost: OnLost): Generator<EntryRef> {
    const { cold } = keyspace;
    const { segment, bytes } = (this.#segment = contents);
    const isPerfect = isIntact(segment, bytes);
    const awaited = this.#awaited.get(segment.id) ?? [];
    this.#awaited.delete(segment.id);
    for (let at = 0; at < awaited.length; at += 2) {
      const [ref, pageId] = [awaited[at], awaited[at + 1]];
      const key = this.#incomplete.get(ref);
      if (key?.parts === null) continue;
      const place = pageId === 0 ? cold.placeOf(ref)! : cold.pages.placeOf(pageId)!;
      if (!isPerfect && !holdsValue(bytes, place)) {
        if (key !== undefined) key.parts = null;
        onLost(keyAt(keyspace, ref));
      } else if (key !== undefined && --key.partsLeft > 0) {
        // A view would keep the whole segment in memory.
        key.parts.set(nameOf(place), Buffer.from(this.read(place)));
      } else {
        this.#earlier = key?.parts;
        this.#incomplete.delete(ref);
        yield ref;
      }
    }
  }
}

function nameOf({ segmentId, offsetBytes }: ColdPlace): string {
  return `${segmentId} ${offsetBytes}`;
}
