/** Records that wait to be written, oldest first; the last one is being filled. */
import type { HardState, Index } from "@ferrite/raft";
import { RecordBuilder } from "./record-builder.ts";

/** A batched record is limited to this fraction (1 / n) of a segment, so that little space is wasted at the segment's end. */
const recordsPerSegmentMin = 4;

export class WaitingRecords {
  readonly #recordBytesMax: number;
  /** Never empty. */
  readonly #builders: RecordBuilder[];
  /** Whether the first record is being written. It must not change then, because parts of it may be on disk. */
  #isUnderWay = false;

  constructor(hardState: HardState | null, segmentBytes: number) {
    this.#recordBytesMax = segmentBytes / recordsPerSegmentMin;
    this.#builders = [new RecordBuilder(hardState)];
  }

  /** Returns the record that will hold `sizeBytes` of entries from `index` on. A record's entries must be consecutive. */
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

  /** Returns the oldest record and freezes it until `written` is called. Returns null if none is waiting. */
  take(): RecordBuilder | null {
    const [oldest] = this.#builders;
    this.#isUnderWay = oldest.hasContent;
    return oldest.hasContent ? oldest : null;
  }

  /** Called when the record from `take` is durable. */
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
