/**
 * A sliding-window rate limiter. One short string holds the start of the present window, its count, and the count of
 * the window before. The earlier count is weighted by its overlap with the sliding window.
 *
 *   |<---- before ---->|<---- present ---->|
 *               |<--- sliding window -->| now
 */
import { write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findString, NOT_A_STRING } from "../string/value.ts";
import { positiveArgument } from "./own-key.ts";
import { NOT_AN_INTEGER, refused } from "../error-texts.ts";

const NO_LIMIT = "WRONGTYPE the key holds a string that RATELIMIT.ADD has not written";

interface Windows {
  readonly startMs: number;
  readonly present: number;
  readonly before: number;
}

export const ratelimitAdd: WriteCommand = write("ratelimit.add", "ferrite", {
  summary:
    "Applies a sliding-window rate limit. Returns `allowed` or `denied`, the current count, the " +
    "remaining count and the milliseconds until the next window",
  since: "1.0.0",
  flags: ["denyoom", "fast"],
  categories: ["string"],
  syntax: "key window-milliseconds:integer max:integer [count:integer]",
  cost: basicCost,
  run(context) {
    const { argv, reply, nowMs } = context;
    const windowMs = positiveArgument(context, 2);
    const max = positiveArgument(context, 3);
    const count = argv.count > 4 ? positiveArgument(context, 4) : 1;
    if (windowMs === null || max === null || count === null || argv.count > 5) {
      return reply.error(NOT_AN_INTEGER);
    }
    const stored = readWindows(context);
    if (stored === null) return;
    const windows = moveOn(stored, windowMs, nowMs);
    const elapsedMs = Math.max(0, nowMs - windows.startMs);
    const still = Math.round(windows.before * (1 - elapsedMs / windowMs));
    const used = windows.present + still;
    const isAllowed = used + count <= max;
    if (isAllowed) store(context, { ...windows, present: windows.present + count }, windowMs);
    const counted = isAllowed ? used + count : used;
    reply.array(4);
    reply.bulkText(isAllowed ? "allowed" : "denied");
    reply.integer(counted);
    reply.integer(Math.max(0, max - counted));
    reply.integer(windowMs - elapsedMs);
  },
});

function moveOn(windows: Windows, windowMs: number, nowMs: number): Windows {
  const elapsedMs = nowMs - windows.startMs;
  if (elapsedMs < windowMs) return windows;
  return { startMs: nowMs, present: 0, before: elapsedMs < 2 * windowMs ? windows.present : 0 };
}

/** Three numbers of 15 digits, separated by spaces. */
const WINDOWS_BYTES_MAX = 47;

/** Returns null after an error reply, if the key holds another kind of value. */
function readWindows(context: WriteContext): Windows | null {
  const { keyspace, nowMs, reply } = context;
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return null;
  if (ref === 0) return { startMs: nowMs, present: 0, before: 0 };
  const start = keyspace.valueStart(ref);
  const length = Math.min(keyspace.valueLength(ref), WINDOWS_BYTES_MAX + 1);
  const bytes = keyspace.valueBuffer(ref).subarray(start, start + length);
  const numbers = /^(\d{1,15}) (\d{1,15}) (\d{1,15})$/.exec(Buffer.from(bytes).toString("latin1"));
  if (numbers === null) return refused(reply, NO_LIMIT);
  const [, startMs, present, before] = numbers;
  return { startMs: Number(startMs), present: Number(present), before: Number(before) };
}

/** The key expires when its counts no longer affect any window. */
function store(context: WriteContext, windows: Windows, windowMs: number): void {
  const { argv, keyspace, nowMs } = context;
  const { startMs, present, before } = windows;
  const value = Buffer.from(`${startMs} ${present} ${before}`, "latin1");
  keyspace.setString(
    { buffer: argv.buffer, start: argv.starts[1], end: argv.ends[1] },
    { buffer: value, start: 0, end: value.length },
    { expireAtMs: startMs + 2 * windowMs, nowMs },
  );
  context.changed(1, KeyEvent.String, "set");
  context.happened(1, KeyEvent.Generic, "expire");
}
