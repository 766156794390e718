/**
 * Exports a value that is one run of bytes rather than a tree. Commands write into such a value in place, so the export
 * makes repeated passes over it and sends the blocks whose digests have changed.
 */
import { HAS_PAGES, type LiveEntries } from "../entries/live-entries.ts";
import type { EntryRef } from "../entries/ports.ts";
import { encodeStep, StepKind } from "./steps.ts";
import type { Chunk, ExportOptions, ValueExport } from "./value-export.ts";

const BLOCKS_PER_CHUNK = 8;
/** One call compares this many blocks at most. */
const COMPARED_BLOCKS_MAX = 128;

export class BytesExport implements ValueExport {
  readonly #live: LiveEntries;
  readonly #options: ExportOptions;
  /** The digests of the blocks that the receiver has. */
  readonly #digests: string[] = [];
  #hasBegun = false;
  /** Whether the value may have changed since the latest pass began. */
  #isChanged = true;
  #nextBlock = 0;
  /** The number of blocks in the current pass, or 0 between passes. */
  #blockCount = 0;

  constructor(live: LiveEntries, options: ExportOptions) {
    this.#live = live;
    this.#options = options;
  }

  suits(ref: EntryRef): boolean {
    return (this.#live.store.entries.typeByte(ref) & HAS_PAGES) === 0;
  }

  markChanged(): void {
    this.#isChanged = true;
  }

  nextChunk(ref: EntryRef, finishes: boolean): Chunk {
    const { entries } = this.#live.store;
    const { chunkBytes, digest } = this.#options;
    const blockBytes = Math.ceil(chunkBytes / BLOCKS_PER_CHUNK);
    const length = entries.valueLength(ref);
    const valueStart = entries.valueStart(ref);
    const value = entries.valueBuffer(ref).subarray(valueStart, valueStart + length);
    const capacityBytes = length + entries.idleBytes(ref);
    const steps = this.#hasBegun ? [] : [encodeStep(StepKind.BeginBytes)];
    this.#hasBegun = true;
    if (this.#blockCount === 0 && this.#isChanged) {
      this.#isChanged = false;
      this.#blockCount = Infinity;
    }
    // The pass never extends past a short block, because that would leave a hole at the receiver.
    this.#blockCount = Math.min(this.#blockCount, Math.ceil(length / blockBytes));
    const end = Math.min(this.#blockCount, this.#nextBlock + COMPARED_BLOCKS_MAX);
    const isIdle = this.#nextBlock >= end;
    let costBytes = 0;
    for (; this.#nextBlock < end && costBytes < chunkBytes; this.#nextBlock++) {
      const first = this.#nextBlock * blockBytes;
      const payload = value.subarray(first, first + blockBytes);
      const current = digest(payload);
      if (current === this.#digests[this.#nextBlock]) continue;
      this.#digests[this.#nextBlock] = current;
      steps.push(encodeStep(StepKind.Write, { first, second: capacityBytes, payload }));
      costBytes += steps.at(-1)!.length;
    }
    const endsPass = this.#nextBlock >= this.#blockCount;
    if (endsPass) this.#nextBlock = this.#blockCount = 0;
    const isCurrent = endsPass && !this.#isChanged;
    if (isCurrent && finishes) {
      steps.push(encodeStep(StepKind.Finish, { first: entries.typeByte(ref), second: length }));
    }
    return { steps, costBytes, endsPass, isCurrent, isIdle };
  }

  close(): void {}
}
