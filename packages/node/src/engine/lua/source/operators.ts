import { quickPower } from "../numbers/power.ts";
import type { FunctionBuilder } from "./function-builder.ts";
import {
  discharge,
  goWhenFalse,
  goWhenTrue,
  isNumeral,
  negateOperand,
  operand,
  releaseOperand,
  shortConstant,
  toAnyRegister,
  toNextRegister,
  toValue,
  type Operand,
} from "./operand.ts";
import { Op } from "./opcodes.ts";

/** The left and right binding power of each binary operator. */
export const PRIORITIES: Readonly<Record<string, readonly [left: number, right: number]>> = {
  "+": [6, 6],
  "-": [6, 6],
  "*": [7, 7],
  "/": [7, 7],
  "%": [7, 7],
  "^": [10, 9],
  "..": [5, 4],
  "~=": [3, 3],
  "==": [3, 3],
  "<": [3, 3],
  "<=": [3, 3],
  ">": [3, 3],
  ">=": [3, 3],
  and: [2, 2],
  or: [1, 1],
};
export const UNARY_PRIORITY = 8;

const ARITHMETIC: Readonly<Record<string, number>> = {
  "+": Op.ADD,
  "-": Op.SUB,
  "*": Op.MUL,
  "/": Op.DIV,
  "%": Op.MOD,
  "^": Op.POW,
};
/** The distance from an arithmetic opcode to its constant variant. */
const TO_CONSTANT = Op.ADDK - Op.ADD;

export function applyUnary(code: FunctionBuilder, operator: string, e: Operand): void {
  if (operator === "not") {
    negateOperand(code, e);
    return;
  }
  if (operator === "-" && isNumeral(e)) {
    e.value = -(e.value as number);
    return;
  }
  const register = toAnyRegister(code, e);
  releaseOperand(code, e);
  e.info = code.emit(operator === "-" ? Op.UNM : Op.LEN, 0, register);
  e.kind = "unplaced";
}

/** Call after reading the operator and before its right operand. */
export function beginBinary(code: FunctionBuilder, operator: string, left: Operand): void {
  if (operator === "and") goWhenTrue(code, left);
  else if (operator === "or") goWhenFalse(code, left);
  else if (operator === "..") toNextRegister(code, left);
  else if (!(operator in ARITHMETIC && isNumeral(left))) toRegisterOrConstant(code, left);
}

/** `left` becomes the result. */
export function endBinary(
  code: FunctionBuilder,
  operator: string,
  left: Operand,
  right: Operand,
): void {
  if (operator === "and") {
    discharge(code, right);
    // Appends to the left list, or `a and b and c ...` would take quadratic time.
    const { whenFalse } = left;
    for (const at of right.whenFalse) whenFalse.push(at);
    Object.assign(left, right, { whenFalse });
  } else if (operator === "or") {
    discharge(code, right);
    const { whenTrue } = left;
    for (const at of right.whenTrue) whenTrue.push(at);
    Object.assign(left, right, { whenTrue });
  } else if (operator === "..") concatenate(code, left, right);
  else if (operator in ARITHMETIC) calculate(code, operator, left, right);
  else compare(code, operator, left, right);
}

/** Leaves a constant alone if it fits into the instruction. */
function toRegisterOrConstant(code: FunctionBuilder, e: Operand): void {
  if (shortConstant(code, e) < 0) toAnyRegister(code, e);
}

function calculate(code: FunctionBuilder, operator: string, left: Operand, right: Operand): void {
  const folded = fold(operator, left, right);
  if (folded !== undefined) {
    left.value = folded;
    return;
  }
  const constant = shortConstant(code, right);
  const rightField = constant >= 0 ? constant : toAnyRegister(code, right);
  const leftRegister = toAnyRegister(code, left);
  releaseOperand(code, left);
  releaseOperand(code, right);
  const op = ARITHMETIC[operator] + (constant >= 0 ? TO_CONSTANT : 0);
  Object.assign(left, operand("unplaced", code.emit(op, 0, leftRegister, rightField)));
}

/** Constant folding. An operation that would give NaN is left to run time. */
function fold(operator: string, left: Operand, right: Operand): number | undefined {
  if (!isNumeral(left) || !isNumeral(right)) return undefined;
  const a = left.value as number;
  const b = right.value as number;
  if (b === 0 && (operator === "/" || operator === "%")) return undefined;
  const result = calculateNumbers(operator, a, b);
  return Number.isNaN(result) ? undefined : result;
}

function calculateNumbers(operator: string, a: number, b: number): number {
  switch (operator) {
    case "+":
      return a + b;
    case "-":
      return a - b;
    case "*":
      return a * b;
    case "/":
      return a / b;
    case "%":
      return a - Math.floor(a / b) * b;
    default:
      return quickPower(a, b) ?? NaN;
  }
}

function concatenate(code: FunctionBuilder, left: Operand, right: Operand): void {
  toValue(code, right);
  if (right.kind === "unplaced" && (code.code[right.info] & 255) === Op.CONCAT) {
    // Extends the existing CONCAT instruction.
    releaseOperand(code, left);
    const at = right.info;
    code.code[at] = (code.code[at] & ~(255 << 16)) | (left.info << 16);
    Object.assign(left, operand("unplaced", at));
    return;
  }
  const last = toNextRegister(code, right);
  releaseOperand(code, right);
  releaseOperand(code, left);
  Object.assign(left, operand("unplaced", code.emit(Op.CONCAT, 0, left.info, last)));
}

function compare(code: FunctionBuilder, operator: string, left: Operand, right: Operand): void {
  const isEquality = operator === "==" || operator === "~=";
  toRegisterOrConstant(code, right);
  // `a > b` is `b < a`.
  const isSwapped = operator === ">" || operator === ">=";
  const [low, high] = isSwapped ? [right, left] : [left, right];
  const isLess = operator === "<" || operator === ">";
  const [plain, withHigh, withLow] = isEquality
    ? [Op.EQ, Op.EQK, Op.EQK]
    : isLess
      ? [Op.LT, Op.LTK, Op.GTK]
      : [Op.LE, Op.LEK, Op.GEK];
  const highConstant = shortConstant(code, high);
  const lowConstant = highConstant < 0 ? shortConstant(code, low) : -1;
  let fields: [number, number, number];
  const wanted = operator === "~=" ? 0 : 1;
  let op: number = plain;
  if (highConstant >= 0) {
    op = withHigh;
    fields = [wanted, toAnyRegister(code, low), highConstant];
  } else if (lowConstant >= 0) {
    op = withLow;
    fields = [wanted, toAnyRegister(code, high), lowConstant];
  } else fields = [wanted, toAnyRegister(code, low), toAnyRegister(code, high)];
  releaseOperand(code, left);
  releaseOperand(code, right);
  Object.assign(left, operand("jump", code.emitLong(op, fields, 0)));
}
