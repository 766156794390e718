/**
 * What the script that runs may still use. Scripts run one after the other, so there is one meter for the process: tables and
 * library functions reach it without being handed anything.
 *
 * Instructions cost *steps*. Whatever else takes time by the size of something is *work*, in the same unit. Under a budget both come out of
 * `workLeft`. Without one, which is how old log entries are replayed, each has its own allowance.
 */
import { limitError, type LuaError } from "./errors.ts";

const UNLIMITED = 2 ** 52;
/** What a string, a table or an entry costs besides its bytes. */
export const ENTRY_BYTES = 24;

/** V8 takes about twice as much for tables and functions as their nominal sizes, with which old log entries are replayed. */
const HEAP_FACTOR = 2;

/** The budget of the request that runs the script. */
export interface MeterBudget {
  outOfWork(): LuaError;
  outOfMemory(): LuaError;
  /** What the script has allocated so far. */
  usedBytes(): number;
  /** The script has finished, and the meter still shows what is left. */
  stopped(): void;
}

export interface Meter {
  budget: MeterBudget | null;
  stepsLeft: number;
  workLeft: number;
  bytesLeft: number;
  /** The longest string that may be made. */
  stringBytesMax: number;
  countsClosures: boolean;
  countsWork: boolean;
}

export const meter: Meter = {
  budget: null,
  stepsLeft: UNLIMITED,
  workLeft: UNLIMITED,
  bytesLeft: UNLIMITED,
  stringBytesMax: UNLIMITED,
  countsClosures: true,
  countsWork: false,
};

/** Outside of scripts nothing is counted. */
export function stopMeter(): void {
  meter.budget?.stopped();
  meter.budget = null;
  meter.stepsLeft = UNLIMITED;
  meter.countsWork = false;
  meter.bytesLeft = UNLIMITED;
  meter.stringBytesMax = UNLIMITED;
}

export function spendSteps(count: number): void {
  meter.stepsLeft -= count;
  if (meter.stepsLeft < 0) throw limitError("lua-step-limit");
  if (meter.budget !== null) spendWork(count);
}

export function spendWork(count: number): void {
  if (!meter.countsWork) return;
  meter.workLeft -= count;
  if (meter.workLeft >= 0) return;
  if (meter.budget !== null) throw meter.budget.outOfWork();
  spendSteps(Infinity);
}

/** Bytes of a text that may be made for nothing. */
const FREE_TEXT_BYTES = 1024;

/** Before a text is made that steps do not pay for, as that of an error. */
export function spendText(length: number): void {
  if (!meter.countsWork || length <= FREE_TEXT_BYTES) return spendUnderBudget(0, length);
  checkLength(length);
  spendExactBytes(length);
}

/** For an object of this nominal size. Under a budget, allocating and collecting it is work too. */
export function spendBytes(count: number): void {
  if (meter.budget === null) spendExactBytes(count);
  else spendUnderBudget(count >>> 3, count * HEAP_FACTOR);
}

export function spendExactBytes(count: number): void {
  if (count === Infinity) throw limitError("lua-memory-limit");
  meter.bytesLeft -= count;
  if (meter.bytesLeft < 0) throw meter.budget?.outOfMemory() ?? limitError("lua-memory-limit");
}

/** For costs that old log entries did not pay, because their few steps kept them small. */
export function spendUnderBudget(work: number, bytes: number): void {
  if (meter.budget === null) return;
  spendExactBytes(bytes);
  spendWork(work);
}

/** A string that grows piece by piece. */
export function checkLength(length: number): void {
  if (length > meter.stringBytesMax) spendBytes(Infinity);
}

/** Before a string of that length is made by copying: a step pays for 64 bytes. */
export function spendString(length: number): void {
  checkLength(length);
  spendExactBytes(length + ENTRY_BYTES);
  spendSteps(1 + (length >>> 6));
}

const SHORT_BYTES_MAX = 256 * 1024;

/**
 * Before two strings are joined. V8 joins without copying, and scripts build texts by joining small pieces to a growing one:
 * charged in full, a text of 100 KB would cost a gigabyte.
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

/** Before the matches of a global pattern are replaced. */
export function spendMatches(text: string, pattern: RegExp): void {
  if (meter.budget === null) return;
  for (const matches = text.matchAll(pattern); matches.next().done !== true;)
    spendUnderBudget(6, PIECE_BYTES);
}
