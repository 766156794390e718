/**
 * What the script that runs may still use. Scripts run one after the other, so there is one meter for the process: tables and
 * library functions reach it without being handed anything.
 *
 * What costs a step is fixed: scripts that were released end where they did. Whatever else takes time by the size of something is
 * *work*, measured as steps are (some 15 ns each) but with a much larger allowance, which a script reaches only after seconds.
 */
import { LuaError } from "./errors.ts";

const UNLIMITED = 2 ** 52;
/** What a string, a table or an entry costs besides its bytes. */
export const ENTRY_BYTES = 24;

export interface Meter {
  stepsLeft: number;
  workLeft: number;
  bytesLeft: number;
  /** The longest string that may be made. */
  stringBytesMax: number;
  countsClosures: boolean;
  countsWork: boolean;
}

export const meter: Meter = {
  stepsLeft: UNLIMITED,
  workLeft: UNLIMITED,
  bytesLeft: UNLIMITED,
  stringBytesMax: UNLIMITED,
  countsClosures: true,
  countsWork: false,
};

/** Outside of scripts nothing is counted. */
export function stopMeter(): void {
  meter.stepsLeft = UNLIMITED;
  meter.countsWork = false;
  meter.bytesLeft = UNLIMITED;
  meter.stringBytesMax = UNLIMITED;
}

export function spendSteps(count: number): void {
  meter.stepsLeft -= count;
  if (meter.stepsLeft < 0) {
    throw new LuaError("script reached the limit lua-step-limit", "lua-step-limit");
  }
}

export function spendWork(count: number): void {
  if (!meter.countsWork) return;
  meter.workLeft -= count;
  if (meter.workLeft < 0) spendSteps(Infinity);
}

/** Bytes of a text that may be made for nothing. */
const FREE_TEXT_BYTES = 1024;

/** Before a text is made that steps do not pay for, as that of an error. */
export function spendText(length: number): void {
  if (!meter.countsWork || length <= FREE_TEXT_BYTES) return;
  checkLength(length);
  spendBytes(length);
}

export function spendBytes(count: number): void {
  meter.bytesLeft -= count;
  if (meter.bytesLeft < 0) {
    throw new LuaError("script reached the limit lua-memory-limit", "lua-memory-limit");
  }
}

/** A string that grows piece by piece. */
export function checkLength(length: number): void {
  if (length > meter.stringBytesMax) spendBytes(Infinity);
}

/** Before a string of that length is made by copying: a step pays for 64 bytes. */
export function spendString(length: number): void {
  checkLength(length);
  spendBytes(length + ENTRY_BYTES);
  spendSteps(1 + (length >>> 6));
}

const SHORT_BYTES_MAX = 256 * 1024;

/**
 * Before two strings are joined. V8 joins without copying, and scripts build texts by joining small pieces to a growing one:
 * charged in full, a text of 100 KB would cost a gigabyte.
 */
export function spendJoin(length: number): void {
  checkLength(length);
  spendBytes(length > SHORT_BYTES_MAX ? length : ENTRY_BYTES + (length >>> 2));
  spendSteps(1 + (length >>> 8));
}
