/** PFADD, PFCOUNT and PFMERGE. */
import { keyAt, keyRange, read, write } from "../builders.ts";
import type { KeyContext, ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { costPerArgument, registersCost, SEEK_NS } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { findString, findStringToRead } from "../string/value.ts";
import { readRegister, RegisterUnion, writeRegister } from "./dense-registers.ts";
import { CORRUPT_VALUE, RAISED } from "./draft.ts";
import { hashElement, rankOf, registerOf } from "./element-hash.ts";
import { estimateFrom } from "./estimate.ts";
import { CORRUPTED, HEADER_BYTES, REGISTERS, STALE, STALE_AT } from "./layout.ts";
import { storeDraft, takeDraft } from "./shared-draft.ts";
import {
  countRegisters,
  isDense,
  cachedEstimate,
  mergeRegisters,
  NOT_A_HYPERLOGLOG,
  requireHyperLogLog,
} from "./value.ts";

export const pfadd: WriteCommand = write("pfadd", "hyperloglog", {
  summary: "Adds elements to a HyperLogLog",
  complexity: "O(1) for each element",
  since: "2.8.9",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  syntax: "key [element...]",
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const ref = requireHyperLogLog(context, findString(context, 1));
    if (ref === NOT_A_HYPERLOGLOG) return;
    if (ref !== 0 && isDense(context, ref)) addInPlace(context, ref);
    else addToDraft(context, ref);
  },
});

/** A dense value has a fixed length, so its registers are updated in place. */
function addInPlace(context: WriteContext, ref: number): void {
  const { argv, keyspace, reply } = context;
  let entry = ref;
  let isRaised = false;
  for (let index = 2; index < argv.count; index++) {
    const hashed = hashElement(argv.buffer, argv.starts[index], argv.ends[index]);
    const registers = keyspace.valueStart(entry) + HEADER_BYTES;
    const old = readRegister(keyspace.valueBuffer(entry), registers, registerOf(hashed));
    if (old >= rankOf(hashed)) continue;
    if (!isRaised) entry = keyspace.resizeString(ref, keyspace.valueLength(ref));
    isRaised = true;
    writeRegister(
      keyspace.valueBuffer(entry),
      keyspace.valueStart(entry) + HEADER_BYTES,
      registerOf(hashed),
      rankOf(hashed),
    );
  }
  if (isRaised) {
    keyspace.valueBuffer(entry)[keyspace.valueStart(entry) + STALE_AT] |= STALE;
    context.changed(1, KeyEvent.String, "pfadd");
  }
  reply.integer(isRaised ? 1 : 0);
}

function addToDraft(context: WriteContext, ref: number): void {
  const { argv, reply } = context;
  const draft = takeDraft(context, ref);
  let isChanged = ref === 0;
  let isCorrupt = draft === null;
  for (let index = 2; index < argv.count && !isCorrupt; index++) {
    const hashed = hashElement(argv.buffer, argv.starts[index], argv.ends[index]);
    const outcome = draft!.raise(registerOf(hashed), rankOf(hashed));
    isCorrupt = outcome === CORRUPT_VALUE;
    isChanged ||= outcome === RAISED;
  }
  if (isChanged) {
    draft!.markStale();
    // As in Redis, elements added before the corruption was found are kept.
    storeDraft(context, 1, ref);
    context.changed(1, KeyEvent.String, "pfadd");
    if (isCorrupt) context.effects?.giveUp();
  }
  if (isCorrupt) reply.error(CORRUPTED);
  else reply.integer(isChanged ? 1 : 0);
}

/** The number of values of a 6-bit register. */
const REGISTER_VALUES = 64;
/** It carries no state between commands. */
const union = new RegisterUnion();

export const pfcount: ReadCommand = read("pfcount", "hyperloglog", {
  summary: "Returns the estimated cardinality of the union of HyperLogLogs",
  differs: "does not cache the estimate in the value, because reads never modify data",
  complexity: "O(1) for one key; O(N) for N keys, with a much larger constant",
  since: "2.8.9",
  mayReplicate: true,
  keySpecs: [
    {
      ...keyRange(1, -1, "RW", "access"),
      notes: "Reads, and may write: the estimate is kept inside the value",
    },
  ],
  syntax: "key...",
  cost: registersCost,
  run(context) {
    if (context.argv.count === 2) countOne(context);
    else countUnion(context);
  },
});

/**
 * Redis caches the estimate in the value here. A read changes nothing in Ferrite, so the estimate is computed each time unless the
 * value already has one.
 */
function countOne(context: KeyContext): void {
  const { reply } = context;
  const ref = requireHyperLogLog(context, findStringToRead(context, 1));
  if (ref === NOT_A_HYPERLOGLOG) return;
  if (ref === 0) return reply.integer(0);
  const kept = cachedEstimate(context, ref);
  if (kept !== null) return reply.integer(kept);
  const histogram = new Int32Array(REGISTER_VALUES);
  if (countRegisters(context, ref, histogram)) reply.integer(estimateFrom(histogram));
  else reply.error(CORRUPTED);
}

function countUnion(context: KeyContext): void {
  const { argv, reply } = context;
  union.bytes.fill(0);
  for (let index = 1; index < argv.count; index++) {
    const ref = requireHyperLogLog(context, findStringToRead(context, index));
    if (ref === NOT_A_HYPERLOGLOG) return;
    if (ref !== 0 && !mergeRegisters(context, ref, union)) return reply.error(CORRUPTED);
  }
  const histogram = new Int32Array(REGISTER_VALUES);
  union.count(histogram);
  reply.integer(estimateFrom(histogram));
}

export const pfmerge: WriteCommand = write("pfmerge", "hyperloglog", {
  summary: "Merges HyperLogLogs into one",
  complexity: "O(N) where N is the number of keys merged, with a large constant",
  since: "2.8.9",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "RW", "access", "insert"), keyRange(2, -1, "RO", "access")],
  syntax: "destkey:key [sourcekey:key...]",
  cost: registersCost,
  run(context) {
    const { argv, reply } = context;
    union.bytes.fill(0);
    let target = 0;
    let becomesDense = false;
    // The destination is also a source.
    for (let index = 1; index < argv.count; index++) {
      const ref = requireHyperLogLog(context, findStringToRead(context, index));
      if (ref === NOT_A_HYPERLOGLOG) return;
      if (index === 1) target = ref;
      if (ref === 0) continue;
      becomesDense ||= isDense(context, ref);
      if (!mergeRegisters(context, ref, union)) return reply.error(CORRUPTED);
    }
    const draft = takeDraft(context, target)!;
    if (becomesDense) draft.makeDense();
    for (let index = 0; index < REGISTERS; index++) {
      if (union.bytes[index] > 0) draft.raise(index, union.bytes[index]);
    }
    draft.markStale();
    storeDraft(context, 1, target);
    context.changed(1, KeyEvent.String, "pfadd");
    reply.ok();
  },
});
