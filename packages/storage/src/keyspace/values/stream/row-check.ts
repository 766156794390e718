/**
 * Validates a stream's rows (runs of consecutive entries, see stream-row.ts) and their counters. Used after a restore
 * and in tests.
 */
import { KeyspaceError } from "../../entries/errors.ts";
import type { PageTree } from "../../pages/page-tree.ts";
import { DIGITS_MARK_MIN, endAt, lengthAt, startAt } from "../../pages/prefixed.ts";
import { STEM_BYTES_MAX } from "../../pages/stemmed-digits.ts";
import { RowSize } from "./row-size.ts";
import type { StreamHead } from "./stream-head.ts";
import { STREAM_ID_HALF_BYTES, StreamId } from "./stream-id.ts";
import {
  KIND_DELETED,
  KIND_OWN,
  KIND_SHARED,
  KIND_STEP,
  RowReader,
  STEMS_MARK,
  TIME_STEP,
} from "./stream-row.ts";

export class RowCheck {
  readonly #rows: PageTree;
  readonly #sizes: PageTree;
  readonly #head: StreamHead;
  readonly #reader: RowReader = new RowReader();
  readonly #size: RowSize = new RowSize();
  readonly #before: StreamId = new StreamId();
  #entries = 0;

  constructor(rows: PageTree, sizes: PageTree, head: StreamHead) {
    this.#rows = rows;
    this.#sizes = sizes;
    this.#head = head;
  }

  /** Throws TREE_BROKEN. */
  run(): void {
    const head = this.#head;
    demand(head.rows.count === head.sizes.count, "rows are not counted");
    for (let rank = 0; rank < head.rows.count; rank += 1) this.#row(rank);
    demand(this.#entries === head.length, "entries are counted wrongly");
    demand(this.#entries > 0 || head.firstId.isFirst, "an empty stream has a first entry");
    demand(this.#before.compare(head.lastId) <= 0, "an entry comes behind the last one");
  }

  #row(rank: number): void {
    const rows = this.#rows;
    const sizes = this.#sizes;
    sizes.seek(this.#head.sizes, rank);
    const { at } = sizes;
    const size = this.#size.read(at.buffer, at.valueStart);
    rows.at.toUnreadLeaf(this.#head.rows, rank);
    if (rows.at.isLeafCold) {
      this.#entries += size.entries;
      return;
    }
    rows.at.toRankInLeaf(this.#head.rows, rank);
    const { buffer, keyStart, keyEnd, valueStart, valueEnd } = rows.at;
    const isSame = at.buffer.compare(buffer, keyStart, keyEnd, at.keyStart, at.keyEnd) === 0;
    demand(isSame, "a row is not counted");
    checkStrings(buffer, valueStart, valueEnd);
    const reader = this.#reader;
    reader.open(buffer, keyStart, valueStart, valueEnd);
    let deleted = 0;
    let entries = 0;
    while (reader.next()) {
      if (reader.isDeleted) {
        deleted += 1;
        continue;
      }
      demand(this.#before.compare(reader.id) < 0, "an entry is out of order");
      this.#before.copyOf(reader.id);
      const { firstId } = this.#head;
      demand(this.#entries + entries > 0 || firstId.compare(reader.id) === 0, "another is first");
      entries += 1;
    }
    demand(entries === size.entries && deleted === size.deleted, "a row is counted wrongly");
    this.#entries += entries;
  }
}

/** Throws unless the row consists of complete entries, so that `RowReader` can read it safely. */
function checkStrings(buffer: Buffer, start: number, end: number): void {
  const count = countAt(buffer, start, end);
  let at = skipStrings(buffer, startAt(buffer, start), end, count);
  if (at < end && buffer[at] === STEMS_MARK) at = skipStems(buffer, at + 1, end, count);
  while (at < end) {
    const kind = Math.floor(buffer[at] / KIND_STEP);
    const lengths = buffer[at] % KIND_STEP;
    const timeBytes = Math.floor(lengths / TIME_STEP);
    demand(kind <= KIND_DELETED && timeBytes <= STREAM_ID_HALF_BYTES, "an entry is of no kind");
    at += 1 + timeBytes + (lengths % TIME_STEP);
    if (kind === KIND_SHARED) at = skipStrings(buffer, at, end, count);
    if (kind === KIND_OWN) {
      const strings = 2 * countAt(buffer, at, end);
      at = skipStrings(buffer, startAt(buffer, at), end, strings);
    }
  }
  demand(at === end, "a row is cut");
}

function countAt(buffer: Buffer, at: number, end: number): number {
  demand(at < end && buffer[at] < DIGITS_MARK_MIN && startAt(buffer, at) <= end, "a row is cut");
  return lengthAt(buffer, at);
}

function skipStems(buffer: Buffer, start: number, end: number, count: number): number {
  let at = start;
  for (let left = count; left > 0; left -= 1) {
    demand(at < end && buffer[at] <= STEM_BYTES_MAX, "a stem is cut or too long");
    at += 1 + buffer[at];
  }
  return at;
}

function skipStrings(buffer: Buffer, start: number, end: number, count: number): number {
  let at = start;
  for (let left = count; left > 0; left -= 1) {
    demand(at < end && startAt(buffer, at) <= end, "a row is cut");
    at = endAt(buffer, at);
  }
  demand(at <= end, "a row is cut");
  return at;
}

function demand(condition: boolean, reason: string): asserts condition {
  if (!condition) throw new KeyspaceError("TREE_BROKEN", `the entries of a stream: ${reason}`);
}
