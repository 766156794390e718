/** OBJECT and its subcommands. */
import { container, keyAt, read, type SharedFacts } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ContainerCommand, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";
import { replyHelp } from "../registry/help.ts";
import { VALUE_TYPES } from "../value-types.ts";
import type { KeyspaceApi } from "@ferrite/storage";
import { parseSmallInteger } from "../arguments/integer.ts";

const INSPECTION = {
  group: "generic",
  keySpecs: [keyAt(2, "RO")],
  syntax: "key",
  tips: ["nondeterministic_output"],
} satisfies SharedFacts;

const objectEncoding: ReadCommand = read("object|encoding", INSPECTION, {
  summary: "Returns the internal encoding of a value",
  differs: "the name can differ, because values are laid out differently",
  since: "2.2.3",
  cost: basicCost,
  run(context) {
    const { keyspace, reply } = context;
    const ref = findKeyUntouched(context, 2);
    if (ref === 0) reply.nullBulk();
    else reply.bulkText(VALUE_TYPES[keyspace.type(ref)].encoding(keyspace, ref));
  },
});

/** Redis appends this to the error for a statistic that the eviction policy does not track. */
const AFTER_A_CHANGE: string =
  "Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.";

const OF_ALL_NODES =
  "returns the value of the reachable node that has used the key most recently or most often, or in a transaction that of this node; " +
  "scripts cannot call it";

const objectIdletime: ReadCommand = read("object|idletime", INSPECTION, {
  summary: "Returns the number of seconds since a key was last accessed",
  differs: OF_ALL_NODES,
  since: "2.2.3",
  isNodeSpecific: true,
  cost: basicCost,
  run(context) {
    const { keyspace, nowMs, reply } = context;
    const ref = findKeyUntouched(context, 2);
    if (ref === 0) reply.nullBulk();
    else if (!keyspace.countsUses) reply.integer(keyspace.idleSeconds(ref, nowMs));
    else {
      reply.error(
        `ERR An LFU maxmemory policy is selected, idle time not tracked. ${AFTER_A_CHANGE}`,
      );
    }
  },
});

const objectFreq: ReadCommand = read("object|freq", INSPECTION, {
  summary: "Returns the logarithmic access frequency counter of a key",
  differs: OF_ALL_NODES,
  since: "4.0.0",
  isNodeSpecific: true,
  cost: basicCost,
  run(context) {
    const { keyspace, nowMs, reply } = context;
    const ref = findKeyUntouched(context, 2);
    if (ref === 0) reply.nullBulk();
    else if (keyspace.countsUses) reply.integer(keyspace.frequency(ref, nowMs));
    else {
      reply.error(
        `ERR An LFU maxmemory policy is not selected, access frequency not tracked. ${AFTER_A_CHANGE}`,
      );
    }
  },
});

const objectRefcount: ReadCommand = read("object|refcount", INSPECTION, {
  summary: "Returns the reference count of a value",
  since: "2.2.3",
  cost: basicCost,
  run(context) {
    const { keyspace, olderRedis, reply } = context;
    const ref = findKeyUntouched(context, 2);
    if (ref === 0) reply.nullBulk();
    else reply.integer(olderRedis?.referenceCount(integerOf(keyspace, ref)) ?? 1);
  },
});

/** NaN for any other value. */
function integerOf(keyspace: KeyspaceApi, ref: number): number {
  if (!keyspace.isInteger(ref)) return NaN;
  const start = keyspace.valueStart(ref);
  return parseSmallInteger(keyspace.valueBuffer(ref), start, start + keyspace.valueLength(ref));
}

const objectHelp: ReadCommand = read("object|help", "generic", {
  summary: "Returns help text for the subcommands",
  since: "6.2.0",
  flags: ["loading", "stale"],
  cost: basicCost,
  run(context) {
    replyHelp(context, "OBJECT", [
      "ENCODING <key>",
      "    Return the kind of internal representation used in order to store the value",
      "    associated with a <key>.",
      "FREQ <key>",
      "    Return the access frequency index of the <key>. The returned integer is",
      "    proportional to the logarithm of the recent access frequency of the key.",
      "IDLETIME <key>",
      "    Return the idle time of the <key>, that is the approximated number of",
      "    seconds elapsed since the last access to the key.",
      "REFCOUNT <key>",
      "    Return the number of references of the value associated with the specified",
      "    <key>.",
    ]);
  },
});

export const object: ContainerCommand = container("object", "generic", {
  summary: "A container for object introspection commands",
  since: "2.2.3",
  subcommands: [objectEncoding, objectFreq, objectHelp, objectIdletime, objectRefcount],
});
