/**
 * With `SPILL_ALL=1`, the command tests move every eligible value to a segment after each request. They then also fail
 * if a command writes into a cold value, or reads one that a node would not have loaded in advance.
 */
import { crc32 } from "node:zlib";
import type { ColdPlace, ColdSegment, ColdValues } from "@ferrite/storage";
import type { NeededValues } from "../../../src/engine/state-machine/needed-values.ts";

export const SPILLS_ALL = process.env["SPILL_ALL"] === "1";

export class CheckedSegments implements ColdValues {
  /** What the running request is expected to read. Null between requests. */
  needed: NeededValues | null = null;
  readonly #bytes = new WeakMap<ColdSegment, Buffer>();
  #lent: { place: ColdPlace; bytes: Buffer }[] = [];
  #unexpected = 0;

  sealed(segment: ColdSegment, bytes: Buffer): void {
    this.#bytes.set(segment, bytes);
  }

  read(place: ColdPlace): Buffer {
    const isSame = (other: ColdPlace): boolean =>
      other.segmentId === place.segmentId && other.offsetBytes === place.offsetBytes;
    const { offsetBytes, lengthBytes, segment } = place;
    const bytes = this.#bytes.get(segment)!.subarray(offsetBytes, offsetBytes + lengthBytes);
    const last = this.#lent.at(-1);
    if (this.needed === null || (last !== undefined && isSame(last.place))) return bytes;
    if (!this.needed.isIncomplete && !this.needed.places.some(isSame)) this.#unexpected++;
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
