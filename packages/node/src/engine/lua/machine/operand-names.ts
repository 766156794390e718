/**
 * Finds variable names for errors such as "attempt to index local 'a' (a nil value)". Like Lua, it tracks nothing at
 * run time, and instead rescans the code for the register's last writer.
 */
import { Op, wordCount } from "../source/opcodes.ts";
import { spendWork } from "../values/meter.ts";
import type { Prototype } from "../values/function.ts";

export interface OperandName {
  readonly kind: "local" | "global" | "field" | "method" | "upvalue";
  readonly name: string;
}

/** The name of the register's value at `pc`, or null if it has none. */
export function nameOfRegister(
  prototype: Prototype,
  pc: number,
  register: number,
): OperandName | null {
  spendWork((prototype.locals.length + pc) >>> 1);
  const local = prototype.locals.find(
    (each) => each.register === register && each.start <= pc && pc < each.end,
  );
  if (local !== undefined) return { kind: "local", name: local.name };
  const at = lastWriter(prototype.code, pc, register);
  if (at < 0) return null;
  const { code, constants } = prototype;
  const word = code[at];
  const constant = (): string => constants[code[at + 1]] as string;
  const source = (word >>> 16) & 255;
  switch (word & 255) {
    case Op.GETGLOBAL:
      return { kind: "global", name: constant() };
    case Op.MOVE:
      return source < ((word >>> 8) & 255) ? nameOfRegister(prototype, at, source) : null;
    case Op.GETFIELD:
      return { kind: "field", name: constant() };
    case Op.GETINDEX:
    case Op.GETELEMENT:
      return { kind: "field", name: "?" };
    case Op.GETUPVALUE:
      return { kind: "upvalue", name: prototype.upvalueNames[source] };
    case Op.SELF:
      return { kind: "method", name: constant() };
    default:
      return null;
  }
}

/** Follows forward jumps. */
function lastWriter(code: Int32Array, end: number, register: number): number {
  let last = -1;
  for (let pc = 0; pc < end;) {
    const word = code[pc];
    const op = word & 255;
    if (writes(word, register)) last = pc;
    const next = pc + wordCount(op);
    const isJump = (op >= Op.JUMP && op <= Op.GEK) || op === Op.FORPREP || op === Op.FORLOOP;
    const target = isJump ? code[pc + 1] : next;
    pc = target > next && target <= end ? target : next;
  }
  return last;
}

function writes(word: number, register: number): boolean {
  const a = (word >>> 8) & 255;
  const b = (word >>> 16) & 255;
  const op = word & 255;
  if (op >= Op.EQ && op <= Op.GEK) return false;
  switch (op) {
    case Op.SETUPVALUE:
    case Op.SETGLOBAL:
    case Op.SETFIELD:
    case Op.SETINDEX:
    case Op.SETELEMENT:
    case Op.SETLIST:
    case Op.JUMP:
    case Op.RETURN:
    case Op.CLOSE:
      return false;
    case Op.TEST:
      // As in Lua, so that `a or b` has no name.
      return register === b;
    case Op.LOADNIL:
      return a <= register && register <= b;
    case Op.SELF:
      return register === a || register === a + 1;
    case Op.CALL:
    case Op.TAILCALL:
    case Op.VARARG:
      return register >= a;
    case Op.TFORLOOP:
      return register >= a + 2;
    case Op.FORPREP:
    case Op.FORLOOP:
      return register >= a && register <= a + 3;
    default:
      return register === a;
  }
}
