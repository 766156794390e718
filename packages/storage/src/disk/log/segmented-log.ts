/**
 * The write-ahead log: a sequence of segments with one record per sync. It is synchronous and uses the `FileSystem`
 * port, on the log's worker thread in production and on a virtual disk in the simulator.
 *
 * `append` only buffers, and `sync` writes the buffered data as a durable record. Recovery relies on two rules: a
 * record is written only after the previous one is durable, and only over durable zeros.
 *
 * After a shortage (`noSpace` or `noOpenFiles`), retry later. The interrupted operation is then completed first, with
 * the same bytes at the same offsets, because the state of everything written since the last successful sync is
 * unknown. Any other error is fatal.
 */
import type { HardState, Index, LogPosition as Position, Term } from "@ferrite/raft";
import { ActiveSegment, prepareSegment } from "./active-segment.ts";
import { SegmentReserve } from "./segment-reserve.ts";
import { tagBytes } from "../encryption/aead.ts";
import {
  checkAtRestKeys,
  randomBytesOfThisMachine,
  type AtRestKeys,
} from "../encryption/file-envelope.ts";
import {
  entriesSizeBytes,
  writeEntries,
  copyShared,
  hardStateBytesMax,
  type EncodedEntries,
} from "../formats/record-contents.ts";
import { StorageError, finalError, shortError, shortageOf } from "../errors.ts";
import type { FileSystem } from "../files/file-system.ts";
import { openLogDirectory, removeSegment } from "./log-opening.ts";
import { segmentBytesOf, voteFileOptions, type LogOptions } from "./log-options.ts";
import type { KnownSegment, LogPosition } from "./log-recovery.ts";
import type { LogWrite, RecoveredLog, Vote } from "../ports.ts";
import { WaitingRecords, type RecordBuilder, type AddedEntries } from "./record-builder.ts";
import { recordBodyBytesMax, sealExtentBytes } from "../formats/record-format.ts";
import { segmentFileName, segmentHeaderBytes } from "../formats/segment-format.ts";
import { VoteFile } from "./vote-file.ts";

/** Sizes of segments for a single large record are rounded up to this. */
const pageBytes = 4096;
/** Preallocation runs this much faster than is needed to finish by the time the active segment is full. */
const reserveLead = 1.5;
/** The most bytes of entries in one write. */
const entryBytesMax = recordBodyBytesMax - hardStateBytesMax - tagBytes;

export class SegmentedLog {
  readonly #fileSystem: FileSystem;
  readonly #options: LogOptions;
  readonly #segmentBytes: number;
  #keys: AtRestKeys | null;
  /** Oldest first; the last one is `#active`. */
  readonly #segments: KnownSegment[];
  #active: ActiveSegment;
  /** Segments with open files: the active one and, during a roll to the next segment, its successor or predecessor. */
  readonly #open: Set<ActiveSegment>;
  readonly #reserve: SegmentReserve;
  /** The bytes written since the last `prepare`. */
  #writtenBytes = 0;
  /** The last index, including buffered entries. */
  lastIndex: Index;
  /** The state of the log as of the last durable record. */
  #durable: { readonly index: Index; readonly term: Term; readonly hardState: HardState | null };
  readonly #waiting: WaitingRecords;
  readonly #votes: VoteFile | null;
  #rollWanted = false;
  /** The position of a pending reset, which may be waiting for disk space, or null. */
  #resetIndex: Position | null;
  /** The remaining steps of the current operation. They run in order, and each can be retried after a shortage. */
  readonly #steps: (() => void)[] = [];
  #state: "open" | "failed" | "closed" = "open";

  /** Opens the log in a directory, or creates one. Throws `StorageError`. */
  static open(
    fileSystem: FileSystem,
    options: LogOptions,
  ): { readonly log: SegmentedLog; readonly recovered: RecoveredLog } {
    if (options.encryption) {
      checkAtRestKeys(options.encryption);
    }
    const { position, recovered } = openLogDirectory(fileSystem, options);
    const log = new SegmentedLog(fileSystem, options, position);
    try {
      log.sync();
    } catch (error) {
      // A pending reset waits for disk space like any write, so a shortage does not fail the open.
      if (shortageOf(error) === null) {
        throw error;
      }
    }
    return { log, recovered };
  }

  /** Resumes at a position from `suspend`, without reading the log again. */
  constructor(fileSystem: FileSystem, options: LogOptions, position: LogPosition) {
    const number = position.active.number;
    const path = `${options.directory}/${segmentFileName(number)}`;
    this.#fileSystem = fileSystem;
    this.#options = options;
    this.#segmentBytes = segmentBytesOf(options);
    this.#keys = options.encryption ?? null;
    this.#segments = [...position.segments];
    const handle = fileSystem.open(path, "readWrite");
    this.#active = new ActiveSegment(
      handle,
      position.active,
      options.randomBytes ?? randomBytesOfThisMachine,
    );
    this.#open = new Set([this.#active]);
    this.#reserve = new SegmentReserve(fileSystem, options.directory, number + 1);
    this.#resetIndex = position.resetIndex;
    this.lastIndex = position.resetIndex?.index ?? position.lastIndex;
    const { lastIndex: index, lastTerm: term, hardState } = position;
    this.#durable = { index, term, hardState };
    this.#waiting = new WaitingRecords(position.hardState, this.#segmentBytes);
    const votes = voteFileOptions(options);
    this.#votes = votes === null ? null : VoteFile.resume(fileSystem, votes);
  }

  /** The number of segments, including the active one but not the preallocated one. */
  get segmentCount(): number {
    return this.#segments.length;
  }

  /**
   * Buffers a write until `sync`. If its entries overlap the log, the log is truncated from their first index.
   *
   * Throws `logGap` or `limitExceeded`, in which case nothing was buffered.
   */
  append(write: LogWrite): void {
    this.#checkOpen();
    const { entries, hardState } = write;
    const first = entries[0];
    if (first !== undefined) {
      const sizeBytes = entriesSizeBytes(entries);
      const builder = this.#builderFor(first.index, sizeBytes);
      writeEntries(builder.reserve(sizeBytes), builder.entriesAt, entries);
      const lastTerm = entries.at(-1)!.term;
      this.#added(builder, { firstIndex: first.index, count: entries.length, lastTerm, sizeBytes });
    }
    if (hardState !== null) {
      this.#waiting.setHardState(hardState);
    }
  }

  /** `append` for entries that were encoded elsewhere; their bytes are copied. */
  appendEncoded(hardState: HardState | null, entries: EncodedEntries | null): void {
    this.#checkOpen();
    if (entries !== null) {
      const sizeBytes = entries.bytes.length;
      const builder = this.#builderFor(entries.firstIndex, sizeBytes);
      copyShared(entries.bytes, builder.reserve(sizeBytes), builder.entriesAt);
      this.#added(builder, { ...entries, sizeBytes });
    }
    if (hardState !== null) {
      this.#waiting.setHardState(hardState);
    }
  }

  /** Makes the buffered writes durable, usually with one write and one fdatasync. */
  sync(): void {
    this.#guarded(() => {
      this.#finishSteps();
      this.#startOver();
      for (let next = this.#waiting.take(); next !== null; next = this.#waiting.take()) {
        this.#writeRecord(next);
      }
    });
  }

  /** Persists a vote ahead of writes that wait for disk space. Returns false if the log has no vote file. */
  keepVote(vote: Vote): boolean {
    return this.#guarded(() => {
      this.#votes?.note(vote);
      return this.#votes !== null;
    });
  }

  /**
   * Encrypts new segments with `keys`. The active segment keeps its key, but if it is unencrypted, the next record starts a new
   * segment. Throws `limitExceeded` for an invalid key.
   */
  useKeys(keys: AtRestKeys): void {
    checkAtRestKeys(keys);
    this.#checkOpen();
    this.#keys = keys;
    const votes = this.#votes;
    if (votes !== null) {
      votes.useKeys(keys);
      this.#steps.push(() => votes.sync());
    }
  }

  /** Requests a new segment, and with it a new data key. `prepare` starts it once its space is preallocated. */
  roll(): void {
    this.#rollWanted = true;
  }

  /** Whether a requested roll is pending. The caller must keep calling `prepare` until this is false. */
  get isRolling(): boolean {
    return this.#rollWanted;
  }

  /**
   * Preallocates a slice of the next segment if one is due, and completes a pending roll. Returns true if another slice is due. Call it
   * after writes, so that the next segment is ready in time.
   */
  prepare(): boolean {
    return this.#guarded(() => {
      this.#finishSteps();
      this.#startOver();
      if (!this.#reserve.hasLargeRecords) this.#active.zeroAhead();
      // The slice is proportional to the bytes written, because any shortfall delays the write that needs the next segment.
      if (this.#reserve.reservedBytes < this.#reserveDueBytes()) {
        this.#reserve.step(this.#nextBytes(), this.#writtenBytes * this.#reserveRatio());
      }
      this.#writtenBytes = 0;
      const isDue = this.#reserve.reservedBytes < this.#reserveDueBytes();
      if (this.#rollWanted && !isDue) {
        this.#roll(this.#nextBytes());
        return false;
      }
      return isDue;
    });
  }

  /** Removes segments that hold only entries up to `index`. The one being written stays. */
  compact(index: Index): void {
    let isRemoved = true;
    while (isRemoved) {
      isRemoved = this.compactOldest(index);
    }
  }

  /** One step of `compact`. False when there was no such segment. */
  compactOldest(index: Index): boolean {
    return this.#guarded(() => {
      const isCovered = this.#segments.length > 1 && this.#segments[0].lastIndex <= index;
      if (isCovered) {
        this.#removeOldest();
      }
      return isCovered;
    });
  }

  /** Durably discards the log and restarts it after `position`. Buffered writes are synced first. */
  reset(position: Position): void {
    const { index, term } = position;
    if (this.#resetIndex?.index !== index || this.#resetIndex.term !== term) {
      this.sync();
      this.#resetIndex = { index, term };
      this.lastIndex = index;
    }
    this.sync();
  }

  /** Closes the files and drops any unsynced writes. */
  close(): void {
    if (this.#state !== "closed") {
      this.#state = "closed";
      for (const segment of this.#open) {
        segment.close();
      }
      this.#reserve.close();
      this.#votes?.close();
    }
  }

  /** Closes the files and returns the position for a new instance. No write may be waiting for `sync`, but a reset may be pending. */
  suspend(): LogPosition {
    const position: LogPosition = {
      segments: [...this.#segments],
      active: this.#active.end,
      lastIndex: this.#durable.index,
      lastTerm: this.#durable.term,
      hardState: this.#durable.hardState,
      resetIndex: this.#resetIndex,
    };
    this.close();
    return position;
  }

  /** Returns the record that will hold `sizeBytes` of entries from `index` on. */
  #builderFor(index: Index, sizeBytes: number): RecordBuilder {
    if (index < 1 || index > this.lastIndex + 1) {
      throw new StorageError(
        "logGap",
        `An entry with index ${index} cannot follow index ${this.lastIndex}`,
      );
    }
    if (sizeBytes > entryBytesMax) {
      throw new StorageError(
        "limitExceeded",
        `One write to the log has ${sizeBytes} bytes; at most ${entryBytesMax} are allowed`,
      );
    }
    return this.#waiting.builderFor(index, sizeBytes);
  }

  #added(builder: RecordBuilder, entries: AddedEntries): void {
    builder.add(entries);
    this.lastIndex = entries.firstIndex + entries.count - 1;
  }

  #writeRecord(builder: RecordBuilder): void {
    const isEncrypted = this.#keys !== null;
    this.#reserve.noteRecord(builder.entryBytes);
    if (!this.#active.fits(builder) || this.#active.isEncrypted !== isEncrypted) {
      const neededBytes = segmentHeaderBytes + builder.extentBytes(isEncrypted) + sealExtentBytes;
      const pages = Math.ceil(neededBytes / pageBytes);
      this.#roll(Math.max(this.#nextBytes(), pages * pageBytes));
    }
    this.#steps.push(
      () => {
        if (builder.hardState !== null) {
          this.#votes?.note(builder.hardState);
        }
      },
      () => this.#active.write(builder),
      () => this.#written(builder),
    );
    this.#finishSteps();
  }

  #written(builder: RecordBuilder): void {
    let { index, term } = this.#durable;
    if (builder.entryCount > 0) {
      index = builder.firstIndex + builder.entryCount - 1;
      term = builder.lastTerm;
      const known = this.#segments.pop()!;
      this.#segments.push({ ...known, lastIndex: Math.max(known.lastIndex, index) });
    }
    this.#durable = { index, term, hardState: builder.hardState };
    this.#writtenBytes += builder.extentBytes(this.#active.isEncrypted);
    this.#waiting.written();
  }

  #roll(sizeBytes: number): void {
    const previous = this.#active;
    this.#beginSegment(sizeBytes, { ...this.#durable, resetsLog: false });
    this.#steps.push(
      () => previous.seal(),
      () => this.#leave(previous),
    );
    this.#finishSteps();
  }

  /** Carries out a pending reset. */
  #startOver(): void {
    const position = this.#resetIndex;
    if (position === null) {
      return;
    }
    const previous = this.#active;
    this.#beginSegment(this.#nextBytes(), { ...position, resetsLog: true });
    this.#steps.push(
      () => this.#leave(previous),
      () => {
        while (this.#segments.length > 1) {
          this.#removeOldest();
        }
      },
      () => {
        this.#durable = { ...this.#durable, ...position };
        this.#resetIndex = null;
      },
    );
    this.#finishSteps();
  }

  #removeOldest(): void {
    removeSegment(this.#fileSystem, this.#options.directory, this.#segments[0].number);
    this.#segments.shift();
  }

  #finishSteps(): void {
    for (let step = this.#steps[0]; step !== undefined; step = this.#steps[0]) {
      step();
      this.#steps.shift();
    }
  }

  /** Finishes preallocating the next segment, and queues the steps that make it the active one. */
  #beginSegment(sizeBytes: number, base: Position & { readonly resetsLog: boolean }): void {
    const next = prepareSegment(this.#options, this.#reserve, {
      sizeBytes,
      end: this.#active.end,
      base: { baseIndex: base.index, baseTerm: base.term, resetsLog: base.resetsLog },
      hardState: this.#durable.hardState,
      keys: this.#keys,
    });
    this.#open.add(next);
    this.#steps.push(
      () => next.writeHeader(),
      () => {
        this.#active = next;
        this.#rollWanted = false;
        this.#segments.push({ number: next.number, lastIndex: base.index });
        next.zeroedBytes = this.#reserve.zeroedBytes;
        this.#reserve.advance();
      },
    );
  }

  /** Closes a segment that is no longer active. */
  #leave(segment: ActiveSegment): void {
    segment.close();
    this.#open.delete(segment);
  }

  /** Segment sizes double from `firstSegmentBytes` up to the configured size. */
  #nextBytes(): number {
    return Math.min(this.#segmentBytes, this.#active.sizeBytes * 2);
  }

  /** How much of the next segment should be reserved by now: nothing before the active one is half full. */
  #reserveDueBytes(): number {
    if (this.#rollWanted) {
      return this.#nextBytes();
    }
    const beyondHalfBytes = Math.max(0, this.#active.endBytes - this.#active.sizeBytes / 2);
    return Math.min(this.#nextBytes(), beyondHalfBytes * this.#reserveRatio());
  }

  /** The bytes to preallocate per byte written. */
  #reserveRatio(): number {
    return (reserveLead * this.#nextBytes()) / (this.#active.sizeBytes / 2);
  }

  #checkOpen(): void {
    if (this.#state !== "open") {
      throw new StorageError("closed", `The log in ${this.#options.directory} is ${this.#state}`);
    }
  }

  /** After any error other than a shortage, the log rejects all calls, because the state of the page cache is unknown. */
  #guarded<T>(action: () => T): T {
    this.#checkOpen();
    const { directory } = this.#options;
    try {
      return action();
    } catch (error) {
      const shortage = shortageOf(error);
      if (shortage !== null) {
        throw shortError(shortage, `the log in ${directory}`, error);
      }
      this.#state = "failed";
      throw finalError(`The log in ${directory}`, error);
    }
  }
}
