import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { findStringToRead, NOT_A_STRING } from "../string/value.ts";
import type { BitOperation } from "./combined-bits.ts";
import { combineBits, invertBits } from "./combined-bits.ts";
import { bitopCost } from "./costs.ts";

/** BITOP operation destkey key [key ...] */
export const bitop: WriteCommand = {
  kind: "write",
  name: "bitop",
  summary: "Combines strings bit by bit with AND, OR, XOR or NOT and stores the result",
  complexity: "O(N) where N is the number of bytes in the longest string",
  since: "2.6.0",
  group: "bitmap",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "bitmap", "slow"],
  keySpecs: [
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "index", index: 2 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "index", index: 3 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    { name: "operation", type: "string" },
    { name: "destkey", type: "key", keySpecIndex: 0 },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  grows: "byCopies",
  cost: bitopCost,
  run: runBitop,
};

function runBitop(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const operation = readOperation(argv);
  if (operation === null) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  if (operation === "not" && argv.count !== 4) {
    reply.error("ERR BITOP NOT must be called with a single source key.");
    return;
  }
  const sources: number[] = [];
  let length = 0;
  for (let index = 3; index < argv.count; index++) {
    const ref = findStringToRead(context, index);
    if (ref === NOT_A_STRING) return;
    sources.push(ref);
    if (ref !== 0) length = Math.max(length, keyspace.valueLength(ref));
  }
  const key = { buffer: argv.buffer, start: argv.starts[2], end: argv.ends[2] };
  if (length === 0) {
    if (keyspace.remove(key.buffer, key.start, key.end, nowMs)) {
      context.changed(2, KeyEvent.Generic, "del");
    }
  } else {
    const result = combine(context, sources, { operation, length });
    const value = { buffer: result, start: 0, end: length };
    keyspace.setString(key, value, { expireAtMs: 0, nowMs });
    context.changed(2, KeyEvent.String, "set");
  }
  reply.integer(length);
}

function readOperation(argv: Argv): BitOperation | "not" | null {
  if (argv.isWord(1, "AND")) return "and";
  if (argv.isWord(1, "OR")) return "or";
  if (argv.isWord(1, "XOR")) return "xor";
  return argv.isWord(1, "NOT") ? "not" : null;
}

/** Made beside the keyspace, because the result may replace one of the sources. */
function combine(
  { keyspace }: WriteContext,
  sources: readonly number[],
  { operation, length }: { readonly operation: BitOperation | "not"; readonly length: number },
): Buffer {
  const result = Buffer.alloc(length);
  for (const [place, ref] of sources.entries()) {
    const start = ref === 0 ? 0 : keyspace.valueStart(ref);
    const end = ref === 0 ? 0 : start + keyspace.valueLength(ref);
    if (place > 0 && operation !== "not") {
      const buffer = ref === 0 ? result : keyspace.valueBuffer(ref);
      combineBits(result, { buffer, start, end }, operation);
    } else if (ref !== 0) result.set(keyspace.valueBuffer(ref).subarray(start, end));
  }
  if (operation === "not") invertBits(result);
  return result;
}
