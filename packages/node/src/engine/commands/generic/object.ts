/** OBJECT and its subcommands. */
import { container, KEY, keyAt, read } from "../builders.ts";
import type { ContainerCommand, ReadCommand } from "../command.ts";
import { basicCost } from "../costs.ts";
import { findKeyUntouched } from "../lookup.ts";
import { replyHelp } from "../registry/help.ts";
import { VALUE_TYPES } from "../value-types.ts";

/** OBJECT ENCODING key */
const objectEncoding: ReadCommand = read("object|encoding", "generic", {
  summary: "Returns the internal encoding of a value",
  differs: "the name can differ, because values are laid out differently",
  complexity: "O(1)",
  since: "2.2.3",
  arity: 3,
  flags: ["readonly"],
  categories: ["keyspace"],
  keySpecs: [keyAt(2, "RO")],
  arguments: [KEY],
  tips: ["nondeterministic_output"],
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

/** OBJECT IDLETIME key */
const objectIdletime: ReadCommand = read("object|idletime", "generic", {
  summary: "Returns the number of seconds since a key was last accessed",
  differs:
    "each node counts only the accesses that it has seen, so the command is not allowed in " +
    "scripts",
  complexity: "O(1)",
  since: "2.2.3",
  arity: 3,
  flags: ["readonly"],
  categories: ["keyspace"],
  keySpecs: [keyAt(2, "RO")],
  arguments: [KEY],
  tips: ["nondeterministic_output"],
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

/** OBJECT FREQ key */
const objectFreq: ReadCommand = read("object|freq", "generic", {
  summary: "Returns the logarithmic access frequency counter of a key",
  differs:
    "each node counts only the accesses that it has seen, so the command is not allowed in " +
    "scripts",
  complexity: "O(1)",
  since: "4.0.0",
  arity: 3,
  flags: ["readonly"],
  categories: ["keyspace"],
  keySpecs: [keyAt(2, "RO")],
  arguments: [KEY],
  tips: ["nondeterministic_output"],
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

/** OBJECT REFCOUNT key */
const objectRefcount: ReadCommand = read("object|refcount", "generic", {
  summary: "Returns the reference count of a value",
  complexity: "O(1)",
  since: "2.2.3",
  arity: 3,
  flags: ["readonly"],
  categories: ["keyspace"],
  keySpecs: [keyAt(2, "RO")],
  arguments: [KEY],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run(context) {
    if (findKeyUntouched(context, 2) === 0) context.reply.nullBulk();
    else context.reply.integer(1);
  },
});

/** OBJECT HELP */
const objectHelp: ReadCommand = read("object|help", "generic", {
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "6.2.0",
  arity: 2,
  flags: ["loading", "stale"],
  categories: ["keyspace"],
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

/** OBJECT ENCODING | FREQ | HELP | IDLETIME | REFCOUNT */
export const object: ContainerCommand = container("object", "generic", {
  summary: "A container for object introspection commands",
  complexity: "Depends on the subcommand",
  since: "2.2.3",
  arity: -2,
  subcommands: [objectEncoding, objectFreq, objectHelp, objectIdletime, objectRefcount],
});
