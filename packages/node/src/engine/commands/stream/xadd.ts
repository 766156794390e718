import { STREAM_ENTRY_BYTES_MAX } from "@ferrite/storage";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { makeStream, openStream } from "./open-stream.ts";
import { replyId } from "./stream-id-text.ts";
import { TrimOptions, TRIM_ARGUMENTS } from "./trim-options.ts";
import { trimCost } from "./costs.ts";
import { POLICY_ARGUMENT, trimStream } from "./references.ts";
import type { Argv } from "../../resp/argv.ts";
import { MurmurHash64 } from "../algorithms/murmur-hash.ts";

export const xadd: WriteCommand = write("xadd", "stream", {
  summary: "Appends an entry to a stream, and can trim the stream",
  differs: "an entry is limited to 400 MiB, and a producer ID or idempotent ID to 1,024 bytes",
  complexity: "O(1) to append, O(N) to trim N entries",
  since: "5.0.0",
  flags: ["denyoom", "fast"],
  keySpecs: [
    { notes: "Trimming removes entries, so it counts as an update", ...keyAt(1, "RW", "update") },
  ],
  syntax:
    `key [NOMKSTREAM]@6.2.0 ${POLICY_ARGUMENT} [idmp: IDMPAUTO pid | ` +
    `IDMP <idmp: pid iid>]@8.6.0 [trim: ${TRIM_ARGUMENTS}] <id-selector: *(auto-id) | id> ` +
    "<data: field value>...",
  history: [
    ["6.2.0", "Added the `NOMKSTREAM`, `MINID` and `LIMIT` options."],
    ["7.0.0", "Added the `<ms>-*` ID form, for which the server generates the sequence number."],
    ["8.2.0", "Added the `KEEPREF`, `DELREF` and `ACKED` options."],
  ],
  tips: ["nondeterministic_output"],
  cost: trimCost(true),
  run: runXadd,
});

const EXHAUSTED = "ERR The stream has exhausted the last possible ID, unable to add more items";
const TOO_LOW = "ERR The ID specified in XADD is equal or smaller than the target stream top item";

const TOO_LARGE = "ERR Elements are too large to be stored";

function runXadd(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const options = new TrimOptions(context, true);
  const problem = options.read() ?? checkEntry(context, options);
  if (problem !== null) return reply.error(problem);
  const ref = openStream(context, 1);
  if (ref === OTHER_TYPE) return;
  if (ref === 0 && !options.makesStream) return reply.nullBulk();
  const { streams } = keyspace;
  if (ref === 0) makeStream(context, 1);
  const message = options.producer === 0 ? null : idempotentIdOf(argv, options);
  if (
    message !== null &&
    options.given === "nothing" &&
    streams.idempotentIds.recognize(message.producer, message.id, nowMs, options.id)
  ) {
    streams.close();
    context.happened(1, KeyEvent.Silent, "xadd-duplicate");
    replyId(reply, options.id);
    return;
  }
  if (streams.head.lastId.isLast) return reply.error(EXHAUSTED);
  const refusal = chooseId(context, options);
  if (refusal !== null) return reply.error(refusal);
  streams.rows.append(options.id, argv, options.index + 1, argv.count);
  if (message !== null)
    streams.idempotentIds.remember(message.producer, message.id, nowMs, options.id);
  const trimmed = options.trim === null ? 0 : trimStream(streams, options.trim, options.policy);
  streams.close();
  context.changed(1, KeyEvent.Stream, "xadd");
  if (trimmed > 0) context.happened(1, KeyEvent.Stream, "xtrim");
  replyId(reply, options.id);
}

/** Returns an error text or null. */
function checkEntry({ argv }: WriteContext, { id, given, index }: TrimOptions): string | null {
  const from = index + 1;
  const strings = argv.count - from;
  if (strings < 2 || strings % 2 === 1) return wrongArityText(xadd);
  if (given === "id" && id.isFirst) return "ERR The ID specified in XADD must be greater than 0-0";
  let bytes = 0;
  for (let place = from; place < argv.count; place += 1) bytes += argv.length(place);
  return bytes > STREAM_ENTRY_BYTES_MAX ? TOO_LARGE : null;
}

/** Completes the new entry's ID. Returns an error text unless it is greater than the stream's last ID. */
function chooseId({ keyspace, nowMs }: WriteContext, { id, given }: TrimOptions): string | null {
  const { lastId } = keyspace.streams.head;
  if (given === "nothing") {
    id.toTime(nowMs);
    if (id.compareTime(lastId) <= 0) id.copyOf(lastId).increment();
  } else if (given === "time" && id.compareTime(lastId) === 0) {
    if (lastId.isLastOfTime) return TOO_LOW;
    id.copyOf(lastId).increment();
  }
  return id.compare(lastId) > 0 ? null : TOO_LOW;
}

const SEEDS = [0x243f6a88, 0x13198a2e];
const hash = new MurmurHash64();

/** The deduplication key of an XADD with IDMP or IDMPAUTO. */
export function idempotentIdOf(
  argv: Argv,
  { producer, idempotentId, index }: TrimOptions,
): { readonly producer: Buffer; readonly id: Buffer } {
  const id = idempotentId === 0 ? contentHash(argv, index + 1) : argv.bytes(idempotentId);
  return { producer: argv.bytes(producer), id };
}

/** 128 bits. The hashes of the pairs are added up because, as in Redis, the order of the fields does not matter. It is stored, so it must not change. */
export function contentHash({ buffer, starts, ends, count }: Argv, first: number): Buffer {
  const sums = Buffer.allocUnsafe(8 * SEEDS.length);
  SEEDS.forEach((seed, half) => {
    let low = 0;
    let high = 0;
    for (let index = first; index < count; index += 2) {
      hash.take(buffer, starts[index], ends[index], seed);
      hash.take(buffer, starts[index + 1], ends[index + 1], hash.low, hash.high);
      low = (low + hash.low) | 0;
      high = (high + hash.high) | 0;
    }
    sums.writeInt32LE(low, 8 * half);
    sums.writeInt32LE(high, 8 * half + 4);
  });
  return sums;
}
