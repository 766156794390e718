import { StreamId, subtractCounters, type Counter } from "@ferrite/storage";
import { LEVEL_0_4 } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import { INT64_MAX, parseInteger, integerAt } from "../arguments/integer.ts";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { ENTRIES_RELEASED, KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { releaseCost } from "./costs.ts";
import { IDS_ARGUMENT } from "./references.ts";
import { closeGroup, noGroup, openGroup, openStream } from "./open-stream.ts";
import { parseId, areIds } from "./parse-stream-id.ts";

export const xnack: WriteCommand = write("xnack", "stream", {
  summary: "Releases pending entries, so that any consumer can claim them at once",
  complexity: "O(1) for each ID",
  since: "8.8.0",
  needsLevel: LEVEL_0_4,
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: `key group <mode: SILENT | FAIL | FATAL> ${IDS_ARGUMENT} [RETRYCOUNT count:integer] [FORCE]`,
  cost: releaseCost,
  run: runXnack,
});

/** The delivery count that each mode leaves. */
const MODES: readonly (readonly [word: string, count: (before: Counter) => Counter])[] = [
  ["SILENT", (before) => (before > 0 ? subtractCounters(before, 1) : before)],
  ["FAIL", (before) => before],
  ["FATAL", () => INT64_MAX],
];

interface Options {
  /** The IDs are the arguments `[first, end)`. */
  first: number;
  end: number;
  isForced: boolean;
  countAfter: (before: Counter) => Counter;
}

const id = new StreamId();

function runXnack(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const ref = openStream(context, 1);
  if (ref === OTHER_TYPE) return;
  if (!openGroup(context, ref, 2)) return reply.error(noGroup(context, 1, 2));
  const options = readOptions(argv);
  if (typeof options === "string") return reply.error(options);
  const { first, end, isForced, countAfter } = options;
  if (!areIds(context, first, end, id)) return;
  const { streams } = keyspace;
  let released = 0;
  for (let index = first; index < end; index++) {
    parseId(context, index, id);
    const isPending = streams.group.findPending(id);
    if (!isPending && !(isForced && streams.has(id))) continue;
    streams.group.release(id, countAfter(isPending ? streams.group.pending.deliveries : 0));
    released++;
  }
  if (released > 0) {
    closeGroup(context, 2);
    context.happened(1, KeyEvent.Stream, ENTRIES_RELEASED);
  }
  reply.integer(released);
}

/** Returns an error text for invalid options. */
function readOptions(argv: Argv): Options | string {
  const mode = MODES.find(([name]) => argv.isWord(3, name));
  if (mode === undefined) return "ERR mode must be SILENT, FAIL, or FATAL";
  const options: Options = { first: 0, end: 0, isForced: false, countAfter: mode[1] };
  for (let index = 4; index < argv.count; index++) {
    const hasValue = index + 1 < argv.count;
    if (argv.isWord(index, "FORCE")) options.isForced = true;
    else if (hasValue && argv.isWord(index, "IDS")) {
      const count = integerAt(argv, index + 1);
      if (!(count > 0 && count < 2 ** 31)) return "ERR numids must be a positive integer";
      options.first = index + 2;
      options.end = options.first + count;
      if (options.end > argv.count) return "ERR number of IDs doesn't match numids";
      index = options.end - 1;
    } else if (hasValue && argv.isWord(index, "RETRYCOUNT")) {
      index++;
      const count = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (count === null) return NOT_AN_INTEGER;
      if (count < 0) return "ERR Invalid RETRYCOUNT value, must be >= 0";
      options.countAfter = () => count;
    } else return `ERR Unrecognized XNACK option '${quotedArgument(argv, index)}'`;
  }
  return options.first === 0 ? "ERR syntax error, expected IDS keyword" : options;
}
