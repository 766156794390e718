import { StreamId } from "@ferrite/storage";
import { arg, KEY, keyAt, optional, word, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { addEffort } from "../effort.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { claimEntry } from "./claim.ts";
import { IdList } from "./id-list.ts";
import { closeGroup, noGroup, openGroup, openStreamToRead } from "./open-stream.ts";
import { parseRangeStart } from "./parse-stream-id.ts";
import { replyDelivered } from "./reply-entry.ts";
import { replyId } from "./stream-id-text.ts";
import { autoClaimCost } from "./costs.ts";
import { dropDeleted, noteAttempt } from "./group-changes.ts";

/** XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID] */
export const xautoclaim: WriteCommand = write("xautoclaim", "stream", {
  summary: "Transfers idle pending entries to a consumer",
  complexity: "O(1) if COUNT is small",
  since: "6.2.0",
  arity: -6,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [
    KEY,
    arg("group", "string"),
    arg("consumer", "string"),
    arg("min-idle-time", "string"),
    arg("start", "string"),
    optional(arg("count", "integer", "COUNT")),
    optional(word("JUSTID")),
  ],
  history: [["7.0.0", "Also returns the pending IDs that were deleted from the stream."]],
  tips: ["nondeterministic_output"],
  cost: autoClaimCost,
  run(context) {
    const { argv, reply } = context;
    const minIdle = parseInteger(argv.buffer, argv.starts[4], argv.ends[4]);
    if (minIdle === null) {
      reply.error("ERR Invalid min-idle-time argument for XAUTOCLAIM");
      return;
    }
    if (!parseRangeStart(context, 5, from)) return;
    const options = readOptions(context);
    if (typeof options === "string") {
      reply.error(options);
      return;
    }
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

interface Options {
  readonly count: number;
  readonly isJustId: boolean;
}

/** Returns an error text for invalid options. */
function readOptions({ argv }: WriteContext): Options | string {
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

function claimIdle(context: WriteContext, options: Options & { readonly minIdleMs: number }): void {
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
  closeGroup(context, 2);
  reply.array(claimed.count);
  for (let place = 0; place < claimed.count; place += 1) {
    if (options.isJustId) replyId(reply, claimed.at(place));
    else replyDelivered(reply, keyspace, claimed.at(place));
  }
  reply.array(deleted.count);
  for (let place = 0; place < deleted.count; place += 1) replyId(reply, deleted.at(place));
}
