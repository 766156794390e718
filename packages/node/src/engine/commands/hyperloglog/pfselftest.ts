import { stateless } from "../builders.ts";
import type { EdgeCommand } from "../command.ts";
import { DENSE, ENCODING_AT, HEADER_BYTES, REGISTERS } from "./layout.ts";
import { countDense, readRegister, writeRegister } from "./dense-registers.ts";
import { HyperLogLogDraft } from "./draft.ts";
import { hashElement, rankOf, registerOf } from "./element-hash.ts";
import { estimateFrom } from "./estimate.ts";

/** PFSELFTEST */
export const pfselftest: EdgeCommand = stateless("pfselftest", "hyperloglog", {
  summary: "Runs the HyperLogLog self-test",
  differs: "runs a shorter test to avoid blocking other clients",
  complexity: "N/A",
  since: "2.8.9",
  arity: 1,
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
