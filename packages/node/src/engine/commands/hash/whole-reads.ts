/** The commands that count, list and sample the fields of a hash. */
import { ValueType } from "@ferrite/storage";
import { INT64_MAX } from "../arguments/integer.ts";
import { BulkRow } from "../bulk-row.ts";
import { scanCollection } from "../collection-scan.ts";
import { arg, block, KEY, keyAt, optional, read, word } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { basicCost, collectionScanCost, costPerElement, drawCost, WALK_NS } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { drawRanks, randomRank, readRandomCount } from "../random-ranks.ts";
import { openHashToRead } from "./open-hash.ts";

/** HLEN key */
export const hlen: ReadCommand = read("hlen", "hash", {
  summary: "Returns the number of fields of a hash",
  complexity: "O(1)",
  since: "2.0.0",
  arity: 2,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    if (openHashToRead(context)) context.reply.integer(context.keyspace.hashes.length);
  },
});

/** HGETALL key */
export const hgetall: ReadCommand = read("hgetall", "hash", {
  summary: "Returns all fields of a hash with their values",
  complexity: "O(N) where N is the size of the hash",
  since: "2.0.0",
  arity: 2,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  tips: ["nondeterministic_output_order"],
  cost: costPerElement(WALK_NS),
  run(context) {
    if (!openHashToRead(context)) return;
    const { keyspace, reply } = context;
    const { hashes } = keyspace;
    const { length } = hashes;
    reply.map(length);
    if (hashes.readPacked(length, reply)) return;
    row.begin(reply);
    while (hashes.next()) {
      row.add(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
      row.add(hashes.buffer, hashes.valueStart, hashes.valueEnd);
    }
    row.end();
  },
});

const row = new BulkRow();

/** HKEYS key */
export const hkeys: ReadCommand = read("hkeys", "hash", {
  summary: "Lists the fields of a hash",
  complexity: "O(N) where N is the size of the hash",
  since: "2.0.0",
  arity: 2,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  tips: ["nondeterministic_output_order"],
  cost: costPerElement(WALK_NS),
  run(context) {
    if (!openHashToRead(context)) return;
    const { keyspace, reply } = context;
    const { hashes } = keyspace;
    reply.array(hashes.length);
    row.begin(reply);
    while (hashes.next()) row.add(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
    row.end();
  },
});

/** HVALS key */
export const hvals: ReadCommand = read("hvals", "hash", {
  summary: "Lists the values of a hash",
  complexity: "O(N) where N is the size of the hash",
  since: "2.0.0",
  arity: 2,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  tips: ["nondeterministic_output_order"],
  cost: costPerElement(WALK_NS),
  run(context) {
    if (!openHashToRead(context)) return;
    const { keyspace, reply } = context;
    const { hashes } = keyspace;
    reply.array(hashes.length);
    row.begin(reply);
    while (hashes.next()) row.add(hashes.buffer, hashes.valueStart, hashes.valueEnd);
    row.end();
  },
});

/** HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES] */
export const hscan: ReadCommand = read("hscan", "hash", {
  summary: "Iterates over the fields of a hash with a cursor",
  differs:
    "patterns longer than 4,096 bytes are rejected, because matching time grows with pattern " +
    "length",
  complexity: "O(1) per call, O(N) for the whole hash",
  since: "2.8.0",
  arity: -3,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("cursor", "integer"),
    optional(arg("pattern", "pattern", "MATCH")),
    optional(arg("count", "integer", "COUNT")),
    optional(word("NOVALUES")),
  ],
  tips: ["nondeterministic_output"],
  cost: collectionScanCost,
  run(context) {
    const { hashes } = context.keyspace;
    scanCollection(context, ValueType.Hash, (ref, range, add) => {
      hashes.open(ref, context.nowMs);
      return hashes.scan(range.cursor, range.count, () => {
        const { buffer, fieldStart, fieldEnd, valueStart, valueEnd } = hashes;
        add(buffer, fieldStart, fieldEnd, { buffer, start: valueStart, end: valueEnd });
      });
    });
  },
});

/** The largest count that WITHVALUES accepts, so that twice the count fits in 63 bits. */
const PAIRS_MAX = INT64_MAX / 2n;

/** HRANDFIELD key [count [WITHVALUES]] */
export const hrandfield: ReadCommand = read("hrandfield", "hash", {
  summary: "Returns random fields of a hash",
  differs: "a count below -1,048,576 is rejected to limit the size of the reply",
  complexity: "O(N) where N is the number of fields returned",
  since: "6.2.0",
  arity: -2,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    optional(block("options", arg("count", "integer"), optional(word("WITHVALUES")))),
  ],
  tips: ["nondeterministic_output"],
  cost: drawCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const { hashes } = keyspace;
    if (argv.count === 2) {
      if (!openHashToRead(context)) return;
      if (hashes.length === 0) reply.nullBulk();
      else {
        hashes.seek(randomRank(context, hashes.length));
        reply.bulkRange(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
      }
      return;
    }
    const withValues = argv.count > 3;
    const count = readRandomCount(context, 2);
    if (count === null) return;
    if (argv.count > 4 || (withValues && !argv.isWord(3, "WITHVALUES"))) {
      reply.error(SYNTAX_ERROR);
      return;
    }
    if (withValues && (count > PAIRS_MAX || count < -PAIRS_MAX)) {
      reply.error("ERR value is out of range");
      return;
    }
    if (openHashToRead(context)) replyRandomFields(context, Number(count), withValues);
  },
});

/** Replies with `count` distinct fields, or with `-count` fields that may repeat. */
function replyRandomFields(context: KeyContext, count: number, withValues: boolean): void {
  const { keyspace, reply } = context;
  const { hashes } = keyspace;
  const { length } = hashes;
  const answered = length === 0 ? 0 : count < 0 ? -count : Math.min(count, length);
  const isFlat = withValues && reply.protocol === 2;
  reply.array(isFlat ? answered * 2 : answered);
  drawRanks(context, { count, length }, (rank) => {
    hashes.seek(rank);
    if (withValues && !isFlat) reply.array(2);
    reply.bulkRange(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
    if (withValues) reply.bulkRange(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  });
}
