/**
 * The running script's remaining resources. Scripts run one at a time, so the process has a single meter that tables
 * and library functions use directly.
 * Instructions cost *steps*. Anything else whose time depends on a size is *work*, in the same unit. Under a budget
 * both come out of `workLeft`. Without one, which is how old log entries are replayed, each has its own allowance.
 */
import type { LuaValue } from "./value.ts";

/** The causes of errors that a script cannot catch: a limit, or "stop" if the host ends the script with a complete message. */
export type LuaLimitName = "interpreter steps" | "lua-memory-limit" | "stop";

/** An error raised in a script. The interpreter throws no other kind. */
export class LuaError extends Error {
  /** The argument of `error`: a message with its position, or any other value. */
  readonly value: LuaValue;
  /** The name of the chunk that raised it (`@user_script`), or "=[C]" for a library function. */
  source = "=[C]";
  /** -1 if unknown. */
  line = -1;
  /** The exceeded limit. `pcall` does not catch such an error. */
  readonly limit: LuaLimitName | null;

  constructor(value: LuaValue, limit: LuaLimitName | null = null) {
    // Scripts may raise errors often, and a JavaScript stack trace says nothing about them.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(typeof value === "string" ? value : "a value was raised");
    Error.stackTraceLimit = stackTraceLimit;
    this.name = "LuaError";
    this.value = value;
    this.limit = limit;
  }
}

export function limitError(limit: LuaLimitName): LuaError {
  return new LuaError(`script reached the limit ${limit}`, limit);
}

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

const state = {
  budget: null as MeterBudget | null,
  stepsLeft: UNLIMITED,
  workLeft: UNLIMITED,
  bytesLeft: UNLIMITED,
  /** `bytesLeft` when a library function last gained control. What it has allocated since then may be in its variables. */
  bytesLeftAtNative: UNLIMITED,
  /** Whether garbage is refunded. It is not in old log entries, nor while a library loads. */
  collects: false,
  /** The maximum length of a string. */
  stringBytesMax: UNLIMITED,
  countsClosures: true,
  countsWork: false,
};

/** The functions below use `state`, because V8 treats only a binding that is not exported as a constant. */
export const meter = state;

/** Nothing is metered outside scripts. */
export function stopMeter(): void {
  state.budget?.stopped();
  state.budget = null;
  state.collects = false;
  state.stepsLeft = UNLIMITED;
  state.countsWork = false;
  state.bytesLeft = UNLIMITED;
  state.stringBytesMax = UNLIMITED;
}

export function spendSteps(count: number): void {
  state.stepsLeft -= count;
  if (state.stepsLeft < 0) throw limitError("interpreter steps");
  if (state.budget !== null) spendWork(count);
}

export function spendWork(count: number): void {
  if (!state.countsWork) return;
  state.workLeft -= count;
  if (state.workLeft >= 0) return;
  if (state.budget !== null) throw state.budget.outOfWork();
  spendSteps(Infinity);
}

/** Texts up to this length are charged only under a budget. */
const FREE_TEXT_BYTES = 1024;

/** Call before creating a text that steps do not pay for, such as an error message. */
export function spendText(length: number): void {
  if (!state.countsWork || length <= FREE_TEXT_BYTES) return spendUnderBudget(0, length);
  checkLength(length);
  spendExactBytes(length);
  // Where garbage is refunded, memory does not bound the number of such texts.
  if (state.collects) spendWork(length >>> 3);
}

/** For an object of this nominal size. Under a budget, allocating and collecting it is work too. */
export function spendBytes(count: number): void {
  if (state.budget === null) spendExactBytes(count);
  else spendUnderBudget(count >>> 3, count * HEAP_FACTOR);
}

export function spendExactBytes(count: number): void {
  if (count === Infinity) throw limitError("lua-memory-limit");
  state.bytesLeft -= count;
  if (state.bytesLeft < 0) reclaim(count);
}

function reclaim(count: number): void {
  const { budget } = meter;
  if (budget === null) throw limitError("lua-memory-limit");
  if (!state.collects || !budget.reclaim(count)) throw budget.outOfMemory();
}

/** For costs that old log entries did not pay, because their few steps kept them small. */
export function spendUnderBudget(work: number, bytes: number): void {
  if (state.budget === null) return;
  spendExactBytes(bytes);
  spendWork(work);
}

/** Checks the length of a string that grows piece by piece. */
export function checkLength(length: number): void {
  if (length > state.stringBytesMax) spendBytes(Infinity);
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
  else if (state.budget === null) spendExactBytes(ENTRY_BYTES + (length >>> 2));
  else spendUnderBudget(length >>> 6, PIECE_BYTES + length - (length >>> 2));
  spendSteps(1 + (length >>> 8));
}

const PIECE_BYTES = 32;

/** V8 keeps a string that is built piece by piece as a tree, with a node for each piece. */
export function spendPieces(count: number): void {
  spendUnderBudget(count, count * PIECE_BYTES);
}

/** For replacing one character or word of a text. */
export function spendMatch(): void {
  spendUnderBudget(6, PIECE_BYTES);
}

/** Call before replacing the matches of a global pattern. */
export function spendMatches(text: string, pattern: RegExp): void {
  if (state.budget === null) return;
  for (const matches = text.matchAll(pattern); matches.next().done !== true;) spendMatch();
}
