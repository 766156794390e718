/** Reads neighbouring values of a segment with one system call, because a call costs far more than the bytes of a page. */
import type { ColdPlace, SegmentRange } from "@ferrite/storage";
import { isIntact } from "./segment-files.ts";

export const JOINED_BYTES_MAX: number = 256 * 1024;
/** The unwanted bytes that may lie between two values of one read. */
export const GAP_BYTES_MAX: number = 16 * 1024;

export type ReadDone = (error: Error | null, bytes: Buffer | null) => void;

export interface JoinedReadsPorts {
  /** Reads and verifies a value, and repairs it if necessary. The result is null if no key has this place any more. */
  read(place: ColdPlace, done: ReadDone): void;
  /** Reads bytes without verifying them. */
  readRange(range: SegmentRange, done: (error: Error | null, bytes: Buffer) => void): void;
}

interface Wanted {
  readonly place: ColdPlace;
  readonly done: ReadDone;
}

export class JoinedReads {
  readonly #ports: JoinedReadsPorts;
  #wanted: Wanted[] = [];
  /** The reads that the receivers of one result add are started together. */
  #isDelivering = false;

  constructor(ports: JoinedReadsPorts) {
    this.#ports = ports;
  }

  /** The read begins with the next `start`. */
  add(place: ColdPlace, done: ReadDone): void {
    this.#wanted.push({ place, done });
  }

  start(): void {
    if (this.#isDelivering || this.#wanted.length === 0) return;
    const wanted = this.#wanted.toSorted(
      ({ place: a }, { place: b }) => a.segmentId - b.segmentId || a.offsetBytes - b.offsetBytes,
    );
    this.#wanted = [];
    let from = 0;
    for (let to = 1; to <= wanted.length; to++) {
      if (to < wanted.length && joins(wanted[from].place, wanted[to - 1].place, wanted[to].place))
        continue;
      if (to - from === 1) this.#ports.read(wanted[from].place, wanted[from].done);
      else this.#readTogether(wanted.slice(from, to));
      from = to;
    }
  }

  #readTogether(group: readonly Wanted[]): void {
    const { segment, offsetBytes } = group[0].place;
    const lengthBytes = endOf(group.at(-1)!.place) - offsetBytes;
    this.#ports.readRange({ segment, offsetBytes, lengthBytes }, (error, bytes) => {
      this.#isDelivering = true;
      for (const { place, done } of group) {
        // A view would keep the whole range in memory.
        const value = Buffer.allocUnsafeSlow(place.lengthBytes);
        if (error === null) bytes.copy(value, 0, place.offsetBytes - offsetBytes);
        if (error === null && isIntact(value, place.lengthBytes, place.checksum)) done(null, value);
        // The read of a single value reports the error, and repairs the value.
        else this.#ports.read(place, done);
      }
      this.#isDelivering = false;
      this.start();
    });
  }
}

function endOf({ offsetBytes, lengthBytes }: ColdPlace): number {
  return offsetBytes + lengthBytes;
}

function joins(first: ColdPlace, previous: ColdPlace, next: ColdPlace): boolean {
  return (
    next.segmentId === first.segmentId &&
    next.offsetBytes - endOf(previous) <= GAP_BYTES_MAX &&
    endOf(next) - first.offsetBytes <= JOINED_BYTES_MAX
  );
}
