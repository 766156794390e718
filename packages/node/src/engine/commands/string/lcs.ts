import { ValueType } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { keyRange, read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { findKeyToRead } from "../lookup.ts";
import { STRING_BYTES_MAX } from "./value.ts";
import { lcsCost } from "./costs.ts";

// The longest common subsequence of two byte strings, by dynamic programming:
//
//   L(i, j) = 0                              i = 0 or j = 0
//           = L(i-1, j-1) + 1                a[i-1] = b[j-1]
//           = max(L(i-1, j), L(i, j-1))      else
//
// Backtracking must find the same subsequence as Redis, which steps back in b on a tie. It only needs to know which
// neighbour was greater, so one bit per cell and two rows of lengths suffice: about a thirtieth of the full table.

interface MatchRange {
  /** Where the run of equal bytes starts in the first and in the second string. */
  readonly firstStart: number;
  readonly secondStart: number;
  readonly length: number;
}

class LongestCommonSubsequence {
  readonly #a: Uint8Array;
  readonly #b: Uint8Array;
  readonly #columns: number;
  #length = -1;
  /** Bit (i, j) says that L(i-1, j) > L(i, j-1). */
  #goesUp: Uint32Array | null = null;

  constructor(a: Uint8Array, b: Uint8Array) {
    this.#a = a;
    this.#b = b;
    this.#columns = b.length + 1;
  }

  length(): number {
    if (this.#length < 0) this.#fill(null);
    return this.#length;
  }

  bytes(): Uint8Array {
    const bits = this.#table();
    const out = new Uint8Array(this.#length);
    let at = this.#length;
    let i = this.#a.length;
    let j = this.#b.length;
    while (i > 0 && j > 0) {
      if (this.#a[i - 1] === this.#b[j - 1]) {
        out[--at] = this.#a[i - 1]!;
        i--;
        j--;
      } else if (isSet(bits, i * this.#columns + j)) i--;
      else j--;
    }
    return out;
  }

  /** The runs that are contiguous in both strings, from last to first. */
  ranges(): MatchRange[] {
    const bits = this.#table();
    const ranges: MatchRange[] = [];
    let run = 0;
    let i = this.#a.length;
    let j = this.#b.length;
    while (i > 0 && j > 0) {
      const isEqual = this.#a[i - 1] === this.#b[j - 1];
      if (isEqual) {
        run++;
        i--;
        j--;
      }
      const isOver = !isEqual || i === 0 || j === 0;
      if (isOver && run > 0) {
        ranges.push({ firstStart: i, secondStart: j, length: run });
        run = 0;
      }
      if (isEqual) continue;
      if (isSet(bits, i * this.#columns + j)) i--;
      else j--;
    }
    return ranges;
  }

  #table(): Uint32Array {
    if (this.#goesUp === null) {
      this.#goesUp = new Uint32Array(((this.#a.length + 1) * this.#columns + 31) >>> 5);
      this.#fill(this.#goesUp);
    }
    return this.#goesUp;
  }

  #fill(bits: Uint32Array | null): void {
    const a = this.#a;
    const b = this.#b;
    let above = new Uint32Array(this.#columns);
    let row = new Uint32Array(this.#columns);
    for (let i = 1; i <= a.length; i++) {
      const byte = a[i - 1];
      const rowBits = i * this.#columns;
      for (let j = 1; j <= b.length; j++) {
        if (byte === b[j - 1]) {
          row[j] = above[j - 1] + 1;
          continue;
        }
        const up = above[j];
        const left = row[j - 1];
        row[j] = up > left ? up : left;
        if (bits !== null && up > left) bits[(rowBits + j) >>> 5] |= 1 << ((rowBits + j) & 31);
      }
      [above, row] = [row, above];
    }
    this.#length = above[b.length]!;
  }
}

function isSet(bits: Uint32Array, at: number): boolean {
  return (bits[at >>> 5] & (1 << (at & 31))) !== 0;
}

/** The size of a cell in Redis's table. Inputs that Redis rejects as too large get the same error here. */
const CELL_BYTES = 4;

export const lcs: ReadCommand = read("lcs", "string", {
  summary: "Finds the longest common subsequence of two strings",
  complexity: "O(N*M) for strings of N and M bytes",
  since: "7.0.0",
  keySpecs: [keyRange(1, 1, "RO", "access")],
  syntax: "key1:key key2:key#0 [LEN] [IDX] [MINMATCHLEN min-match-len:integer] [WITHMATCHLEN]",
  cost: lcsCost,
  run(context) {
    const { reply } = context;
    const first = stringOrEmpty(context, 1);
    const second = first === null ? null : stringOrEmpty(context, 2);
    if (first === null || second === null)
      return reply.error("ERR The specified keys must contain string values");
    const options = parseOptions(context.argv);
    if (typeof options === "string") return reply.error(options);
    if ((first.length + 1) * (second.length + 1) * CELL_BYTES > STRING_BYTES_MAX)
      return reply.error(
        "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len",
      );
    const subsequence = new LongestCommonSubsequence(first, second);
    if (options.idx) replyRanges(context, subsequence, options);
    else if (options.len) reply.integer(subsequence.length());
    else reply.bulk(subsequence.bytes());
  },
});

interface LcsOptions {
  len: boolean;
  idx: boolean;
  withMatchLength: boolean;
  minMatchLength: number;
}

/** Returns an empty array for a missing key, and null for another type. */
function stringOrEmpty(context: KeyContext, index: number): Uint8Array | null {
  const { keyspace } = context;
  const ref = findKeyToRead(context, index);
  if (ref === 0) return new Uint8Array(0);
  if (keyspace.type(ref) !== ValueType.String) return null;
  const start = keyspace.valueStart(ref);
  return keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
}

/** The options, or an error text. */
function parseOptions(argv: Argv): LcsOptions | string {
  const options: LcsOptions = { len: false, idx: false, withMatchLength: false, minMatchLength: 0 };
  for (let index = 3; index < argv.count; index++) {
    if (argv.isWord(index, "IDX")) options.idx = true;
    else if (argv.isWord(index, "LEN")) options.len = true;
    else if (argv.isWord(index, "WITHMATCHLEN")) options.withMatchLength = true;
    else if (argv.isWord(index, "MINMATCHLEN") && index + 1 < argv.count) {
      index++;
      const value = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (value === null) return NOT_AN_INTEGER;
      options.minMatchLength = Math.max(0, Number(value));
    } else return SYNTAX_ERROR;
  }
  if (options.idx && options.len) {
    return "ERR If you want both the length and indexes, please just use IDX.";
  }
  return options;
}

function replyRanges(
  context: KeyContext,
  subsequence: LongestCommonSubsequence,
  options: LcsOptions,
): void {
  const { reply } = context;
  const ranges = subsequence.ranges().filter((range) => range.length >= options.minMatchLength);
  reply.map(2);
  reply.bulkText("matches");
  reply.array(ranges.length);
  for (const range of ranges) replyRange(context, range, options.withMatchLength);
  reply.bulkText("len");
  reply.integer(subsequence.length());
}

function replyRange(context: KeyContext, range: MatchRange, withLength: boolean): void {
  const { reply } = context;
  reply.array(withLength ? 3 : 2);
  for (const start of [range.firstStart, range.secondStart]) {
    reply.array(2);
    reply.integer(start);
    reply.integer(start + range.length - 1);
  }
  if (withLength) reply.integer(range.length);
}
