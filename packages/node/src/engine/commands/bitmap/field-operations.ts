/** One operation of BITFIELD or BITFIELD_RO. All operations are parsed before the first one runs. */
import type { Argv } from "../../resp/argv.ts";
import type { KeyContext } from "../command.ts";
import { NOT_AN_INTEGER, refused, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger, parseSmallInteger } from "../arguments/integer.ts";
import { NO_OFFSET, readFieldOffset } from "./bit-offset.ts";
import type { FieldType, Overflow } from "./bit-field.ts";

export interface FieldOperation {
  readonly kind: "get" | "set" | "incrby";
  readonly type: FieldType;
  /** In bits. */
  readonly offset: number;
  /** The value to store or add; 0 for "get". */
  readonly operand: number | bigint;
  readonly overflow: Overflow;
}

const BAD_TYPE =
  "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";
const NUMBER_SIGN = 0x23;
const LETTER_I = 0x69;
const LETTER_U = 0x75;

/** Parses the operations from argument 2 on. Returns null after an error reply. */
export function readFieldOperations(context: KeyContext): FieldOperation[] | null {
  const { argv, reply } = context;
  const operations: FieldOperation[] = [];
  let overflow: Overflow = "wrap";
  let index = 2;
  while (index < argv.count) {
    const following = argv.count - index - 1;
    const kind = readKind(context, index, following);
    if (kind !== null) {
      const operation = readOperation(context, index, { kind, overflow });
      if (operation === null) return null;
      operations.push(operation);
      index += kind === "get" ? 3 : 4;
    } else if (argv.isWord(index, "OVERFLOW") && following >= 1) {
      const mode = readOverflow(context, index + 1);
      if (mode === null) return refused(reply, "ERR Invalid OVERFLOW type specified");
      overflow = mode;
      index += 2;
    } else {
      return refused(reply, SYNTAX_ERROR);
    }
  }
  return operations;
}

/**
 * Estimates the highest byte that the request writes, assuming 64-bit fields for `#` offsets. The request may be
 * malformed.
 */
export function farthestChangedByte(argv: Argv): number {
  let farthest = 0;
  for (let index = 4; index < argv.count; index++) {
    if (!argv.isWord(index - 2, "SET") && !argv.isWord(index - 2, "INCRBY")) continue;
    const isCounted = argv.buffer[argv.starts[index]] === NUMBER_SIGN;
    const start = argv.starts[index] + Number(isCounted);
    const offset = parseSmallInteger(argv.buffer, start, argv.ends[index]);
    const byte = isCounted ? offset * 8 : offset >>> 3;
    if (byte > farthest) farthest = byte;
  }
  return farthest;
}

/** Returns the operation that argument `index` names, if enough arguments follow it. */
function readKind(
  { argv }: Pick<KeyContext, "argv">,
  index: number,
  following: number,
): FieldOperation["kind"] | null {
  if (following >= 2 && argv.isWord(index, "GET")) return "get";
  if (following >= 3 && argv.isWord(index, "SET")) return "set";
  if (following >= 3 && argv.isWord(index, "INCRBY")) return "incrby";
  return null;
}

function readOverflow({ argv }: KeyContext, index: number): Overflow | null {
  if (argv.isWord(index, "WRAP")) return "wrap";
  if (argv.isWord(index, "SAT")) return "sat";
  return argv.isWord(index, "FAIL") ? "fail" : null;
}

function readOperation(
  context: KeyContext,
  index: number,
  { kind, overflow }: Pick<FieldOperation, "kind" | "overflow">,
): FieldOperation | null {
  const { argv, reply } = context;
  const type = readType(context, index + 1);
  if (type === null) return refused(reply, BAD_TYPE);
  const offset = readFieldOffset(context, index + 2, type.width);
  if (offset === NO_OFFSET) return null;
  if (kind === "get") return { kind, type, offset, operand: 0, overflow };
  const operand = parseInteger(argv.buffer, argv.starts[index + 3], argv.ends[index + 3]);
  if (operand === null) return refused(reply, NOT_AN_INTEGER);
  const isSet = kind === "set";
  return { kind, type, offset, operand: isSet ? asMeasured(operand, type) : operand, overflow };
}

function readType({ argv }: KeyContext, index: number): FieldType | null {
  const start = argv.starts[index];
  const letter = argv.length(index) === 0 ? 0 : argv.buffer[start];
  if (letter !== LETTER_I && letter !== LETTER_U) return null;
  const isSigned = letter === LETTER_I;
  const width = parseSmallInteger(argv.buffer, start + 1, argv.ends[index]);
  return width >= 1 && width <= (isSigned ? 64 : 63) ? { isSigned, width } : null;
}

/**
 * Converts a SET operand to the value that the overflow check of Redis sees. That check uses unsigned 64 bits for an
 * unsigned field, and the 64-bit distance from the maximum for a signed one. So negative or extremely low values count
 * as too high, which SAT makes visible.
 */
function asMeasured(value: number | bigint, { isSigned, width }: FieldType): number | bigint {
  if (value >= 0 || (isSigned && (width === 64 || typeof value === "number"))) return value;
  if (!isSigned) return BigInt.asUintN(64, BigInt(value));
  const highest = (1n << BigInt(width - 1)) - 1n;
  return highest - BigInt(value) < 1n << 63n ? value : BigInt.asUintN(64, BigInt(value));
}
