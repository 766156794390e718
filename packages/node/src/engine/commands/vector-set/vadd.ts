import { type VectorForm, Quantization } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { parseSmallInteger } from "../arguments/integer.ts";
import { KeyEvent } from "../key-event.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { openSetToWrite } from "./found-set.ts";
import {
  ATTRIBUTE_BYTES_MAX,
  DIMENSIONS_MAX,
  NAME_BYTES_MAX,
  EXPLORED_MAX,
  LINKS_DEFAULT,
  LINKS_MAX,
  LINKS_MIN,
} from "./limits.ts";
import { project } from "./projection.ts";
import { INVALID_VECTOR, RequestVector } from "./request-vector.ts";
import { VectorCode } from "./vector-code.ts";
import { vectorCost } from "./scan-cost.ts";

export const vadd: WriteCommand = write("vadd", "vector-set", {
  summary: "Adds an element to a vector set or updates its vector",
  differs:
    "rejects non-finite numbers, names over 64 KiB and attributes over 1 MiB; an empty " +
    "attribute means no attribute. `CAS` and `EF` have no effect",
  complexity: "O(log(N) + D): N elements of D numbers; O(D*log(D)) with `REDUCE`",
  since: "8.0.0",
  flags: ["denyoom"],
  keySpecs: GROWN_KEY,
  syntax:
    "key [REDUCE dim:integer] <format: FP32 | VALUES> vector element [CAS] " +
    "[quant_type: NOQUANT | BIN | Q8] [EF build-exploration-factor:integer] " +
    "[SETATTR attributes] [M numlinks:integer]",
  cost: vectorCost,
  run: runVadd,
});

const FIRST = 2;
const key = new ArgumentRange();
const name = new ArgumentRange();
const attribute = new ArgumentRange();
const vector = new RequestVector();
const code = new VectorCode();

function runVadd(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const reducedTo = readReduction(argv);
  if (reducedTo === null || !vector.read(argv, reducedTo === 0 ? FIRST : FIRST + 2))
    return reply.error(INVALID_VECTOR);
  if (reducedTo > vector.numbers.length && !context.olderRedis?.hasOlderParsers) {
    return reply.error(INVALID_VECTOR);
  }
  const element = vector.next;
  const options = element < argv.count ? readAddOptions(argv, element + 1) : wrongArityText(vadd);
  const problem = typeof options === "string" ? options : sizeProblem(argv, element, options);
  if (problem !== null || typeof options === "string") return reply.error(problem ?? "");
  const found = openSetToWrite(context);
  if (found === "refused") return;
  const { vectorSets } = keyspace;
  const sent = vector.numbers.length;
  if (found === "open") {
    const mismatch = mismatchOf(vectorSets, options, sent, reducedTo);
    if (mismatch !== null) return reply.error(mismatch);
  }
  if (reducedTo > 0) project(vector, reducedTo);
  const form: VectorForm = {
    ...options,
    dimensions: vector.numbers.length,
    inputDimensions: reducedTo > 0 ? sent : 0,
  };
  // If the norm overflows a float, normalization loses the direction.
  if (code.encode(vector.numbers, form).norm === Infinity) return reply.error(INVALID_VECTOR);
  if (found === "absent") vectorSets.make(key.set(argv, 1), form, nowMs);
  const given = options.attribute === 0 ? null : attribute.set(argv, options.attribute);
  const isNew = vectorSets.put(name.set(argv, element), code, given);
  context.changed(1, KeyEvent.Module, "vadd");
  reply.boolean(isNew);
}

/** The dimension given by REDUCE: 0 without the option, null if it is invalid. */
function readReduction(argv: Argv): number | null {
  if (!argv.isWord(FIRST, "REDUCE")) return 0;
  const dimensions = parseSmallInteger(argv.buffer, argv.starts[FIRST + 1], argv.ends[FIRST + 1]);
  return dimensions >= 1 && dimensions <= DIMENSIONS_MAX ? dimensions : null;
}

function sizeProblem(argv: Argv, element: number, options: AddOptions): string | null {
  if (argv.length(element) > NAME_BYTES_MAX) {
    return `ERR the name of an element is longer than ${NAME_BYTES_MAX} bytes`;
  }
  return options.attribute === 0 ? null : attributeProblem(argv, options.attribute);
}

/** The error for an attribute that is too long, or null. */
export function attributeProblem(argv: Argv, index: number): string | null {
  return argv.length(index) > ATTRIBUTE_BYTES_MAX
    ? `ERR an attribute is longer than ${ATTRIBUTE_BYTES_MAX} bytes`
    : null;
}

/** The error if the vector is incompatible with the existing set, or null. */
function mismatchOf(
  set: VectorForm,
  { quantization, links }: AddOptions,
  sent: number,
  reducedTo: number,
): string | null {
  if (set.quantization !== quantization) {
    return "ERR asked quantization mismatch with existing vector set";
  }
  if (set.links !== links) return "ERR asked M value mismatch with existing vector set";
  const isReduced = set.inputDimensions > 0;
  if (set.dimensions !== (isReduced ? reducedTo : sent)) {
    return `ERR Vector dimension mismatch - got ${sent} but set has ${set.dimensions}`;
  }
  if (reducedTo > 0 && !isReduced) {
    return "ERR cannot add projection to existing set without projection";
  }
  return isReduced ? inputProblem(set, sent) : null;
}

/** The error if the vector does not have the input dimension of the set's projection, or null. */
export function inputProblem({ inputDimensions }: VectorForm, sent: number): string | null {
  return sent === inputDimensions
    ? null
    : `ERR Input dimension mismatch for projection - got ${sent} but projection expects ${inputDimensions}`;
}

interface AddOptions {
  readonly quantization: Quantization;
  readonly links: number;
  /** The index of the attribute argument, or 0. */
  readonly attribute: number;
}

/** Returns an error text for invalid options. CAS and EF are accepted and ignored, because VADD builds no graph. */
function readAddOptions(argv: Argv, first: number): AddOptions | string {
  let quantization: Quantization = Quantization.Byte;
  let links = LINKS_DEFAULT;
  let attribute = 0;
  for (let index = first; index < argv.count; index++) {
    const hasValue = index + 1 < argv.count;
    if (argv.isWord(index, "CAS")) continue;
    if (argv.isWord(index, "NOQUANT")) quantization = Quantization.None;
    else if (argv.isWord(index, "BIN")) quantization = Quantization.Bit;
    else if (argv.isWord(index, "Q8")) quantization = Quantization.Byte;
    else if (argv.isWord(index, "EF") && hasValue) {
      if (!isBetween(readCount(argv, ++index), 1, EXPLORED_MAX)) return "ERR invalid EF";
    } else if (argv.isWord(index, "M") && hasValue) {
      links = readCount(argv, ++index);
      if (!isBetween(links, LINKS_MIN, LINKS_MAX)) return "ERR invalid M";
    } else if (argv.isWord(index, "SETATTR") && hasValue) attribute = ++index;
    else return "ERR invalid option after element";
  }
  return { quantization, links, attribute };
}

/** Returns NaN unless the argument is an integer of at most 15 digits. */
function readCount(argv: Argv, index: number): number {
  return parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]);
}

function isBetween(value: number, min: number, max: number): boolean {
  return value >= min && value <= max;
}
