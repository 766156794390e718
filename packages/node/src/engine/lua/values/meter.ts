/**
 * The running script's remaining resources. Scripts run one at a time, so the process has a single meter that tables
 * and library functions use directly.
 * Instructions cost *steps*. Anything else whose time depends on a size is *work*, in the same unit. Under a budget
 * both come out of `workLeft`. Without one, which is how old log entries are replayed, each has its own allowance.
 */
import { limitError, type LuaError } from "./errors.ts";

const UNLIMITED = 2 ** 52;
/** The overhead of a string, table or entry. */
export const ENTRY_BYTES = 24;

/** V8 takes about twice as much for tables and functions as their nominal sizes, with which old log entries are replayed. */
export const HEAP_FACTOR = 2;

/** The budget of the request that runs the script. */
export interface MeterBudget {
  outOfWork(): LuaError;
  outOfMemory(): LuaError;
  /** The last charge, of `bytes`, has overdrawn the meter. Returns true if enough of the script's memory was garbage. */
  reclaim(bytes: number): boolean;
  /** What the script holds, plus its garbage since the last collection. */
  usedBytes(): number;
  /** The script has finished, and the meter still shows what is left. */
  stopped(): void;
}

export interface Meter {
  budget: MeterBudget | null;
  stepsLeft: number;
  workLeft: number;
  bytesLeft: number;
  /** `bytesLeft` when a library function last gained control. What it has allocated since then may be in its variables. */
  bytesLeftAtNative: number;
  /** Whether garbage is refunded. It is not in old log entries, nor while a library loads. */
  collects: boolean;
  /** The maximum length of a string. */
  stringBytesMax: number;
  countsClosures: boolean;
  countsWork: boolean;
}

export const meter: Meter = {
  budget: null,
  stepsLeft: UNLIMITED,
  workLeft: UNLIMITED,
  bytesLeft: UNLIMITED,
  bytesLeftAtNative: UNLIMITED,
  collects: false,
  stringBytesMax: UNLIMITED,
  countsClosures: true,
  countsWork: false,
};

/** Nothing is metered outside scripts. */
export function stopMeter(): void {
  meter.budget?.stopped();
  meter.budget = null;
  meter.collects = false;
  meter.stepsLeft = UNLIMITED;
  meter.countsWork = false;
  meter.bytesLeft = UNLIMITED;
  meter.stringBytesMax = UNLIMITED;
}

export function spendSteps(count: number): void {
  meter.stepsLeft -= count;
  if (meter.stepsLeft < 0) throw limitError("interpreter steps");
  if (meter.budget !== null) spendWork(count);
}

export function spendWork(count: number): void {
  if (!meter.countsWork) return;
  meter.workLeft -= count;
  if (meter.workLeft >= 0) return;
  if (meter.budget !== null) throw meter.budget.outOfWork();
  spendSteps(Infinity);
}

/** Texts up to this length are charged only under a budget. */
const FREE_TEXT_BYTES = 1024;

/** Call before creating a text that steps do not pay for, such as an error message. */
export function spendText(length: number): void {
  if (!meter.countsWork || length <= FREE_TEXT_BYTES) return spendUnderBudget(0, length);
  checkLength(length);
  spendExactBytes(length);
  // Where garbage is refunded, memory does not bound the number of such texts.
  if (meter.collects) spendWork(length >>> 3);
}

/** For an object of this nominal size. Under a budget, allocating and collecting it is work too. */
export function spendBytes(count: number): void {
  if (meter.budget === null) spendExactBytes(count);
  else spendUnderBudget(count >>> 3, count * HEAP_FACTOR);
}

export function spendExactBytes(count: number): void {
  if (count === Infinity) throw limitError("lua-memory-limit");
  meter.bytesLeft -= count;
  if (meter.bytesLeft < 0) reclaim(count);
}

function reclaim(count: number): void {
  const { budget } = meter;
  if (budget === null) throw limitError("lua-memory-limit");
  if (!meter.collects || !budget.reclaim(count)) throw budget.outOfMemory();
}

/** For costs that old log entries did not pay, because their few steps kept them small. */
export function spendUnderBudget(work: number, bytes: number): void {
  if (meter.budget === null) return;
  spendExactBytes(bytes);
  spendWork(work);
}

/** Checks the length of a string that grows piece by piece. */
export function checkLength(length: number): void {
  if (length > meter.stringBytesMax) spendBytes(Infinity);
}

/** Call before copying a string of this length. A step pays for 64 bytes. */
export function spendString(length: number): void {
  checkLength(length);
  spendExactBytes(length + ENTRY_BYTES);
  spendSteps(1 + (length >>> 6));
}

const SHORT_BYTES_MAX = 256 * 1024;

/**
 * Call before concatenating two strings. V8 does that without copying, and scripts often append small pieces: charged
 * in full, building 100 KB would cost a gigabyte.
 */
export function spendJoin(length: number): void {
  checkLength(length);
  if (length > SHORT_BYTES_MAX) spendExactBytes(length);
  else if (meter.budget === null) spendExactBytes(ENTRY_BYTES + (length >>> 2));
  else spendUnderBudget(length >>> 6, PIECE_BYTES + length - (length >>> 2));
  spendSteps(1 + (length >>> 8));
}

const PIECE_BYTES = 32;

/** V8 keeps a string that is built piece by piece as a tree, with a node for each piece. */
export function spendPieces(count: number): void {
  spendUnderBudget(count, count * PIECE_BYTES);
}

/** Call before replacing the matches of a global pattern. */
export function spendMatches(text: string, pattern: RegExp): void {
  if (meter.budget === null) return;
  for (const matches = text.matchAll(pattern); matches.next().done !== true;)
    spendUnderBudget(6, PIECE_BYTES);
}
