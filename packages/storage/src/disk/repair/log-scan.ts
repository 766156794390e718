/**
 * Salvages what it can from a log that recovery rejects, without modifying it. Recovery stops at the first error, but this
 * scan continues. Intact later records show where the log ended and how the node voted, even though the entries between are lost.
 *
 *      record 1   record 2   record 3   record 4   record 5
 *      | intact  | intact  | corrupt  |  intact  | intact  |
 *      |<-- the run ------>|  gap                |<- where the log ended, and its newest vote
 *
 * A *run* is a gap-free sequence of entries that follows the snapshot. After a gap, a new run starts only with a record that connects
 * directly to the snapshot. A lost record may have truncated the log and written other entries, so later records need not continue
 * earlier ones.
 */
import type { Entry, HardState, Index, LogPosition, Term } from "@ferrite/raft";
import { lastTermOf, readEntries, decodeHardState } from "../formats/record-contents.ts";
import type { StorageErrorPlace, Damage } from "../errors.ts";
import type { FileSystem } from "../files/file-system.ts";
import type { LogOptions } from "../log/log-options.ts";
import type { RecordHeader } from "../formats/record-format.ts";
import { scanCorruptSegments, type SegmentFindings } from "./segment-scan.ts";
import type { OpenedSegmentHeader } from "../formats/segment-format.ts";

/** A gap-free sequence of entries after the snapshot, as the log held it at some time. */
export interface Run {
  readonly entries: readonly Entry[];
  readonly last: LogPosition;
  /** The commit index as of the run's end. Entries up to it are never overwritten. */
  readonly commit: Index;
  /** Whether the run has a different term at the snapshot's index, and so belongs to a history that was never committed. */
  readonly contradictsSnapshot: boolean;
}

export interface LogScan {
  /** Numbers of all segments, oldest first. */
  readonly segments: readonly number[];
  /** In the order found. Empty if the log is intact. */
  readonly damages: readonly Damage[];
  /** The newest run, or null if none connects to the snapshot. */
  readonly run: Run | null;
  /** Whether the run reaches the end of the log, so that any corruption precedes it. */
  readonly isWhole: boolean;
  /** The end of the log. A field is null if only lost records could supply it. */
  readonly last: { readonly index: Index | null; readonly term: Term | null };
  /** The newest hard state, or undefined if the records that held it are lost. */
  readonly hardState: HardState | null | undefined;
}

/**
 * Throws `StorageError` for problems other than corruption: `foreignCluster`, `foreignGroup`, `unknownVersion`, `encrypted`,
 * `notEncrypted`, `missingKey` and `wrongKey`.
 */
export function scanCorruptLog(fileSystem: FileSystem, options: LogOptions): LogScan {
  const surveyor = new Surveyor(options.after ?? { index: 0, term: 0 });
  const segments = scanCorruptSegments(fileSystem, options, surveyor);
  return surveyor.result(segments);
}

interface OpenRun {
  readonly entries: Entry[];
  lastIndex: Index;
  lastTerm: Term;
  commit: Index;
  /** The term of the entry at the snapshot's index, or null if the run does not include it. */
  termAtAfter: Term | null;
}

const unknownEnd: LogScan["last"] = { index: null, term: null };

class Surveyor implements SegmentFindings {
  readonly #after: LogPosition;
  readonly #damages: Damage[] = [];
  /** The current run, or null after a gap. */
  #run: OpenRun | null = null;
  /** The newest run that a gap has ended. */
  #endedRun: Run | null = null;
  #last: LogScan["last"] = unknownEnd;
  #hardState: HardState | null | undefined = undefined;
  /** True until the first segment or gap is seen. */
  #isFirst = true;

  constructor(after: LogPosition) {
    this.#after = after;
  }

  result(segments: readonly number[]): LogScan {
    if (this.#isFirst) {
      // No segment was found. Only a log that failed to open is scanned, so its entries count as lost.
      this.#lose(null);
    }
    const open = this.#run === null ? null : this.#closed(this.#run);
    return {
      segments,
      damages: this.#damages,
      run: open ?? this.#endedRun,
      isWhole: open !== null,
      last: this.#last,
      hardState: this.#hardState,
    };
  }

  segment(header: OpenedSegmentHeader): void {
    const { baseIndex, baseTerm, resetsLog } = header;
    if (resetsLog) {
      this.#run = null;
      this.#endedRun = null;
    }
    const continues = this.#run !== null && this.#run.lastIndex === baseIndex;
    if (!continues) {
      this.#endRun();
      // The snapshot reaches this segment's base index, so a run can start here without a gap.
      if (baseIndex <= this.#after.index) {
        this.#run = newRun({ index: baseIndex, term: baseTerm }, this.#after);
      }
    }
    this.#isFirst = false;
    this.#last = { index: baseIndex, term: baseTerm };
    this.#noteHardState(header.hardState);
  }

  record(header: RecordHeader, body: Uint8Array, place: StorageErrorPlace): void {
    const entriesEnd = body.length - header.hardStateBytes;
    const hardState = entriesEnd < 0 ? undefined : decodeHardState(body.subarray(entriesEnd));
    const entries = body.subarray(0, Math.max(0, entriesEnd));
    const lastTerm = lastTermOf(entries, header.entryCount);
    const isReadable =
      hardState !== undefined && (lastTerm !== -1 || entries.length + header.entryCount === 0);
    if (!isReadable) {
      this.gap({ ...place, reason: "a log record cannot be read" }, header);
      return;
    }
    if (header.entryCount > 0) {
      this.#entries(header, entries, lastTerm);
    }
    this.#noteHardState(hardState ?? this.#hardState ?? null);
  }

  #entries(header: RecordHeader, bytes: Uint8Array, lastTerm: Term): void {
    const { firstIndex, entryCount } = header;
    if (this.#run === null && firstIndex <= this.#after.index + 1) {
      this.#run = newRun({ index: firstIndex - 1, term: 0 }, null);
    }
    const run = this.#run;
    if (run !== null) {
      const { index: afterIndex } = this.#after;
      run.entries.length = Math.max(0, Math.min(run.entries.length, firstIndex - afterIndex - 1));
      if (firstIndex <= afterIndex) {
        run.termAtAfter = null;
      }
      // A copy: views of the whole segment would keep all of it in memory.
      readEntries(bytes.slice(), { index: firstIndex, count: entryCount }, (entry) => {
        if (entry.index > afterIndex) {
          run.entries.push(entry);
        } else if (entry.index === afterIndex) {
          run.termAtAfter = entry.term;
        }
      });
      run.lastIndex = firstIndex + entryCount - 1;
      run.lastTerm = lastTerm;
    }
    this.#last = { index: firstIndex + entryCount - 1, term: lastTerm };
  }

  #noteHardState(hardState: HardState | null): void {
    this.#hardState = hardState;
    if (this.#run !== null && hardState !== null) {
      this.#run.commit = hardState.commit;
    }
  }

  gap(damage: Damage, header: RecordHeader | null): void {
    this.#damages.push(damage);
    this.#lose(header);
  }

  /** Handles lost records. If only one is lost, its intact header shows which entries it held. */
  #lose(header: RecordHeader | null): void {
    this.#endRun();
    if (header === null) {
      this.#last = unknownEnd;
    } else if (header.entryCount > 0) {
      this.#last = { index: header.firstIndex + header.entryCount - 1, term: null };
    }
    this.#hardState = undefined;
    this.#isFirst = false;
  }

  #endRun(): void {
    if (this.#run !== null) {
      this.#endedRun = this.#closed(this.#run);
      this.#run = null;
    }
  }

  #closed(run: OpenRun): Run {
    const { lastIndex: index, lastTerm: term, commit, termAtAfter } = run;
    const contradictsSnapshot = termAtAfter !== null && termAtAfter !== this.#after.term;
    return { entries: run.entries, last: { index, term }, commit, contradictsSnapshot };
  }
}

/** `after` is the snapshot position if `base.term` is reliable, and otherwise null. */
function newRun(base: LogPosition, after: LogPosition | null): OpenRun {
  const termAtAfter = after?.index === base.index ? base.term : null;
  return { entries: [], lastIndex: base.index, lastTerm: base.term, commit: 0, termAtAfter };
}
