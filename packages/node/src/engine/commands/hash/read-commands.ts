/** The commands that read a hash. */
import { keyAt, read, type SharedFacts } from "../builders.ts";
import type { ReadCommand, KeyContext } from "../command.ts";
import { basicCost, seekCost, costPerElement, drawCost, WALK_NS } from "../costs.ts";
import { openHashToRead, replyValueOf } from "./open-hash.ts";
import { ValueType } from "@ferrite/storage";
import { INT64_MAX } from "../arguments/integer.ts";
import { BulkRow } from "../bulk-row.ts";
import { scanCollection, COLLECTION_SCAN } from "../collection-scan.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { drawRanks, randomRank, readRandomCount } from "../random-ranks.ts";

const FIELD_READ = {
  group: "hash",
  flags: ["fast"],
  cost: seekCost,
} satisfies SharedFacts;

export const hget: ReadCommand = read("hget", FIELD_READ, {
  summary: "Returns a field of a hash",
  since: "2.0.0",
  syntax: "key field",
  run(context) {
    if (openHashToRead(context)) replyValueOf(context, 2);
  },
});

export const hmget: ReadCommand = read("hmget", FIELD_READ, {
  summary: "Returns several fields of a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "2.0.0",
  syntax: "key field...",
  run(context) {
    if (!openHashToRead(context)) return;
    const { argv, reply } = context;
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) replyValueOf(context, index);
  },
});

export const hexists: ReadCommand = read("hexists", FIELD_READ, {
  summary: "Checks whether a hash has a field",
  since: "2.0.0",
  keySpecs: [keyAt(1, "RO")],
  syntax: "key field",
  run(context) {
    if (!openHashToRead(context)) return;
    const { argv, keyspace, reply } = context;
    reply.integer(keyspace.hashes.find(argv.buffer, argv.starts[2], argv.ends[2]) ? 1 : 0);
  },
});

export const hstrlen: ReadCommand = read("hstrlen", FIELD_READ, {
  summary: "Returns the length of a field's value in bytes",
  since: "3.2.0",
  keySpecs: [keyAt(1, "RO")],
  syntax: "key field",
  run(context) {
    if (!openHashToRead(context)) return;
    const { argv, keyspace, reply } = context;
    const { hashes } = keyspace;
    const isThere = hashes.find(argv.buffer, argv.starts[2], argv.ends[2]);
    reply.integer(isThere ? hashes.valueEnd - hashes.valueStart : 0);
  },
});

export const hlen: ReadCommand = read("hlen", "hash", {
  summary: "Returns the number of fields of a hash",
  since: "2.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RO")],
  syntax: "key",
  cost: basicCost,
  run(context) {
    if (openHashToRead(context)) context.reply.integer(context.keyspace.hashes.length);
  },
});

const LISTING = {
  group: "hash",
  complexity: "O(N) where N is the size of the hash",
  since: "2.0.0",
  syntax: "key",
  tips: ["nondeterministic_output_order"],
  cost: costPerElement(WALK_NS),
} satisfies SharedFacts;

export const hgetall: ReadCommand = read("hgetall", LISTING, {
  summary: "Returns all fields of a hash with their values",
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

export const hkeys: ReadCommand = read("hkeys", LISTING, {
  summary: "Lists the fields of a hash",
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

export const hvals: ReadCommand = read("hvals", LISTING, {
  summary: "Lists the values of a hash",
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

export const hscan: ReadCommand = read("hscan", "hash", {
  summary: "Iterates over the fields of a hash with a cursor",
  ...COLLECTION_SCAN,
  complexity: "O(1) per call, O(N) for the whole hash",
  syntax: `${COLLECTION_SCAN.syntax} [NOVALUES]`,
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

export const hrandfield: ReadCommand = read("hrandfield", "hash", {
  summary: "Returns random fields of a hash",
  differs: "a count below -1,048,576 is rejected to limit the size of the reply",
  complexity: "O(N) where N is the number of fields returned",
  since: "6.2.0",
  syntax: "key [options: count:integer [WITHVALUES]]",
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
    if (argv.count > 4 || (withValues && !argv.isWord(3, "WITHVALUES")))
      return reply.error(SYNTAX_ERROR);
    if (withValues && (count > PAIRS_MAX || count < -PAIRS_MAX))
      return reply.error("ERR value is out of range");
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
