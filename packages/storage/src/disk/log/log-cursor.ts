/**
 * Reads entries from the files of a live log, for a lagging follower. It shares no state with the writer and keeps no file open, so
 * segments may be added and removed meanwhile. Segments also contain overwritten entries, which it skips by checking their terms.
 */
import type { Entry, Index } from "@ferrite/raft";
import type { CallbackFileSystem } from "../files/callback-file-system.ts";
import { decodeEntries } from "../formats/record-contents.ts";
import { damaged } from "../errors.ts";
import type { LogOptions } from "./log-options.ts";
import type { EntriesRead, LogCursor, TermLookup } from "../ports.ts";
import {
  RecordOpener,
  bodyChecksumFits,
  readRecordHeader,
  recordExtentBytes,
  recordHeaderBytes,
  type RecordHeader,
} from "../formats/record-format.ts";
import { openBody } from "./record-scan.ts";
import {
  decodeSegmentHeader,
  isCutSegmentHeader,
  segmentFileName,
  segmentHeaderBytes,
  segmentNumberOf,
  type OpenedSegmentHeader,
} from "../formats/segment-format.ts";

/** The size of one read, unless a record is longer. */
export const cursorBlockBytes = 4 * 1024 * 1024;

const nothing: Uint8Array = new Uint8Array(0);

export interface LogFiles extends Pick<LogOptions, "directory" | "clusterId" | "groupId"> {
  readonly fileSystem: CallbackFileSystem;
  /** Returns the current keys, which may change while the cursor is in use. */
  keys(): LogOptions["encryption"];
}

export class FileLogCursor implements LogCursor {
  nextIndex: Index;
  readonly #files: LogFiles;
  readonly #termAt: TermLookup;
  /** Null until the starting segment is found. */
  #segment: OpenedSegmentHeader | null = null;
  /** The offset of the next record, or Infinity if this segment has no more. */
  #offsetBytes = 0;
  #blockBytes = cursorBlockBytes;
  /** One buffer is reused for all blocks, and entries are copied out. Separate blocks would live too long to be collected cheaply. */
  #memory = nothing;
  /** Entries that are read but not yet consumed, in reverse order. */
  #entries: Entry[] = [];
  #asked: { readonly bytesMax: number; readonly done: EntriesRead } | null = null;

  constructor(files: LogFiles, index: Index, termAt: TermLookup) {
    this.#files = files;
    this.nextIndex = index;
    this.#termAt = termAt;
  }

  read(bytesMax: number, done: EntriesRead): void {
    this.#asked = { bytesMax, done };
    this.#goOn();
  }

  #goOn(): void {
    const taken = this.#take(this.#asked!.bytesMax);
    const segment = this.#segment;
    if (taken.length > 0 || this.#termAt(this.nextIndex) === null) {
      this.#answer(null, taken);
    } else if (segment === null) {
      this.#list();
    } else if (this.#offsetBytes < segment.sizeBytes) {
      this.#readBlock(segment);
    } else {
      this.#begin([segment.number + 1], Infinity);
    }
  }

  #answer(error: Error | null, entries: readonly Entry[] = []): void {
    const { done } = this.#asked!;
    this.#asked = null;
    done(error, entries);
  }

  #take(bytesMax: number): readonly Entry[] {
    const taken: Entry[] = [];
    let sizeBytes = 0;
    for (let entry = this.#entries.at(-1); entry !== undefined; entry = this.#entries.at(-1)) {
      const term = this.#termAt(this.nextIndex);
      if (term === null || (taken.length > 0 && sizeBytes + entry.data.length > bytesMax)) {
        break;
      }
      this.#entries.pop();
      if (entry.index === this.nextIndex && entry.term === term) {
        taken.push({ ...entry, data: new Uint8Array(entry.data) });
        sizeBytes += entry.data.length;
        this.nextIndex += 1;
      }
    }
    return taken;
  }

  #list(): void {
    const { fileSystem, directory } = this.#files;
    fileSystem.list(directory, (error, names) => {
      if (error !== null) {
        return this.#answer(error);
      }
      const numbers = names.map(segmentNumberOf).filter((number) => number !== null);
      return this.#begin(numbers, this.nextIndex);
    });
  }

  /** Continues in the last listed segment whose base index is below `index`. All entries from `index` on are in it or later ones. */
  #begin(numbers: number[], index: Index): void {
    const number = numbers.pop();
    if (number === undefined) {
      return this.#answer(null);
    }
    const { clusterId, groupId } = this.#files;
    const decode = (bytes: Uint8Array, file: string): OpenedSegmentHeader | null => {
      const isBegun = bytes.length === segmentHeaderBytes && !isCutSegmentHeader(bytes);
      const expected = { file, number, clusterId, groupId, encryption: this.#files.keys() ?? null };
      return isBegun ? decodeSegmentHeader(bytes, expected) : null;
    };
    const range = { number, offsetBytes: 0, lengthBytes: segmentHeaderBytes };
    return this.#load(range, decode, (header) => {
      if (header === null || header.baseIndex >= index) {
        return this.#begin(numbers, index);
      }
      this.#segment = header;
      this.#offsetBytes = segmentHeaderBytes;
      return this.#goOn();
    });
  }

  #readBlock(segment: OpenedSegmentHeader): void {
    const offsetBytes = this.#offsetBytes;
    const lengthBytes = Math.min(this.#blockBytes, segment.sizeBytes - offsetBytes);
    this.#load(
      { number: segment.number, offsetBytes, lengthBytes },
      (bytes, file) => (bytes.length < lengthBytes ? null : this.#entriesIn(bytes, file, segment)),
      (entries) => {
        // The segment was removed.
        if (entries === null) {
          return this.#answer(null);
        }
        this.#entries = entries.toReversed();
        return this.#goOn();
      },
    );
  }

  /** Throws `damaged` only for a checksum error in the block's first record. A later one may still be being written, and is reread. */
  #entriesIn(block: Uint8Array, file: string, segment: OpenedSegmentHeader): readonly Entry[] {
    const opener = segment.key === null ? null : new RecordOpener(segment.key);
    const found: (readonly Entry[])[] = [];
    this.#blockBytes = cursorBlockBytes;
    for (let rest = block; rest.length >= recordHeaderBytes;) {
      const header = readRecordHeader(rest, 0, segment.salt);
      // Treat an invalid header like the seal, the empty record that ends a segment. It may be a corrupt seal, which
      // recovery tolerates, and an error here would prevent the node from starting.
      if (header === null || header.seal) {
        break;
      }
      const place = { file, offsetBytes: this.#offsetBytes };
      const extentBytes = recordExtentBytes(header.bodyBytes);
      if (extentBytes > rest.length && this.#offsetBytes + extentBytes <= segment.sizeBytes) {
        this.#blockBytes = Math.max(cursorBlockBytes, extentBytes);
        return found.flat();
      }
      if (!bodyChecksumFits(rest, 0, header)) {
        if (found.length > 0) {
          break;
        }
        throw damaged(`Log record ${header.sequence} does not match its checksum`, place);
      }
      const isPassed = header.firstIndex + header.entryCount <= this.nextIndex;
      const entries = isPassed ? [] : entriesOf(header, openBody(rest, 0, header, opener, place));
      if (entries === null) {
        throw damaged("The entries of a log record cannot be told apart", place);
      }
      found.push(entries);
      this.#offsetBytes += extentBytes;
      rest = rest.subarray(extentBytes);
    }
    if (found.length === 0) {
      this.#offsetBytes = Infinity;
    }
    return found.flat();
  }

  /** A missing file reads as empty. Any other error, including one from `decode`, fails the pending read. */
  #load<Decoded>(
    range: { readonly number: number; readonly offsetBytes: number; readonly lengthBytes: number },
    decode: (bytes: Uint8Array, file: string) => Decoded,
    use: (decoded: Decoded) => void,
  ): void {
    const path = `${this.#files.directory}/${segmentFileName(range.number)}`;
    const loaded = (error: NodeJS.ErrnoException | null, bytes: Uint8Array): void => {
      if (error !== null && error.code !== "ENOENT") {
        return this.#answer(error);
      }
      let decoded: Decoded;
      try {
        decoded = decode(bytes, path);
      } catch (failure) {
        return this.#answer(failure as Error);
      }
      return use(decoded);
    };
    this.#files.fileSystem.open(path, "read", (openError, file) => {
      if (file === null) {
        return loaded(openError, nothing);
      }
      if (this.#memory.length < range.lengthBytes) {
        this.#memory = Buffer.allocUnsafeSlow(range.lengthBytes);
      }
      const bytes = this.#memory.subarray(0, range.lengthBytes);
      return file.read(bytes, range.offsetBytes, (readError, count) => {
        file.close((closeError) => loaded(readError ?? closeError, bytes.subarray(0, count)));
      });
    });
  }
}

function entriesOf(header: RecordHeader, body: Uint8Array): readonly Entry[] | null {
  const bytes = body.subarray(0, body.length - header.hardStateBytes);
  return decodeEntries(bytes, header.firstIndex);
}
