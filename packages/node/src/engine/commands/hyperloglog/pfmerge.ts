import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findStringToRead } from "../string/value.ts";
import { CORRUPTED, REGISTERS } from "./layout.ts";
import { storeDraft, takeDraft } from "./shared-draft.ts";
import { isDense, mergeRegisters, NOT_A_HYPERLOGLOG, requireHyperLogLog } from "./value.ts";
import { registersCost } from "../costs.ts";
import { keyAt, keyRange } from "../key-specs.ts";

/** PFMERGE destkey sourcekey [sourcekey ...] */
export const pfmerge: WriteCommand = {
  kind: "write",
  name: "pfmerge",
  summary: "Merges HyperLogLogs into one",
  complexity: "O(N) where N is the number of keys merged, with a large constant",
  since: "2.8.9",
  group: "hyperloglog",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "hyperloglog", "slow"],
  keySpecs: [keyAt(1, "RW", "access", "insert"), keyRange(2, -1, "RO", "access")],
  arguments: [
    { name: "destkey", type: "key", keySpecIndex: 0 },
    { name: "sourcekey", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  cost: registersCost,
  run: runPfmerge,
};

function runPfmerge(context: WriteContext): void {
  const { argv, reply } = context;
  const highest = new Uint8Array(REGISTERS);
  let target = 0;
  let becomesDense = false;
  // The target is among the sources: it keeps what it had.
  for (let index = 1; index < argv.count; index++) {
    const ref = requireHyperLogLog(context, findStringToRead(context, index));
    if (ref === NOT_A_HYPERLOGLOG) return;
    if (index === 1) target = ref;
    if (ref === 0) continue;
    becomesDense ||= isDense(context, ref);
    if (!mergeRegisters(context, ref, highest)) {
      reply.error(CORRUPTED);
      return;
    }
  }
  const draft = takeDraft(context, target)!;
  if (becomesDense) draft.makeDense();
  for (let index = 0; index < REGISTERS; index++) {
    if (highest[index] > 0) draft.raise(index, highest[index]);
  }
  draft.markStale();
  storeDraft(context, 1, target);
  context.changed(1, KeyEvent.String, "pfadd");
  reply.ok();
}
