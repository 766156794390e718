/**
 * Instructions of compiled functions. The first word is drawn below; some have one or two more.
 *
 *     31      24 23      16 15       8 7        0
 *    |    c     |    b     |    a     |  opcode  |
 *
 * `r` is a register of the function, `k` a constant. A jump is taken to the word `to`.
 */
export const Op = {
  /** r[a] = r[b] */
  MOVE: 0,
  /** r[a] = k[word 1] */
  LOADK: 1,
  /** r[a] to r[b] = nil */
  LOADNIL: 2,
  /** r[a] = b is 1; the next instruction, of one word, is passed over when c is 1 */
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
  /** r[a] = {}, with room for so many elements (word 1) and entries (word 2) */
  NEWTABLE: 13,
  /** r[a][word 1 + n] = r[a + n] for n from 1 to b; b is 0 for all up to the top */
  SETLIST: 14,
  /** r[a] = r[b] + r[c]; those with K have k[c] */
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
  /** jump when r[b] counts as true and a is 1, or neither */
  TEST: 32,
  /** the same with c, and r[a] = r[b] when it jumps */
  TESTSET: 33,
  /** jump when (r[b] == r[c]) is what a says; those with K have k[c] */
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
  /** return r[a], ...: b - 1 values, or 0 */
  RETURN: 44,
  FORPREP: 45,
  FORLOOP: 46,
  /** r[a + 3], ... = r[a](r[a + 1], r[a + 2]), c of them; jump unless the first is nil */
  TFORLOOP: 47,
  CLOSURE: 48,
  /** r[a], ... = ...: b - 1 values, or 0 */
  VARARG: 49,
  /** Variables from r[a] on leave the stack; functions that share them keep them. */
  CLOSE: 50,
  /** r[a] = r[b][word 1] */
  GETELEMENT: 51,
  /** r[a][word 1] = r[c] */
  SETELEMENT: 52,
} as const;

/** Words of an instruction. */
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
