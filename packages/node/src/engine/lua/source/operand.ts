/**
 * Expression descriptors. Code is emitted as late as possible, so that a variable can be used in its register, a
 * constant can go into the instruction, and a comparison can become the jump of an `if`.
 */
import type { LuaValue } from "../values/value.ts";
import { NO_REGISTER, type FunctionBuilder } from "./function-builder.ts";
import { Op } from "./opcodes.ts";
import { quickPower } from "../numbers/elementary.ts";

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

export type OperandKind =
  | "none"
  | "constant"
  | "local"
  | "upvalue"
  | "global"
  | "indexed"
  | "jump"
  | "unplaced"
  | "register"
  | "call"
  | "vararg";

export interface Operand {
  kind: OperandKind;
  /** A register, upvalue or constant index. For jump, unplaced, call and vararg, the instruction's position. */
  info: number;
  /** The register of an index, or `~n` for the constant n. */
  key: number;
  /** The value of a constant. */
  value: LuaValue;
  /** Pending jumps for a true and a false result. */
  whenTrue: number[];
  whenFalse: number[];
}

/** The largest constant index that fits an instruction field. */
const SHORT_CONSTANT_MAX = 255;

export function operand(kind: OperandKind, info = 0, value?: LuaValue): Operand {
  return { kind, info, key: 0, value, whenTrue: [], whenFalse: [] };
}

export function hasJumps(e: Operand): boolean {
  return e.whenTrue.length > 0 || e.whenFalse.length > 0;
}

export function isNumeral(e: Operand): boolean {
  return e.kind === "constant" && typeof e.value === "number" && !hasJumps(e);
}

export function patchTo(code: FunctionBuilder, jumps: readonly number[], target: number): void {
  for (const at of jumps) {
    dropValue(code, at, NO_REGISTER);
    code.code[at + 1] = target;
  }
}

export function patchHere(code: FunctionBuilder, jumps: readonly number[]): void {
  patchTo(code, jumps, code.code.length);
}

/** Sets the result count of a call or `...`; -1 for all. */
export function wantValues(code: FunctionBuilder, e: Operand, count: number): void {
  if (e.kind === "call") setField(code, e.info, 24, count + 1);
  else if (e.kind === "vararg") {
    setField(code, e.info, 16, count + 1);
    setField(code, e.info, 8, code.free);
    code.reserve(1);
  }
}

/** Reduces the expression to one value, whose register may still be unassigned. */
export function discharge(code: FunctionBuilder, e: Operand): void {
  switch (e.kind) {
    case "local":
      e.kind = "register";
      break;
    case "upvalue":
      become(e, "unplaced", code.emit(Op.GETUPVALUE, 0, e.info));
      break;
    case "global":
      become(e, "unplaced", code.emitLong(Op.GETGLOBAL, [0], e.info));
      break;
    case "indexed":
      if (e.key >= 0) code.release(e.key);
      code.release(e.info);
      become(e, "unplaced", emitIndex(code, e));
      break;
    case "call":
      become(e, "register", (code.code[e.info] >>> 8) & 255);
      break;
    case "vararg":
      setField(code, e.info, 16, 2);
      e.kind = "unplaced";
      break;
    case "none":
    case "constant":
    case "jump":
    case "unplaced":
    case "register":
      break;
  }
}

export function toNextRegister(code: FunctionBuilder, e: Operand): number {
  discharge(code, e);
  releaseOperand(code, e);
  code.reserve(1);
  place(code, e, code.free - 1);
  return e.info;
}

export function toAnyRegister(code: FunctionBuilder, e: Operand): number {
  discharge(code, e);
  if (e.kind === "register") {
    if (!hasJumps(e)) return e.info;
    if (e.info >= code.active.length) {
      place(code, e, e.info);
      return e.info;
    }
  }
  return toNextRegister(code, e);
}

/** Evaluates the expression without necessarily assigning a register. A constant stays a constant. */
export function toValue(code: FunctionBuilder, e: Operand): void {
  if (hasJumps(e)) toAnyRegister(code, e);
  else discharge(code, e);
}

/** The index of a constant that fits into an instruction, or -1. */
export function shortConstant(code: FunctionBuilder, e: Operand): number {
  if (e.kind !== "constant" || hasJumps(e)) return -1;
  const index = code.constant(e.value);
  return index <= SHORT_CONSTANT_MAX ? index : -1;
}

export function releaseOperand(code: FunctionBuilder, e: Operand): void {
  if (e.kind === "register") code.release(e.info);
}

/** Puts the value into that register. */
export function place(code: FunctionBuilder, e: Operand, register: number): void {
  load(code, e, register);
  const isJump = e.kind === "jump";
  if (isJump) e.whenTrue.push(e.info);
  const { whenTrue, whenFalse } = e;
  if (whenTrue.length > 0 || whenFalse.length > 0) {
    let falseAt = -1;
    let trueAt = -1;
    if (lacksValue(code, whenTrue) || lacksValue(code, whenFalse)) {
      const passed = isJump ? [] : [code.emitJump()];
      falseAt = code.emit(Op.LOADBOOL, register, 0, 1);
      trueAt = code.emit(Op.LOADBOOL, register, 1, 0);
      patchHere(code, passed);
    }
    patchValues(code, whenFalse, register, falseAt);
    patchValues(code, whenTrue, register, trueAt);
  }
  become(e, "register", register);
  e.whenTrue = [];
  e.whenFalse = [];
}

/** Falls through if the value is true; otherwise jumps through `whenFalse`. */
export function goWhenTrue(code: FunctionBuilder, e: Operand): void {
  discharge(code, e);
  if (e.kind === "jump") {
    negate(code, e.info);
    e.whenFalse.push(e.info);
  } else if (e.kind !== "constant" || e.value === undefined || e.value === false) {
    e.whenFalse.push(jumpWhen(code, e, 0));
  }
  patchHere(code, e.whenTrue);
  e.whenTrue = [];
}

export function goWhenFalse(code: FunctionBuilder, e: Operand): void {
  discharge(code, e);
  if (e.kind === "jump") e.whenTrue.push(e.info);
  else if (e.kind !== "constant" || (e.value !== undefined && e.value !== false)) {
    e.whenTrue.push(jumpWhen(code, e, 1));
  }
  patchHere(code, e.whenFalse);
  e.whenFalse = [];
}

export function negateOperand(code: FunctionBuilder, e: Operand): void {
  discharge(code, e);
  if (e.kind === "constant") e.value = e.value === undefined || e.value === false;
  else if (e.kind === "jump") negate(code, e.info);
  else {
    const register = toTemporary(code, e);
    releaseOperand(code, e);
    become(e, "unplaced", code.emit(Op.NOT, 0, register));
  }
  const { whenTrue, whenFalse } = e;
  e.whenTrue = whenFalse;
  e.whenFalse = whenTrue;
  for (const at of [...whenTrue, ...whenFalse]) dropValue(code, at, NO_REGISTER);
}

/** Writes a value to a variable or into a table. */
export function store(code: FunctionBuilder, target: Operand, e: Operand): number {
  if (target.kind === "local") {
    releaseOperand(code, e);
    place(code, e, target.info);
    return code.code.length - 1;
  }
  const register = toAnyRegister(code, e);
  let at: number;
  if (target.kind === "upvalue") at = code.emit(Op.SETUPVALUE, register, target.info);
  else if (target.kind === "global") at = code.emitLong(Op.SETGLOBAL, [register], target.info);
  else at = emitStore(code, target, register);
  releaseOperand(code, e);
  return at;
}

/** Emits a store into a table. `target` must be an indexed operand. */
export function emitStore(code: FunctionBuilder, target: Operand, register: number): number {
  if (target.key >= 0) return code.emit(Op.SETINDEX, target.info, target.key, register);
  const key = code.constantAt(~target.key);
  return typeof key === "number"
    ? code.emitLong(Op.SETELEMENT, [target.info, 0, register], key)
    : code.emitLong(Op.SETFIELD, [target.info, 0, register], ~target.key);
}

function emitIndex(code: FunctionBuilder, e: Operand): number {
  if (e.key >= 0) return code.emit(Op.GETINDEX, 0, e.info, e.key);
  const key = code.constantAt(~e.key);
  return typeof key === "number"
    ? code.emitLong(Op.GETELEMENT, [0, e.info], key)
    : code.emitLong(Op.GETFIELD, [0, e.info], ~e.key);
}

function become(e: Operand, kind: OperandKind, info: number): void {
  e.kind = kind;
  e.info = info;
}

function setField(code: FunctionBuilder, at: number, shift: number, value: number): void {
  code.code[at] = (code.code[at] & ~(255 << shift)) | (value << shift);
}

function load(code: FunctionBuilder, e: Operand, register: number): void {
  discharge(code, e);
  switch (e.kind) {
    case "constant":
      if (e.value === undefined) code.emit(Op.LOADNIL, register, register);
      else if (typeof e.value === "boolean") code.emit(Op.LOADBOOL, register, e.value ? 1 : 0);
      else code.emitLong(Op.LOADK, [register], code.constant(e.value));
      break;
    case "unplaced":
      setField(code, e.info, 8, register);
      break;
    case "register":
      if (register !== e.info) code.emit(Op.MOVE, register, e.info);
      break;
    default:
      return;
  }
  become(e, "register", register);
}

function toTemporary(code: FunctionBuilder, e: Operand): number {
  if (e.kind !== "register") {
    code.reserve(1);
    load(code, e, code.free - 1);
  }
  return e.info;
}

/** Emits a jump that is taken if the value's truth equals `condition`, and that can carry the value. */
function jumpWhen(code: FunctionBuilder, e: Operand, condition: number): number {
  if (e.kind === "unplaced" && (code.code[e.info] & 255) === Op.NOT) {
    const register = (code.code[e.info] >>> 16) & 255;
    code.removeLast();
    return code.emitLong(Op.TEST, [1 - condition, register], 0);
  }
  const register = toTemporary(code, e);
  releaseOperand(code, e);
  return code.emitLong(Op.TESTSET, [NO_REGISTER, register, condition], 0);
}

/** Whether any of the jumps carries no value. */
function lacksValue(code: FunctionBuilder, jumps: readonly number[]): boolean {
  return jumps.some((at) => (code.code[at] & 255) !== Op.TESTSET);
}

function patchValues(
  code: FunctionBuilder,
  jumps: readonly number[],
  register: number,
  otherwise: number,
): void {
  for (const at of jumps) {
    const hasValue = (code.code[at] & 255) === Op.TESTSET;
    if (hasValue) dropValue(code, at, register);
    code.code[at + 1] = hasValue ? code.code.length : otherwise;
  }
}

/** Makes a TESTSET store into `register`, or turns it into a plain TEST. */
function dropValue(code: FunctionBuilder, at: number, register: number): void {
  const word = code.code[at];
  if ((word & 255) !== Op.TESTSET) return;
  const source = (word >>> 16) & 255;
  if (register !== NO_REGISTER && register !== source) setField(code, at, 8, register);
  else code.code[at] = Op.TEST | ((word >>> 24) << 8) | (source << 16);
}

function negate(code: FunctionBuilder, at: number): void {
  code.code[at] ^= 1 << 8;
}
