/**
 * Reads entries from the files of a log that is being written, for a follower that lags. It shares nothing with the writer and holds no
 * file open: segments may come and go meanwhile. They also hold entries that were replaced later, which are told apart by their terms.
 */
import type { Entry, Index } from "@ferrite/raft";
import type { CallbackFileSystem } from "../files/callback-file-system.ts";
import { decodeEntries } from "../formats/entry-codec.ts";
import { damaged } from "../errors.ts";
import type { LogOptions } from "./log-options.ts";
import type { EntriesRead, LogCursor, TermLookup } from "../ports.ts";
import { RecordOpener } from "../formats/record-cipher.ts";
import {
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

/** Read at once, unless a record is longer. */
export const cursorBlockBytes: number = 4 * 1024 * 1024;

const nothing: Uint8Array = new Uint8Array(0);

export interface LogFiles extends Pick<LogOptions, "directory" | "clusterId" | "groupId"> {
  readonly fileSystem: CallbackFileSystem;
  /** As they are now. */
  keys(): LogOptions["encryption"];
}

export class FileLogCursor implements LogCursor {
  nextIndex: Index;
  readonly #files: LogFiles;
  readonly #termAt: TermLookup;
  /** Null: it is not found yet. */
  #segment: OpenedSegmentHeader | null = null;
  /** Of the next record; Infinity: there is none in this segment. */
  #offsetBytes = 0;
  #blockBytes = cursorBlockBytes;
  /** For one block after the other, of which entries are copied: blocks would live too long for the collector to be quick with them. */
  #memory = nothing;
  /** Read and not looked at, the first last. */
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

  /** With the last of these segments that was begun before the log had come to `index`: all from there on was written later. */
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
        // Null: the segment was removed.
        if (entries === null) {
          return this.#answer(null);
        }
        this.#entries = entries.toReversed();
        return this.#goOn();
      },
    );
  }

  /** Only the first record of a block is judged: any other may just have been written, and is read again. Throws `damaged`. */
  #entriesIn(block: Uint8Array, file: string, segment: OpenedSegmentHeader): readonly Entry[] {
    const opener = segment.key === null ? null : new RecordOpener(segment.key);
    const found: (readonly Entry[])[] = [];
    this.#blockBytes = cursorBlockBytes;
    for (let rest = block; rest.length >= recordHeaderBytes;) {
      const header = readRecordHeader(rest, 0, segment.salt);
      // Recovery lets a broken seal pass: to call it damage here would keep a node from starting.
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
      const entries = isPassed
        ? []
        : entriesOf(header, openBody(rest, { header, opener, place, at: 0 }));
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

  /** A file that is gone has no bytes. What else goes wrong, also in `decode`, is the answer. */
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
