/**
 * The contents of a log record: its entries and, further below, the hard state. Data is stored raw, so a state machine command costs one memory copy.
 *
 *    0               4         5          8          16
 *    +---------------+---------+----------+----------+---------------+
 *    | dataSize u32  | kind u8 | 0 0 0    | term u64 | data          |  next entry ...
 *    +---------------+---------+----------+----------+---------------+
 *
 * The index is not stored: entries of a record follow each other from the record's first index.
 */
import type { Entry, EntryKind, Index, Term, HardState } from "@ferrite/raft";
import { readU32, readU64, writeU32, writeU64, readU16, writeU16 } from "../little-endian.ts";
import { StorageError } from "../errors.ts";

const entryHeaderBytes = 16;

/** Entries that are already in this encoding. */
export interface EncodedEntries {
  readonly firstIndex: Index;
  readonly count: number;
  readonly lastTerm: Term;
  readonly bytes: Uint8Array;
}

/** Bytes that `writeEntries` will need. */
export function entriesSizeBytes(entries: readonly Entry[]): number {
  let sizeBytes = 0;
  for (const entry of entries) {
    sizeBytes += entryHeaderBytes + entry.data.length;
  }
  return sizeBytes;
}

/** Writes all entries at `at`, and returns the offset after them. */
export function writeEntries(into: Uint8Array, at: number, entries: readonly Entry[]): number {
  let position = at;
  for (const entry of entries) {
    const data = entry.data;
    writeEntryHeader(into, position, entry);
    copyShared(data, into, position + entryHeaderBytes);
    position += entryHeaderBytes + data.length;
  }
  return position;
}

/** The same encoding as `writeEntries`, as a header and a data part per entry. No data is copied. */
export function entryParts(entries: readonly Entry[]): readonly Uint8Array[] {
  return entries.flatMap((entry) => {
    const header = new Uint8Array(entryHeaderBytes);
    writeEntryHeader(header, 0, entry);
    return [header, entry.data];
  });
}

function writeEntryHeader(into: Uint8Array, at: number, entry: Entry): void {
  writeU32(into, at, entry.data.length);
  writeU32(into, at + 4, entry.kind);
  writeU64(into, at + 8, entry.term);
}

/** The term of the last of `count` entries, or -1 when the bytes do not hold exactly `count` entries. */
export function lastTermOf(bytes: Uint8Array, count: number): number {
  let position = 0;
  let term = -1;
  for (let i = 0; i < count; i += 1) {
    if (position + entryHeaderBytes > bytes.length) {
      return -1;
    }
    term = readU64(bytes, position + 8);
    position += entryHeaderBytes + readU32(bytes, position);
  }
  return position === bytes.length ? term : -1;
}

/** Calls `visit` for each entry; data are views of `bytes`. The bytes must have passed `lastTermOf`. */
export function readEntries(
  bytes: Uint8Array,
  first: { readonly index: Index; readonly count: number },
  visit: (entry: Entry) => void,
): void {
  let position = 0;
  for (let i = 0; i < first.count; i += 1) {
    const start = position + entryHeaderBytes;
    const end = start + readU32(bytes, position);
    visit({
      index: first.index + i,
      term: readU64(bytes, position + 8),
      kind: bytes[position + 4] as EntryKind,
      data: bytes.subarray(start, end),
    });
    position = end;
  }
}

/** Encodes entries in the log's format, for storage outside the log. */
export function encodeEntries(entries: readonly Entry[]): Uint8Array {
  const bytes = new Uint8Array(entriesSizeBytes(entries));
  writeEntries(bytes, 0, entries);
  return bytes;
}

/** The inverse of `encodeEntries`. The data are views of `bytes`. Returns null unless the bytes are a sequence of complete entries. */
export function decodeEntries(bytes: Uint8Array, firstIndex: Index): readonly Entry[] | null {
  let count = 0;
  for (let at = 0; at + entryHeaderBytes <= bytes.length; count += 1) {
    at += entryHeaderBytes + readU32(bytes, at);
  }
  if (bytes.length > 0 && lastTermOf(bytes, count) < 0) {
    return null;
  }
  const entries: Entry[] = [];
  readEntries(bytes, { index: firstIndex, count }, (entry) => entries.push(entry));
  return entries;
}

/**
 * Copies `source` to `target[at...]`, either of which may be shared memory. `set` copies shared memory byte by byte unless both have
 * the same word alignment. Buffer's `copy` uses the C library, except that it falls back to `set` for a whole array. Copying the first
 * byte separately avoids that fallback.
 */
export function copyShared(source: Uint8Array, target: Uint8Array, at: number): void {
  if (at + source.length > target.length) throw new RangeError("The bytes do not fit there");
  if (source.length === 0) return;
  target[at] = source[0]!;
  Buffer.prototype.copy.call(source, target, at + 1, 1);
}

/*
 * The encoding of the hard state. Every log record and segment header includes it, so the newest record always has the current value,
 * and no segment must be kept just for it.
 *
 *    0          8            16             18
 *    +----------+------------+--------------+-----------------+
 *    | term u64 | commit u64 | voteSize u16 | vote, UTF-8     |
 *    +----------+------------+--------------+-----------------+
 *    voteSize 0 = no vote. No bytes at all = no hard state yet.
 */

/** Longest node id, in bytes of UTF-8. Ids are UUIDs (36 bytes). */
export const nodeIdBytesMax = 128;

const fixedBytes = 18;
export const hardStateBytesMax = fixedBytes + nodeIdBytesMax;

const noBytes: Uint8Array = new Uint8Array(0);
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true });

/** Caches the encoded vote, which every record repeats and which seldom changes. */
let lastVote = { text: "", bytes: noBytes };

function voteBytes(text: string): Uint8Array {
  if (text !== lastVote.text) {
    lastVote = { text, bytes: encoder.encode(text) };
  }
  return lastVote.bytes;
}

/** Throws `limitExceeded` when the vote is longer than `nodeIdBytesMax`. */
export function encodeHardState(hardState: HardState | null): Uint8Array {
  if (hardState === null) {
    return noBytes;
  }
  const vote = hardState.vote === null ? noBytes : voteBytes(hardState.vote);
  if (vote.length > nodeIdBytesMax) {
    throw new StorageError(
      "limitExceeded",
      `The node id voted for has ${vote.length} bytes; at most ${nodeIdBytesMax} can be stored`,
    );
  }
  const bytes = new Uint8Array(fixedBytes + vote.length);
  writeU64(bytes, 0, hardState.term);
  writeU64(bytes, 8, hardState.commit);
  writeU16(bytes, 16, vote.length);
  bytes.set(vote, fixedBytes);
  return bytes;
}

/** Returns null for empty input (no hard state), and undefined for malformed input. */
export function decodeHardState(bytes: Uint8Array): HardState | null | undefined {
  if (bytes.length === 0) {
    return null;
  }
  if (bytes.length < fixedBytes || bytes.length !== fixedBytes + readU16(bytes, 16)) {
    return undefined;
  }
  const term = readU64(bytes, 0);
  const commit = readU64(bytes, 8);
  if (!Number.isSafeInteger(term) || !Number.isSafeInteger(commit)) {
    return undefined;
  }
  const vote = bytes.subarray(fixedBytes);
  return { term, commit, vote: vote.length === 0 ? null : decoder.decode(vote) };
}
