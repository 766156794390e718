import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findString } from "../string/value.ts";
import { readRegister, writeRegister } from "./dense-registers.ts";
import { DAMAGED, RAISED } from "./draft.ts";
import { hashElement, rankOf, registerOf } from "./element-hash.ts";
import { CORRUPTED, HEADER_BYTES, STALE, STALE_AT } from "./layout.ts";
import { storeDraft, takeDraft } from "./shared-draft.ts";
import { isDense, NOT_A_HYPERLOGLOG, requireHyperLogLog } from "./value.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** PFADD key [element [element ...]] */
export const pfadd: WriteCommand = {
  kind: "write",
  name: "pfadd",
  summary: "Adds elements to a HyperLogLog",
  complexity: "O(1) for each element",
  since: "2.8.9",
  group: "hyperloglog",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hyperloglog", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  arguments: [KEY, { name: "element", type: "string", flags: ["optional", "multiple"] }],
  cost: costPerArgument(SEEK_NS),
  run: runPfadd,
};

function runPfadd(context: WriteContext): void {
  const ref = requireHyperLogLog(context, findString(context, 1));
  if (ref === NOT_A_HYPERLOGLOG) return;
  if (ref !== 0 && isDense(context, ref)) addInPlace(context, ref);
  else addToDraft(context, ref);
}

/** Dense ones keep their length, so only what changes is written. */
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
  let isDamaged = draft === null;
  for (let index = 2; index < argv.count && !isDamaged; index++) {
    const hashed = hashElement(argv.buffer, argv.starts[index], argv.ends[index]);
    const outcome = draft!.raise(registerOf(hashed), rankOf(hashed));
    isDamaged = outcome === DAMAGED;
    isChanged ||= outcome === RAISED;
  }
  if (isChanged) {
    draft!.markStale();
    // Elements before the one that met the damage are in, as in Redis.
    storeDraft(context, 1, ref);
    context.changed(1, KeyEvent.String, "pfadd");
  }
  if (isDamaged) reply.error(CORRUPTED);
  else reply.integer(isChanged ? 1 : 0);
}
