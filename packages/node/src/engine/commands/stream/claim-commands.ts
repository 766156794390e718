/** XCLAIM and XAUTOCLAIM. */
import { StreamId, type Counter } from "@ferrite/storage";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { claimEntry, dropDeleted, noteAttempt, noteProgress } from "./group-changes.ts";
import { IdList } from "./id-list.ts";
import { closeGroup, noGroup, openGroup, openStreamToRead } from "./open-stream.ts";
import { INVALID_ID, readId, parseRangeStart } from "./parse-stream-id.ts";
import { replyDelivered } from "./reply-entry.ts";
import { countRead } from "./stream-lag.ts";
import { replyId } from "./stream-id-text.ts";
import { claimCost, autoClaimCost } from "./costs.ts";
import { addEffort } from "../effort.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";

const CLAIM_ARGUMENTS = "key group consumer min-idle-time";

export const xclaim: WriteCommand = write("xclaim", "stream", {
  summary: "Transfers pending entries to a consumer",
  complexity: "O(log N) where N is the number of pending entries of the group",
  since: "5.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax:
    `${CLAIM_ARGUMENTS} id... [IDLE ms:integer] [TIME unix-time-milliseconds:unix-time] ` +
    "[RETRYCOUNT count:integer] [FORCE] [JUSTID] [LASTID lastid]",
  tips: ["nondeterministic_output"],
  cost: claimCost,
  run: runXclaim,
});

const FIRST_ID = 5;

interface Options {
  idsEnd: number;
  isForced: boolean;
  isJustId: boolean;
  deliveredAtMs: number;
  deliveries: Counter | null;
  readonly lastId: StreamId;
}

const id = new StreamId();
const givenLastId = new StreamId();

function runXclaim(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const ref = openStreamToRead(context, 1);
  if (ref === OTHER_TYPE) return;
  if (!openGroup(context, ref, 2)) return reply.error(noGroup(context, 1, 2));
  const minIdle = parseInteger(argv.buffer, argv.starts[4], argv.ends[4]);
  if (minIdle === null) return reply.error("ERR Invalid min-idle-time argument for XCLAIM");
  const options = readOptions(context);
  if (typeof options === "string") return reply.error(options);
  const { head, group } = keyspace.streams;
  if (options.lastId.compare(group.record.lastId) > 0) {
    // Redis 7.0 replicates each entry of an XREADGROUP in this way, and does not send the count of entries read.
    if (context.importedAtMs !== undefined)
      countRead(head, group.record, options.lastId, context.featureLevel);
    else group.record.lastId.copyOf(options.lastId);
    noteProgress(context, 1, 2);
  }
  noteAttempt(context, 1, 3);
  const claimed = new IdList();
  for (let index = FIRST_ID; index < options.idsEnd; index += 1) {
    readId(argv.buffer, argv.starts[index], argv.ends[index], id);
    if (claim(context, options, Number(minIdle))) claimed.add(id);
  }
  closeGroup(context, 2, "xclaim");
  replyClaimed(context, claimed, options.isJustId);
}

/** Claims the entry `id`. Returns false if it was deleted or is not eligible. */
function claim(context: WriteContext, options: Options, minIdleMs: number): boolean {
  const { keyspace, nowMs } = context;
  const { streams } = keyspace;
  const { group } = streams;
  if (!streams.has(id)) {
    dropDeleted(context, id);
    return false;
  }
  const isPending = group.findPending(id);
  if (!isPending && !options.isForced) return false;
  if (isPending && minIdleMs > 0 && group.pending.idleMs(nowMs) < minIdleMs) return false;
  const { deliveredAtMs, deliveries, isJustId } = options;
  const before = isPending ? group.pending.deliveries : 1;
  claimEntry(context, { consumer: 3, deliveredAtMs, deliveries, keepsCount: isJustId }, id, before);
  return true;
}

/** Returns an error text for invalid options. */
function readOptions({ argv, nowMs }: WriteContext): Options | string {
  const { buffer, starts, ends } = argv;
  let index = FIRST_ID;
  while (index < argv.count && readId(buffer, starts[index], ends[index], id)) index += 1;
  const options: Options = {
    idsEnd: index,
    isForced: false,
    isJustId: false,
    deliveredAtMs: nowMs,
    deliveries: null,
    lastId: givenLastId.toFirst(),
  };
  for (; index < argv.count; index += 1) {
    if (argv.isWord(index, "FORCE")) options.isForced = true;
    else if (argv.isWord(index, "JUSTID")) options.isJustId = true;
    else {
      const problem = readValue({ argv, nowMs }, options, index);
      if (problem !== null) return problem;
      index += 1;
    }
  }
  return options;
}

/** Parses an option that has a value. Returns an error text or null. */
function readValue(
  { argv, nowMs }: Pick<WriteContext, "argv" | "nowMs">,
  options: Options,
  index: number,
): string | null {
  const option = ["IDLE", "TIME", "RETRYCOUNT", "LASTID"].find((word) => argv.isWord(index, word));
  if (option === undefined || index + 1 === argv.count) {
    return `ERR Unrecognized XCLAIM option '${quotedArgument(argv, index)}'`;
  }
  const start = argv.starts[index + 1];
  const end = argv.ends[index + 1];
  if (option === "LASTID") {
    return readId(argv.buffer, start, end, options.lastId) ? null : INVALID_ID;
  }
  const value = parseInteger(argv.buffer, start, end);
  if (value === null) return `ERR Invalid ${option} option argument for XCLAIM`;
  if (option === "RETRYCOUNT") {
    options.deliveries = value >= 0 ? value : null;
    return null;
  }
  // A client's clock may be ahead, so a time in the future is treated as now.
  const timeMs = option === "IDLE" ? nowMs - Number(value) : Number(value);
  options.deliveredAtMs = timeMs < 0 || timeMs > nowMs ? nowMs : timeMs;
  return null;
}

export const xautoclaim: WriteCommand = write("xautoclaim", "stream", {
  summary: "Transfers idle pending entries to a consumer",
  complexity: "O(1) if COUNT is small",
  since: "6.2.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: `${CLAIM_ARGUMENTS} start [COUNT count:integer] [JUSTID]`,
  history: [["7.0.0", "Also returns the pending IDs that were deleted from the stream."]],
  tips: ["nondeterministic_output"],
  cost: autoClaimCost,
  run(context) {
    const { argv, reply } = context;
    const minIdle = parseInteger(argv.buffer, argv.starts[4], argv.ends[4]);
    if (minIdle === null) return reply.error("ERR Invalid min-idle-time argument for XAUTOCLAIM");
    if (!parseRangeStart(context, 5, from)) return;
    const options = readAutoClaimOptions(context);
    if (typeof options === "string") return reply.error(options);
    const ref = openStreamToRead(context, 1);
    if (ref === OTHER_TYPE) return;
    if (!openGroup(context, ref, 2)) reply.error(noGroup(context, 1, 2));
    else if (options.count > COUNT_MAX) reply.error(TOO_MANY);
    else claimIdle(context, { ...options, minIdleMs: Number(minIdle) });
  },
});

const COUNT_DEFAULT = 100;
/** The largest COUNT that Redis parses: 2^63 - 1 divided by the size of an ID. */
const COUNT_READ_MAX = 576_460_752_303_423_487n;
/** Redis allocates memory for COUNT IDs up front, and returns an error if that fails. */
const COUNT_MAX = 2 ** 40;
/** The number of pending entries examined per unit of COUNT. */
const ATTEMPTS_FACTOR = 10;
const ATTEMPT_STEPS = 512;

const from = new StreamId();

const TOO_MANY = "ERR Insufficient memory, failed allocating transient memory, COUNT too high.";

interface AutoClaimOptions {
  readonly count: number;
  readonly isJustId: boolean;
}

/** Returns an error text for invalid options. */
function readAutoClaimOptions({ argv }: WriteContext): AutoClaimOptions | string {
  let count = COUNT_DEFAULT;
  let isJustId = false;
  for (let index = 6; index < argv.count; index += 1) {
    if (argv.isWord(index, "JUSTID")) {
      isJustId = true;
    } else if (argv.isWord(index, "COUNT") && index + 1 < argv.count) {
      index += 1;
      const read = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (read === null || read < 1 || read > COUNT_READ_MAX) return "ERR COUNT must be > 0";
      count = Number(read);
    } else {
      return SYNTAX_ERROR;
    }
  }
  return { count, isJustId };
}

function claimIdle(
  context: WriteContext,
  options: AutoClaimOptions & { readonly minIdleMs: number },
): void {
  const { keyspace, nowMs, reply } = context;
  const { streams } = keyspace;
  const { group } = streams;
  noteAttempt(context, 1, 3);
  const claimed = new IdList();
  const deleted = new IdList();
  const claim = {
    consumer: 3,
    deliveredAtMs: nowMs,
    deliveries: null,
    keepsCount: options.isJustId,
  };
  let isMore = true;
  for (let attempts = options.count * ATTEMPTS_FACTOR; attempts > 0 && isMore; attempts -= 1) {
    if (claimed.count + deleted.count === options.count) break;
    isMore = group.seekPending(from);
    if (!isMore) break;
    addEffort(ATTEMPT_STEPS);
    from.copyOf(group.pendingId);
    if (!streams.has(from)) {
      dropDeleted(context, from);
      deleted.add(from);
    } else if (group.pending.idleMs(nowMs) >= options.minIdleMs || options.minIdleMs <= 0) {
      claimEntry(context, claim, from, group.pending.deliveries);
      claimed.add(from);
    }
    isMore = from.increment();
  }
  const next = isMore && group.seekPending(from) ? group.pendingId : from.toFirst();
  reply.array(3);
  replyId(reply, next);
  closeGroup(context, 2, "xclaim");
  replyClaimed(context, claimed, options.isJustId);
  replyClaimed(context, deleted, true);
}

function replyClaimed({ keyspace, reply }: WriteContext, ids: IdList, isJustId: boolean): void {
  reply.array(ids.count);
  for (let place = 0; place < ids.count; place += 1) {
    if (isJustId) replyId(reply, ids.at(place));
    else replyDelivered(reply, keyspace, ids.at(place));
  }
}
