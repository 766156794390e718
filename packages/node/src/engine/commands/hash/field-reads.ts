/** The commands that read named fields of a hash. */
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { openHashToRead, replyValueOf } from "./open-hash.ts";

/** HGET key field */
export const hget: ReadCommand = {
  kind: "read",
  name: "hget",
  summary: "Returns a field of a hash",
  complexity: "O(1)",
  since: "2.0.0",
  group: "hash",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "field", type: "string" }],
  cost: seekCost,
  run: runHget,
};

function runHget(context: KeyContext): void {
  if (openHashToRead(context)) replyValueOf(context, 2);
}

/** HMGET key field [field ...] */
export const hmget: ReadCommand = {
  kind: "read",
  name: "hmget",
  summary: "Returns several fields of a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "2.0.0",
  group: "hash",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "field", type: "string", flags: ["multiple"] }],
  cost: seekCost,
  run: runHmget,
};

function runHmget(context: KeyContext): void {
  if (!openHashToRead(context)) return;
  const { argv, reply } = context;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) replyValueOf(context, index);
}

/** HEXISTS key field */
export const hexists: ReadCommand = {
  kind: "read",
  name: "hexists",
  summary: "Checks whether a hash has a field",
  complexity: "O(1)",
  since: "2.0.0",
  group: "hash",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY, { name: "field", type: "string" }],
  cost: seekCost,
  run: runHexists,
};

function runHexists(context: KeyContext): void {
  if (!openHashToRead(context)) return;
  const { argv, keyspace, reply } = context;
  reply.integer(keyspace.hashes.find(argv.buffer, argv.starts[2], argv.ends[2]) ? 1 : 0);
}

/** HSTRLEN key field */
export const hstrlen: ReadCommand = {
  kind: "read",
  name: "hstrlen",
  summary: "Returns the length of a field's value in bytes",
  complexity: "O(1)",
  since: "3.2.0",
  group: "hash",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY, { name: "field", type: "string" }],
  cost: seekCost,
  run: runHstrlen,
};

function runHstrlen(context: KeyContext): void {
  if (!openHashToRead(context)) return;
  const { argv, keyspace, reply } = context;
  const { hashes } = keyspace;
  const isThere = hashes.find(argv.buffer, argv.starts[2], argv.ends[2]);
  reply.integer(isThere ? hashes.valueEnd - hashes.valueStart : 0);
}
