import { arg, KEY, keyAt, write } from "../builders.ts";
import type { KeyContext, WriteCommand, WriteContext } from "../command.ts";
import { findString } from "../string/value.ts";
import { readRegister } from "./dense-registers.ts";
import type { HyperLogLogDraft } from "./draft.ts";
import { CORRUPTED, HEADER_BYTES, REGISTERS } from "./layout.ts";
import { storeDraft, takeDraft } from "./shared-draft.ts";
import { runBytes, runLength, runValue } from "./sparse-runs.ts";
import { isDense, NOT_A_HYPERLOGLOG, requireHyperLogLog } from "./value.ts";
import { registersCost } from "../costs.ts";

/** PFDEBUG subcommand key */
export const pfdebug: WriteCommand = write("pfdebug", "hyperloglog", {
  summary: "Inspects the internals of a HyperLogLog",
  complexity: "N/A",
  since: "2.8.9",
  arity: 3,
  flags: ["write", "denyoom", "admin"],
  keySpecs: [keyAt(2, "RW", "access")],
  arguments: [arg("subcommand", "string"), KEY],
  docFlags: ["syscmd"],
  cost: registersCost,
  run(context) {
    const { argv, reply } = context;
    const ref = requireHyperLogLog(context, findString(context, 2));
    if (ref === NOT_A_HYPERLOGLOG) return;
    if (ref === 0) reply.error("ERR The specified key does not exist");
    else if (argv.isWord(1, "ENCODING")) reply.simple(isDense(context, ref) ? "dense" : "sparse");
    else if (argv.isWord(1, "DECODE")) decode(context, ref);
    else if (argv.isWord(1, "TODENSE")) {
      const wasSparse = !isDense(context, ref);
      if (makeDense(context, ref) !== null) reply.integer(wasSparse ? 1 : 0);
    } else if (argv.isWord(1, "GETREG")) replyRegisters(context, makeDense(context, ref));
    else reply.error(`ERR Unknown PFDEBUG subcommand '${argv.latin1(1)}'`);
  },
});

/** Converts the value to the dense encoding and returns it, or null after an error reply. */
function makeDense(context: WriteContext, ref: number): HyperLogLogDraft | null {
  const draft = takeDraft(context, ref);
  if (draft === null || !draft.makeDense()) {
    context.reply.error(CORRUPTED);
    return null;
  }
  if (!isDense(context, ref)) {
    storeDraft(context, 2, ref);
    context.effects?.addRequest();
  }
  return draft;
}

function replyRegisters({ reply }: KeyContext, draft: HyperLogLogDraft | null): void {
  if (draft === null) return;
  reply.array(REGISTERS);
  for (let index = 0; index < REGISTERS; index++) {
    reply.integer(readRegister(draft.bytes, HEADER_BYTES, index));
  }
}

/** Lists the sparse runs: `z:` and `Z:` are zero runs of one and two bytes, and `v:` is a value with its run length. */
function decode(context: KeyContext, ref: number): void {
  const { reply } = context;
  if (isDense(context, ref)) {
    reply.error("ERR HLL encoding is not sparse");
    return;
  }
  const draft = takeDraft(context, ref);
  if (draft === null) {
    reply.error(CORRUPTED);
    return;
  }
  const { bytes } = draft;
  const runs: string[] = [];
  for (let at = HEADER_BYTES; at < draft.length; at += runBytes(bytes[at])) {
    const value = runValue(bytes[at]);
    const length = runLength(bytes[at], bytes[at + 1]);
    if (value > 0) runs.push(`v:${value},${length}`);
    else runs.push(`${runBytes(bytes[at]) === 1 ? "z" : "Z"}:${length}`);
  }
  reply.bulkText(runs.join(" "));
}
