/**
 * The log on disk: segments behind each other, one record per sync. Synchronous, on the `FileSystem` port: in
 * production on the log's worker thread, in the simulator on a virtual disk.
 *
 * `append` only collects; `sync` writes what was collected as one record and makes it durable. Two rules recovery
 * builds on: a record is written only after the one before it is durable, and only over durable zeros.
 *
 * Errors: after `noSpace` and `noOpenFiles` call again later. What was begun then is made to its end first, with the same
 * bytes in the same places: of what was written since the last good sync nothing is known. Any other error is final.
 */
import type { HardState, Index, LogPosition as Position, Term } from "@ferrite/raft";
import { ActiveSegment } from "./active-segment.ts";
import { tagBytes } from "../encryption/aead.ts";
import type { AtRestKeys } from "../encryption/at-rest-keys.ts";
import { entriesSizeBytes, writeEntries } from "../formats/entry-codec.ts";
import type { EncodedEntries } from "../formats/entry-codec.ts";
import { StorageError, finalError, shortError, shortageOf } from "../errors.ts";
import type { FileSystem } from "../files/file-system.ts";
import { checkAtRestKeys } from "../encryption/file-envelope.ts";
import { hardStateBytesMax } from "../formats/hard-state-codec.ts";
import { openLogDirectory, removeSegment } from "./log-opening.ts";
import { logRandomOf, segmentBytesOf, voteFileOptions } from "./log-options.ts";
import type { LogOptions, LogRandom } from "./log-options.ts";
import type { KnownSegment, LogPosition } from "./log-recovery.ts";
import { prepareSegment } from "./next-segment.ts";
import type { LogWrite, RecoveredLog, Vote } from "../ports.ts";
import type { RecordBuilder } from "./record-builder.ts";
import { recordBodyBytesMax, sealExtentBytes } from "../formats/record-format.ts";
import { segmentFileName, segmentHeaderBytes } from "../formats/segment-format.ts";
import { SegmentReserve } from "./segment-reserve.ts";
import { VoteFile } from "./vote-file.ts";
import { copyShared } from "../formats/shared-copy.ts";
import { WaitingRecords } from "./waiting-records.ts";

/** Sizes of segments for a single large record are rounded up to this. */
const pageBytes = 4096;
/** How much faster than the second half of the active segment fills the next one is reserved. */
const reserveLead = 1.5;
/** Longest body of entries in one write. */
const entryBytesMax: number = recordBodyBytesMax - hardStateBytesMax - tagBytes;

export class SegmentedLog {
  readonly #fileSystem: FileSystem;
  readonly #options: LogOptions;
  readonly #segmentBytes: number;
  readonly #random: LogRandom;
  #keys: AtRestKeys | null;
  /** Oldest first; the last one is `#active`. */
  readonly #segments: KnownSegment[];
  #active: ActiveSegment;
  /** Segments whose files are open: the active one, and one that begins or ends. */
  readonly #open: Set<ActiveSegment>;
  #reserve: SegmentReserve;
  /** Since the last `prepare`. */
  #writtenBytes = 0;
  /** Last index, collected entries included. */
  #lastIndex: Index;
  /** What the written records hold. */
  #durable: { readonly index: Index; readonly term: Term; readonly hardState: HardState | null };
  readonly #waiting: WaitingRecords;
  readonly #votes: VoteFile | null;
  #rollWanted = false;
  /** Behind what position the log has to begin anew, as soon as there is room for that; null: it goes on. */
  #beginsAnewAt: Position | null;
  /** What is under way, step by step: each may be made again after a shortage, and none before its turn. */
  readonly #steps: (() => void)[] = [];
  #state: "open" | "failed" | "closed" = "open";

  /** Opens the log of a directory, or makes a new one. Throws `StorageError`. */
  static open(
    fileSystem: FileSystem,
    options: LogOptions,
  ): { readonly log: SegmentedLog; readonly recovered: RecoveredLog } {
    if (options.encryption) {
      checkAtRestKeys(options.encryption);
    }
    const { position, recovered } = openLogDirectory(fileSystem, options, logRandomOf(options));
    const log = SegmentedLog.resume(fileSystem, options, position);
    try {
      log.sync();
    } catch (error) {
      // A log that has to begin anew waits for room with that, as it does with writes.
      if (shortageOf(error) === null) {
        throw error;
      }
    }
    return { log, recovered };
  }

  /** Goes on where `position` (from `suspend`) says, without reading the log again. */
  static resume(fileSystem: FileSystem, options: LogOptions, position: LogPosition): SegmentedLog {
    return new SegmentedLog(fileSystem, options, position);
  }

  private constructor(fileSystem: FileSystem, options: LogOptions, position: LogPosition) {
    const number = position.active.number;
    const path = `${options.directory}/${segmentFileName(number)}`;
    this.#fileSystem = fileSystem;
    this.#options = options;
    this.#segmentBytes = segmentBytesOf(options);
    this.#random = logRandomOf(options);
    this.#keys = options.encryption ?? null;
    this.#segments = [...position.segments];
    const handle = fileSystem.open(path, "readWrite");
    this.#active = new ActiveSegment(handle, position.active, this.#random.bytes);
    this.#open = new Set([this.#active]);
    this.#reserve = new SegmentReserve(fileSystem, options.directory, number + 1);
    this.#beginsAnewAt = position.beginsAnewAt;
    this.#lastIndex = position.beginsAnewAt?.index ?? position.lastIndex;
    this.#durable = {
      index: position.lastIndex,
      term: position.lastTerm,
      hardState: position.hardState,
    };
    this.#waiting = new WaitingRecords(position.hardState, this.#segmentBytes);
    const votes = voteFileOptions(options);
    this.#votes = votes === null ? null : VoteFile.resume(fileSystem, votes);
  }

  /** Highest index of the log, entries that are not durable yet included. */
  get lastIndex(): Index {
    return this.#lastIndex;
  }

  /** Segments that hold records or the place for the next one; the reserved one not counted. */
  get segmentCount(): number {
    return this.#segments.length;
  }

  /**
   * Takes a write; `sync` makes it durable. When its first index is inside the log, the log is cut from there.
   *
   * Throws `logGap` or `limitExceeded`; then nothing was taken.
   */
  append(write: LogWrite): void {
    this.#checkOpen();
    const { entries, hardState } = write;
    const first = entries[0];
    if (first !== undefined) {
      const sizeBytes = entriesSizeBytes(entries);
      const builder = this.#builderFor(first.index, sizeBytes);
      writeEntries(builder.reserve(sizeBytes), builder.entriesAt, entries);
      this.#added(builder, {
        firstIndex: first.index,
        count: entries.length,
        lastTerm: entries.at(-1)!.term,
        sizeBytes,
      });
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

  /** Makes durable what was taken, usually with one write and one fdatasync. */
  sync(): void {
    this.#guarded(() => {
      this.#finishSteps();
      this.#beginAnew();
      for (let next = this.#waiting.take(); next !== null; next = this.#waiting.take()) {
        this.#writeRecord(next);
      }
    });
  }

  /** Makes a vote durable ahead of writes that wait for room. False when the log has no place for it beside itself. */
  keepVote(vote: Vote): boolean {
    return this.#guarded(() => {
      this.#votes?.note(vote);
      return this.#votes !== null;
    });
  }

  /**
   * Segments that begin from now on are encrypted with these. The one being written goes on as it is, unless it is not
   * encrypted: then the next record begins a new one. Throws `limitExceeded` when a key can not be used.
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

  /** Asks for a new segment, and so for a new data key: `prepare` begins it once it has reserved the space. */
  roll(): void {
    this.#rollWanted = true;
  }

  /** Whether a roll that was asked for is still to come: `prepare` has to be called until it is not. */
  get isRolling(): boolean {
    return this.#rollWanted;
  }

  /**
   * Reserves a slice of the next segment when it is time for one. True when another slice is due. To be called after
   * writes, so that the next segment is there when it is needed. Carries out a roll.
   */
  prepare(): boolean {
    return this.#guarded(() => {
      this.#finishSteps();
      this.#beginAnew();
      // The slice keeps up with what was written: what lacks at the end holds up one write.
      if (this.#reserve.reservedBytes < this.#reserveDueBytes()) {
        this.#reserve.step(this.#nextBytes(), this.#writtenBytes * this.#reservePace());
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

  /** Begins anew behind `position`: durably, everything before is void. Writes taken before are made durable first. */
  reset(position: Position): void {
    const { index, term } = position;
    if (this.#beginsAnewAt?.index !== index || this.#beginsAnewAt.term !== term) {
      this.sync();
      this.#beginsAnewAt = { index, term };
      this.#lastIndex = index;
    }
    this.sync();
  }

  /** Closes the files. Writes that were taken and not synced are dropped. */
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

  /** Closes the files and says where to go on. Nothing may be waiting for `sync` but a log's new beginning. */
  suspend(): LogPosition {
    const position: LogPosition = {
      segments: [...this.#segments],
      active: this.#active.end,
      lastIndex: this.#durable.index,
      lastTerm: this.#durable.term,
      hardState: this.#durable.hardState,
      beginsAnewAt: this.#beginsAnewAt,
    };
    this.close();
    return position;
  }

  /** The record that takes `sizeBytes` of entries from `index` on. */
  #builderFor(index: Index, sizeBytes: number): RecordBuilder {
    if (index < 1 || index > this.#lastIndex + 1) {
      throw new StorageError(
        "logGap",
        `An entry with index ${index} cannot follow index ${this.#lastIndex}`,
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

  #added(
    builder: RecordBuilder,
    entries: {
      readonly firstIndex: Index;
      readonly count: number;
      readonly lastTerm: Term;
      readonly sizeBytes: number;
    },
  ): void {
    builder.add(entries);
    this.#lastIndex = entries.firstIndex + entries.count - 1;
  }

  #writeRecord(builder: RecordBuilder): void {
    const isEncrypted = this.#keys !== null;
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
    this.#beginSegment(sizeBytes, { ...this.#durable, beginsAnew: false });
    this.#steps.push(
      () => previous.seal(),
      () => this.#leave(previous),
    );
    this.#finishSteps();
  }

  /** Carries out a new beginning that is due. */
  #beginAnew(): void {
    const position = this.#beginsAnewAt;
    if (position === null) {
      return;
    }
    const previous = this.#active;
    this.#beginSegment(this.#nextBytes(), { ...position, beginsAnew: true });
    this.#steps.push(
      () => this.#leave(previous),
      () => {
        while (this.#segments.length > 1) {
          this.#removeOldest();
        }
      },
      () => {
        this.#durable = { ...this.#durable, ...position };
        this.#beginsAnewAt = null;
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

  /** Reserves what is missing of the next segment; to begin it is the next step. */
  #beginSegment(sizeBytes: number, base: Position & { readonly beginsAnew: boolean }): void {
    const next = prepareSegment(this.#options, this.#reserve, {
      sizeBytes,
      end: this.#active.end,
      base: { baseIndex: base.index, baseTerm: base.term, beginsAnew: base.beginsAnew },
      hardState: this.#durable.hardState,
      keys: this.#keys,
      random: this.#random,
    });
    this.#open.add(next);
    this.#steps.push(
      () => next.writeHeader(),
      () => {
        this.#active = next;
        this.#rollWanted = false;
        this.#segments.push({ number: next.number, lastIndex: base.index });
        const { directory } = this.#options;
        this.#reserve = new SegmentReserve(this.#fileSystem, directory, next.number + 1);
      },
    );
  }

  /** The log goes on without it. */
  #leave(segment: ActiveSegment): void {
    segment.close();
    this.#open.delete(segment);
  }

  /** Size of the next segment: each is twice as large as the one before, up to what is set (`firstSegmentBytes`). */
  #nextBytes(): number {
    return Math.min(this.#segmentBytes, this.#active.sizeBytes * 2);
  }

  /** How much of the next segment should be reserved by now: nothing before the active one is half full. */
  #reserveDueBytes(): number {
    if (this.#rollWanted) {
      return this.#nextBytes();
    }
    const beyondHalfBytes = Math.max(0, this.#active.endBytes - this.#active.sizeBytes / 2);
    return Math.min(this.#nextBytes(), beyondHalfBytes * this.#reservePace());
  }

  /** Bytes that are reserved for each that is written. */
  #reservePace(): number {
    return (reserveLead * this.#nextBytes()) / (this.#active.sizeBytes / 2);
  }

  #checkOpen(): void {
    if (this.#state !== "open") {
      throw new StorageError("closed", `The log in ${this.#options.directory} is ${this.#state}`);
    }
  }

  /** After any error but a shortage the log takes nothing more: what the kernel kept is not known. */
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
