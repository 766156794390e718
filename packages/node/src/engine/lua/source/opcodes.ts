/**
 * The instruction set. The first word is shown below; some instructions have one or two more.
 *
 *     31      24 23      16 15       8 7        0
 *    |    c     |    b     |    a     |  opcode  |
 *
 * `r` is a register and `k` a constant. A jump's target is in word 1.
 */
export const Op = {
  /** r[a] = r[b] */
  MOVE: 0,
  /** r[a] = k[word 1] */
  LOADK: 1,
  /** r[a] to r[b] = nil */
  LOADNIL: 2,
  /** r[a] = (b == 1); if c is 1, skips the next instruction, which is one word long */
  LOADBOOL: 3,
  GETUPVALUE: 4,
  SETUPVALUE: 5,
  /** r[a] = globals[k[word 1]] */
  GETGLOBAL: 6,
  SETGLOBAL: 7,
  /** r[a] = r[b][k[word 1]] */
  GETFIELD: 8,
  /** r[a][k[word 1]] = r[c] */
  SETFIELD: 9,
  /** r[a] = r[b][r[c]] */
  GETINDEX: 10,
  /** r[a][r[b]] = r[c] */
  SETINDEX: 11,
  /** r[a] = r[b][k[word 1]], r[a + 1] = r[b] */
  SELF: 12,
  /** r[a] = {}, with an array size (word 1) and a hash size (word 2) */
  NEWTABLE: 13,
  /** r[a][word 1 + n] = r[a + n] for n from 1 to b; b is 0 for all up to the top */
  SETLIST: 14,
  /** r[a] = r[b] + r[c]; the K variants use k[c] */
  ADD: 15,
  SUB: 16,
  MUL: 17,
  DIV: 18,
  MOD: 19,
  POW: 20,
  ADDK: 21,
  SUBK: 22,
  MULK: 23,
  DIVK: 24,
  MODK: 25,
  POWK: 26,
  UNM: 27,
  NOT: 28,
  LEN: 29,
  /** r[a] = r[b] .. ... .. r[c] */
  CONCAT: 30,
  JUMP: 31,
  /** jump if the truth of r[b] equals a */
  TEST: 32,
  /** jump if the truth of r[b] equals c, and then set r[a] = r[b] */
  TESTSET: 33,
  /** jump if (r[b] == r[c]) equals a; the K variants use k[c] */
  EQ: 34,
  LT: 35,
  LE: 36,
  EQK: 37,
  LTK: 38,
  LEK: 39,
  /** k[c] < r[b] */
  GTK: 40,
  GEK: 41,
  /** r[a], ... = r[a](r[a + 1], ...): b - 1 arguments, c - 1 results; 0 for all up to the top */
  CALL: 42,
  TAILCALL: 43,
  /** return r[a], ...: b - 1 values; b is 0 for all up to the top */
  RETURN: 44,
  FORPREP: 45,
  FORLOOP: 46,
  /** r[a + 3], ... = r[a](r[a + 1], r[a + 2]), c of them; jump unless the first is nil */
  TFORLOOP: 47,
  CLOSURE: 48,
  /** r[a], ... = ...: b - 1 values; b is 0 for all */
  VARARG: 49,
  /** Closes the upvalues at or above r[a]. */
  CLOSE: 50,
  /** r[a] = r[b][word 1] */
  GETELEMENT: 51,
  /** r[a][word 1] = r[c] */
  SETELEMENT: 52,
} as const;

/** The length of an instruction in words. */
export function wordCount(op: number): number {
  switch (op) {
    case Op.NEWTABLE:
      return 3;
    case Op.LOADK:
    case Op.GETGLOBAL:
    case Op.SETGLOBAL:
    case Op.GETFIELD:
    case Op.SETFIELD:
    case Op.SELF:
    case Op.SETLIST:
    case Op.FORPREP:
    case Op.FORLOOP:
    case Op.TFORLOOP:
    case Op.CLOSURE:
    case Op.GETELEMENT:
    case Op.SETELEMENT:
      return 2;
    default:
      return op >= Op.JUMP && op <= Op.GEK ? 2 : 1;
  }
}

/** The result of UNM, which ignores `b`, or of an instruction from ADD to MOD. */
export function calculate(op: number, a: number, b: number): number {
  if (op === Op.ADD) return a + b;
  if (op === Op.SUB) return a - b;
  if (op === Op.MUL) return a * b;
  if (op === Op.DIV) return a / b;
  return op === Op.MOD ? a - Math.floor(a / b) * b : -a;
}
