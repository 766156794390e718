/**
 * Expression descriptors. Code is emitted as late as possible, so that a variable can be used in its register, a
 * constant can go into the instruction, and a comparison can become the jump of an `if`.
 */
import type { LuaValue } from "../values/value.ts";
import { NO_REGISTER, FunctionBuilder } from "./function-builder.ts";
import { Op, calculate } from "./opcodes.ts";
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

/** Constant folding. An operation that would give NaN is left to run time. */
function fold(operator: string, left: Operand, right: Operand): number | undefined {
  if (!isNumeral(left) || !isNumeral(right)) return undefined;
  const a = left.value as number;
  const b = right.value as number;
  if (b === 0 && (operator === "/" || operator === "%")) return undefined;
  const result = operator === "^" ? quickPower(a, b) : calculate(ARITHMETIC[operator], a, b);
  return Number.isNaN(result) ? undefined : result;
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

function isNumeral(e: Operand): boolean {
  return e.kind === "constant" && typeof e.value === "number" && !hasJumps(e);
}

function become(e: Operand, kind: OperandKind, info: number): void {
  e.kind = kind;
  e.info = info;
}

/** Emits the code of operands and operators. */
export class CodeGenerator extends FunctionBuilder {
  patchTo(jumps: readonly number[], target: number): void {
    for (const at of jumps) {
      this.#dropValue(at, NO_REGISTER);
      this.code[at + 1] = target;
    }
  }

  patchHere(jumps: readonly number[]): void {
    this.patchTo(jumps, this.code.length);
  }

  /** Sets the result count of a call or `...`; -1 for all. */
  wantValues(e: Operand, count: number): void {
    if (e.kind === "call") this.#setField(e.info, 24, count + 1);
    else if (e.kind === "vararg") {
      this.#setField(e.info, 16, count + 1);
      this.#setField(e.info, 8, this.free);
      this.reserve(1);
    }
  }

  /** Reduces the expression to one value, whose register may still be unassigned. */
  discharge(e: Operand): void {
    switch (e.kind) {
      case "local":
        e.kind = "register";
        break;
      case "upvalue":
        become(e, "unplaced", this.emit(Op.GETUPVALUE, 0, e.info));
        break;
      case "global":
        become(e, "unplaced", this.emitLong(Op.GETGLOBAL, [0], e.info));
        break;
      case "indexed":
        if (e.key >= 0) this.release(e.key);
        this.release(e.info);
        become(e, "unplaced", this.#emitIndex(e));
        break;
      case "call":
        become(e, "register", (this.code[e.info] >>> 8) & 255);
        break;
      case "vararg":
        this.#setField(e.info, 16, 2);
        e.kind = "unplaced";
        break;
      default:
    }
  }

  toNextRegister(e: Operand): number {
    this.discharge(e);
    this.releaseOperand(e);
    this.reserve(1);
    this.#place(e, this.free - 1);
    return e.info;
  }

  toAnyRegister(e: Operand): number {
    this.discharge(e);
    if (e.kind === "register") {
      if (!hasJumps(e)) return e.info;
      if (e.info >= this.active.length) {
        this.#place(e, e.info);
        return e.info;
      }
    }
    return this.toNextRegister(e);
  }

  /** The index of a constant that fits into an instruction, or -1. */
  #shortConstant(e: Operand): number {
    if (e.kind !== "constant" || hasJumps(e)) return -1;
    const index = this.constant(e.value);
    return index <= SHORT_CONSTANT_MAX ? index : -1;
  }

  releaseOperand(e: Operand): void {
    if (e.kind === "register") this.release(e.info);
  }

  /** Puts the value into that register. */
  #place(e: Operand, register: number): void {
    this.#load(e, register);
    const isJump = e.kind === "jump";
    if (isJump) e.whenTrue.push(e.info);
    const { whenTrue, whenFalse } = e;
    if (whenTrue.length > 0 || whenFalse.length > 0) {
      let falseAt = -1;
      let trueAt = -1;
      if (this.#lacksValue(whenTrue) || this.#lacksValue(whenFalse)) {
        const passed = isJump ? [] : [this.emitJump()];
        falseAt = this.emit(Op.LOADBOOL, register, 0, 1);
        trueAt = this.emit(Op.LOADBOOL, register, 1, 0);
        this.patchHere(passed);
      }
      this.#patchValues(whenFalse, register, falseAt);
      this.#patchValues(whenTrue, register, trueAt);
    }
    become(e, "register", register);
    e.whenTrue = [];
    e.whenFalse = [];
  }

  /** Falls through if the value is true; otherwise jumps through `whenFalse`. */
  goWhenTrue(e: Operand): void {
    this.discharge(e);
    if (e.kind === "jump") {
      this.#negate(e.info);
      e.whenFalse.push(e.info);
    } else if (e.kind !== "constant" || e.value === undefined || e.value === false) {
      e.whenFalse.push(this.#jumpWhen(e, 0));
    }
    this.patchHere(e.whenTrue);
    e.whenTrue = [];
  }

  #goWhenFalse(e: Operand): void {
    this.discharge(e);
    if (e.kind === "jump") e.whenTrue.push(e.info);
    else if (e.kind !== "constant" || (e.value !== undefined && e.value !== false)) {
      e.whenTrue.push(this.#jumpWhen(e, 1));
    }
    this.patchHere(e.whenFalse);
    e.whenFalse = [];
  }

  #negateOperand(e: Operand): void {
    this.discharge(e);
    if (e.kind === "constant") e.value = e.value === undefined || e.value === false;
    else if (e.kind === "jump") this.#negate(e.info);
    else {
      const register = this.#toTemporary(e);
      this.releaseOperand(e);
      become(e, "unplaced", this.emit(Op.NOT, 0, register));
    }
    const { whenTrue, whenFalse } = e;
    e.whenTrue = whenFalse;
    e.whenFalse = whenTrue;
    for (const at of [...whenTrue, ...whenFalse]) this.#dropValue(at, NO_REGISTER);
  }

  /** Writes a value to a variable or into a table. */
  store(target: Operand, e: Operand): number {
    if (target.kind === "local") {
      this.releaseOperand(e);
      this.#place(e, target.info);
      return this.code.length - 1;
    }
    const register = this.toAnyRegister(e);
    let at: number;
    if (target.kind === "upvalue") at = this.emit(Op.SETUPVALUE, register, target.info);
    else if (target.kind === "global") at = this.emitLong(Op.SETGLOBAL, [register], target.info);
    else at = this.emitStore(target, register);
    this.releaseOperand(e);
    return at;
  }

  /** Emits a store into a table. `target` must be an indexed operand. */
  emitStore(target: Operand, register: number): number {
    if (target.key >= 0) return this.emit(Op.SETINDEX, target.info, target.key, register);
    const key = this.constants[~target.key];
    return typeof key === "number"
      ? this.emitLong(Op.SETELEMENT, [target.info, 0, register], key)
      : this.emitLong(Op.SETFIELD, [target.info, 0, register], ~target.key);
  }

  #emitIndex(e: Operand): number {
    if (e.key >= 0) return this.emit(Op.GETINDEX, 0, e.info, e.key);
    const key = this.constants[~e.key];
    return typeof key === "number"
      ? this.emitLong(Op.GETELEMENT, [0, e.info], key)
      : this.emitLong(Op.GETFIELD, [0, e.info], ~e.key);
  }

  #setField(at: number, shift: number, value: number): void {
    this.code[at] = (this.code[at] & ~(255 << shift)) | (value << shift);
  }

  #load(e: Operand, register: number): void {
    this.discharge(e);
    switch (e.kind) {
      case "constant":
        if (e.value === undefined) this.emit(Op.LOADNIL, register, register);
        else if (typeof e.value === "boolean") this.emit(Op.LOADBOOL, register, e.value ? 1 : 0);
        else this.emitLong(Op.LOADK, [register], this.constant(e.value));
        break;
      case "unplaced":
        this.#setField(e.info, 8, register);
        break;
      case "register":
        if (register !== e.info) this.emit(Op.MOVE, register, e.info);
        break;
      default:
        return;
    }
    become(e, "register", register);
  }

  #toTemporary(e: Operand): number {
    if (e.kind !== "register") {
      this.reserve(1);
      this.#load(e, this.free - 1);
    }
    return e.info;
  }

  /** Emits a jump that is taken if the value's truth equals `condition`, and that can carry the value. */
  #jumpWhen(e: Operand, condition: number): number {
    if (e.kind === "unplaced" && (this.code[e.info] & 255) === Op.NOT) {
      const register = (this.code[e.info] >>> 16) & 255;
      this.removeLast();
      return this.emitLong(Op.TEST, [1 - condition, register], 0);
    }
    const register = this.#toTemporary(e);
    this.releaseOperand(e);
    return this.emitLong(Op.TESTSET, [NO_REGISTER, register, condition], 0);
  }

  /** Whether any of the jumps carries no value. */
  #lacksValue(jumps: readonly number[]): boolean {
    return jumps.some((at) => (this.code[at] & 255) !== Op.TESTSET);
  }

  #patchValues(jumps: readonly number[], register: number, otherwise: number): void {
    for (const at of jumps) {
      const hasValue = (this.code[at] & 255) === Op.TESTSET;
      if (hasValue) this.#dropValue(at, register);
      this.code[at + 1] = hasValue ? this.code.length : otherwise;
    }
  }

  /** Makes a TESTSET store into `register`, or turns it into a plain TEST. */
  #dropValue(at: number, register: number): void {
    const word = this.code[at];
    if ((word & 255) !== Op.TESTSET) return;
    const source = (word >>> 16) & 255;
    if (register !== NO_REGISTER && register !== source) this.#setField(at, 8, register);
    else this.code[at] = Op.TEST | ((word >>> 24) << 8) | (source << 16);
  }

  #negate(at: number): void {
    this.code[at] ^= 1 << 8;
  }

  applyUnary(operator: string, e: Operand): void {
    if (operator === "not") return this.#negateOperand(e);
    if (operator === "-" && isNumeral(e)) {
      e.value = -(e.value as number);
      return;
    }
    const register = this.toAnyRegister(e);
    this.releaseOperand(e);
    become(e, "unplaced", this.emit(operator === "-" ? Op.UNM : Op.LEN, 0, register));
  }

  /** Call after reading the operator and before its right operand. */
  beginBinary(operator: string, left: Operand): void {
    if (operator === "and") this.goWhenTrue(left);
    else if (operator === "or") this.#goWhenFalse(left);
    else if (operator === "..") this.toNextRegister(left);
    else if (!(operator in ARITHMETIC && isNumeral(left))) this.#toRegisterOrConstant(left);
  }

  /** `left` becomes the result. */
  endBinary(operator: string, left: Operand, right: Operand): void {
    if (operator === "and" || operator === "or") {
      this.discharge(right);
      // Appends to the left list, or `a and b and c ...` would take quadratic time.
      const list = operator === "and" ? "whenFalse" : "whenTrue";
      for (const at of right[list]) left[list].push(at);
      Object.assign(left, right, { [list]: left[list] });
    } else if (operator === "..") this.#concatenate(left, right);
    else if (operator in ARITHMETIC) this.#arithmetic(operator, left, right);
    else this.#compare(operator, left, right);
  }

  /** Leaves a constant alone if it fits into the instruction. */
  #toRegisterOrConstant(e: Operand): void {
    if (this.#shortConstant(e) < 0) this.toAnyRegister(e);
  }

  #arithmetic(operator: string, left: Operand, right: Operand): void {
    const folded = fold(operator, left, right);
    if (folded !== undefined) {
      left.value = folded;
      return;
    }
    const constant = this.#shortConstant(right);
    const rightField = constant >= 0 ? constant : this.toAnyRegister(right);
    const leftRegister = this.toAnyRegister(left);
    this.releaseOperand(left);
    this.releaseOperand(right);
    const op = ARITHMETIC[operator] + (constant >= 0 ? TO_CONSTANT : 0);
    Object.assign(left, operand("unplaced", this.emit(op, 0, leftRegister, rightField)));
  }

  #concatenate(left: Operand, right: Operand): void {
    if (hasJumps(right)) this.toAnyRegister(right);
    else this.discharge(right);
    if (right.kind === "unplaced" && (this.code[right.info] & 255) === Op.CONCAT) {
      // Extends the existing CONCAT instruction.
      this.releaseOperand(left);
      this.#setField(right.info, 16, left.info);
      Object.assign(left, operand("unplaced", right.info));
      return;
    }
    const last = this.toNextRegister(right);
    this.releaseOperand(right);
    this.releaseOperand(left);
    Object.assign(left, operand("unplaced", this.emit(Op.CONCAT, 0, left.info, last)));
  }

  #compare(operator: string, left: Operand, right: Operand): void {
    const isEquality = operator === "==" || operator === "~=";
    this.#toRegisterOrConstant(right);
    // `a > b` is `b < a`.
    const isSwapped = operator === ">" || operator === ">=";
    const [low, high] = isSwapped ? [right, left] : [left, right];
    const isLess = operator === "<" || operator === ">";
    const [plain, withHigh, withLow] = isEquality
      ? [Op.EQ, Op.EQK, Op.EQK]
      : isLess
        ? [Op.LT, Op.LTK, Op.GTK]
        : [Op.LE, Op.LEK, Op.GEK];
    const highConstant = this.#shortConstant(high);
    const lowConstant = highConstant < 0 ? this.#shortConstant(low) : -1;
    let fields: [number, number, number];
    const wanted = operator === "~=" ? 0 : 1;
    let op: number = plain;
    if (highConstant >= 0) {
      op = withHigh;
      fields = [wanted, this.toAnyRegister(low), highConstant];
    } else if (lowConstant >= 0) {
      op = withLow;
      fields = [wanted, this.toAnyRegister(high), lowConstant];
    } else fields = [wanted, this.toAnyRegister(low), this.toAnyRegister(high)];
    this.releaseOperand(left);
    this.releaseOperand(right);
    Object.assign(left, operand("jump", this.emitLong(op, fields, 0)));
  }
}
