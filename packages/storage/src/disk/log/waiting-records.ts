/** Records that wait to be written, oldest first; the last one is being filled. */
import type { HardState, Index } from "@ferrite/raft";
import { RecordBuilder } from "./record-builder.ts";

/** Writes are collected into records of at most this part of a segment, so that little of its end is wasted. */
const recordsPerSegmentMin = 4;

export class WaitingRecords {
  readonly #recordBytesMax: number;
  /** Never empty. */
  readonly #builders: RecordBuilder[];
  /** The first one is being written: it stays as it is, as parts of it may be on the disk. */
  #isUnderWay = false;

  constructor(hardState: HardState | null, segmentBytes: number) {
    this.#recordBytesMax = segmentBytes / recordsPerSegmentMin;
    this.#builders = [new RecordBuilder(hardState)];
  }

  /** The record that takes `sizeBytes` of entries from `index` on. A record's entries follow each other. */
  builderFor(index: Index, sizeBytes: number): RecordBuilder {
    const current = this.#current();
    const fits =
      current.entryCount === 0 ||
      (current.continuesAt(index) && current.entryBytes + sizeBytes <= this.#recordBytesMax);
    return fits ? current : this.#next(current);
  }

  setHardState(hardState: HardState): void {
    this.#current().setHardState(hardState);
  }

  /** The oldest one, from now on unchanged until it is `written`; null when nothing waits. */
  take(): RecordBuilder | null {
    const [oldest] = this.#builders;
    this.#isUnderWay = oldest.hasContent;
    return oldest.hasContent ? oldest : null;
  }

  /** The one that was taken is on the disk. */
  written(): void {
    this.#isUnderWay = false;
    if (this.#builders.length > 1) {
      this.#builders.shift();
    } else {
      this.#builders[0].clear();
    }
  }

  #current(): RecordBuilder {
    const last = this.#builders.at(-1)!;
    return this.#isUnderWay && this.#builders.length === 1 ? this.#next(last) : last;
  }

  #next({ hardState }: RecordBuilder): RecordBuilder {
    const next = new RecordBuilder(hardState);
    this.#builders.push(next);
    return next;
  }
}
