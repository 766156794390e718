/** PFDEBUG and PFSELFTEST. */
import { keyAt, write, stateless } from "../builders.ts";
import type { KeyContext, WriteCommand, WriteContext, EdgeCommand } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findString } from "../string/value.ts";
import { readRegister, countDense, writeRegister } from "./dense-registers.ts";
import { HyperLogLogDraft } from "./draft.ts";
import { CORRUPTED, HEADER_BYTES, REGISTERS, DENSE, ENCODING_AT } from "./layout.ts";
import { storeDraft, takeDraft } from "./shared-draft.ts";
import { runBytes, runLength, runValue } from "./sparse-runs.ts";
import { isDense, NOT_A_HYPERLOGLOG, requireHyperLogLog } from "./value.ts";
import { registersCost } from "../costs.ts";
import { hashElement, rankOf, registerOf } from "./element-hash.ts";
import { estimateFrom } from "./estimate.ts";
import { refused } from "../error-texts.ts";

export const pfdebug: WriteCommand = write("pfdebug", "hyperloglog", {
  summary: "Inspects the internals of a HyperLogLog",
  complexity: "N/A",
  since: "2.8.9",
  flags: ["denyoom", "admin"],
  keySpecs: [keyAt(2, "RW", "access")],
  syntax: "subcommand key",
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
  if (draft === null || !draft.makeDense()) return refused(context.reply, CORRUPTED);
  if (!isDense(context, ref)) {
    storeDraft(context, 2, ref);
    context.happened(2, KeyEvent.Silent, "pfdebug");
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
  if (isDense(context, ref)) return reply.error("ERR HLL encoding is not sparse");
  const draft = takeDraft(context, ref);
  if (draft === null) return reply.error(CORRUPTED);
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

export const pfselftest: EdgeCommand = stateless("pfselftest", "hyperloglog", {
  summary: "Runs the HyperLogLog self-test",
  differs: "runs a shorter test to avoid blocking other clients",
  complexity: "N/A",
  since: "2.8.9",
  flags: ["admin"],
  docFlags: ["syscmd"],
  /** The full test of Redis blocks the server for about a second. */
  run({ reply }) {
    const failure = testRegisters() ?? testEstimate();
    if (failure === null) reply.ok();
    else reply.error(`ERR TESTFAILED ${failure}`);
  },
});

/** The number of test elements, small enough not to delay other clients. */
const ELEMENTS = 10_000;
/** Four times the standard error of 16384 registers, 1.04 / sqrt(16384). */
const ERROR_MAX = 0.0325;

/** Checks that writing a register does not affect its neighbours. */
function testRegisters(): string | null {
  const registers = new Uint8Array((REGISTERS * 6) / 8);
  const valueOf = (index: number): number => (Math.imul(index + 1, 0x9e3779b1) >>> 16) & 0x3f;
  for (let index = 0; index < REGISTERS; index++) writeRegister(registers, 0, index, 0x3f);
  for (let index = 0; index < REGISTERS; index++) {
    writeRegister(registers, 0, index, valueOf(index));
  }
  for (let index = 0; index < REGISTERS; index++) {
    const value = readRegister(registers, 0, index);
    if (value !== valueOf(index)) {
      return `Register ${index} should be ${valueOf(index)} but is ${value}`;
    }
  }
  return null;
}

/** Checks that the sparse and dense encodings agree, and that the estimate is within its error bound. */
function testEstimate(): string | null {
  const sparse = new HyperLogLogDraft();
  const dense = new HyperLogLogDraft();
  sparse.begin();
  dense.begin();
  dense.makeDense();
  const element = Buffer.alloc(8);
  for (let number = 0; number < ELEMENTS; number++) {
    element.writeUInt32LE(number);
    const hashed = hashElement(element, 0, element.length);
    const isSame =
      sparse.raise(registerOf(hashed), rankOf(hashed)) ===
      dense.raise(registerOf(hashed), rankOf(hashed));
    if (!isSame) return "dense/sparse disagree";
  }
  if (sparse.bytes[ENCODING_AT] !== DENSE) return "sparse was not promoted";
  const histogram = new Int32Array(64);
  countDense(histogram, dense.bytes, HEADER_BYTES);
  const estimate = Number(estimateFrom(histogram));
  const isClose = Math.abs(estimate - ELEMENTS) <= ELEMENTS * ERROR_MAX;
  return isClose ? null : `Too big error. card:${ELEMENTS} estimate:${estimate}`;
}
