/** The commands that read named fields of a hash. */
import { arg, KEY, keyAt, multiple, read } from "../builders.ts";
import type { ReadCommand } from "../command.ts";
import { seekCost } from "../costs.ts";
import { openHashToRead, replyValueOf } from "./open-hash.ts";

/** HGET key field */
export const hget: ReadCommand = read("hget", "hash", {
  summary: "Returns a field of a hash",
  complexity: "O(1)",
  since: "2.0.0",
  arity: 3,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, arg("field", "string")],
  cost: seekCost,
  run(context) {
    if (openHashToRead(context)) replyValueOf(context, 2);
  },
});

/** HMGET key field [field ...] */
export const hmget: ReadCommand = read("hmget", "hash", {
  summary: "Returns several fields of a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "2.0.0",
  arity: -3,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, multiple(arg("field", "string"))],
  cost: seekCost,
  run(context) {
    if (!openHashToRead(context)) return;
    const { argv, reply } = context;
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) replyValueOf(context, index);
  },
});

/** HEXISTS key field */
export const hexists: ReadCommand = read("hexists", "hash", {
  summary: "Checks whether a hash has a field",
  complexity: "O(1)",
  since: "2.0.0",
  arity: 3,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY, arg("field", "string")],
  cost: seekCost,
  run(context) {
    if (!openHashToRead(context)) return;
    const { argv, keyspace, reply } = context;
    reply.integer(keyspace.hashes.find(argv.buffer, argv.starts[2], argv.ends[2]) ? 1 : 0);
  },
});

/** HSTRLEN key field */
export const hstrlen: ReadCommand = read("hstrlen", "hash", {
  summary: "Returns the length of a field's value in bytes",
  complexity: "O(1)",
  since: "3.2.0",
  arity: 3,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY, arg("field", "string")],
  cost: seekCost,
  run(context) {
    if (!openHashToRead(context)) return;
    const { argv, keyspace, reply } = context;
    const { hashes } = keyspace;
    const isThere = hashes.find(argv.buffer, argv.starts[2], argv.ends[2]);
    reply.integer(isThere ? hashes.valueEnd - hashes.valueStart : 0);
  },
});
