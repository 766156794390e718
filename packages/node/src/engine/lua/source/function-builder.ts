import { hashString } from "../values/table-layout.ts";
import type { LocalName, Prototype } from "../values/function.ts";
import { valueList, type LuaValue } from "../values/value.ts";
import type { Lexer } from "./lexer.ts";
import { Op } from "./opcodes.ts";

const LOCALS_MAX = 200;
const UPVALUES_MAX = 60;
const REGISTERS_MAX = 250;
/** The register of a jump that carries no value. */
export const NO_REGISTER = 255;

export interface Block {
  readonly previous: Block | null;
  readonly isLoop: boolean;
  /** The number of local variables outside the block. */
  readonly activeCount: number;
  readonly breaks: number[];
  /** Whether an inner function captures one of its variables. */
  isShared: boolean;
}

/** A function being compiled. Local variables take the first registers in order, and temporaries follow. */
export class FunctionBuilder {
  readonly parent: FunctionBuilder | null;
  readonly code: number[] = [];
  readonly prototypes: Prototype[] = [];
  /** Variables in scope, by register. */
  readonly active: LocalName[] = [];
  /** The first free register. */
  free = 0;
  block: Block | null = null;
  parameterCount = 0;
  isVararg = false;
  wantsArgumentTable = false;
  readonly #lexer: Lexer;
  readonly #lineDefined: number;
  readonly #lines: number[] = [];
  readonly constants = valueList();
  readonly #constantIndexes = new Map<LuaValue, number>();
  readonly #captures: number[] = [];
  readonly #upvalueNames: string[] = [];
  readonly #locals: LocalName[] = [];
  /**
   * The registers of `active` by name, innermost last. It speeds up globals, which are looked up in every enclosing
   * function.
   */
  readonly #registers = new Map<string, number[]>();
  #registerCount = 2;

  constructor(parent: FunctionBuilder | null, lexer: Lexer, lineDefined: number) {
    this.parent = parent;
    this.#lexer = lexer;
    this.#lineDefined = lineDefined;
  }

  finish(): Prototype {
    this.emit(Op.RETURN, 0, 1);
    this.deactivate(0);
    return {
      code: Int32Array.from(this.code),
      lines: Int32Array.from(this.#lines),
      constants: this.constants,
      hashes: Int32Array.from(this.constants, (value) =>
        typeof value === "string" ? hashString(value) : 0,
      ),
      prototypes: this.prototypes,
      captures: this.#captures,
      upvalueNames: this.#upvalueNames,
      locals: this.#locals,
      parameterCount: this.parameterCount,
      isVararg: this.isVararg,
      wantsArgumentTable: this.wantsArgumentTable,
      registerCount: this.#registerCount,
      chunkName: this.#lexer.chunkName,
    };
  }

  /** Returns the instruction's position. Its line is that of the last token read. */
  emit(op: number, a = 0, b = 0, c = 0): number {
    this.#lines.push(this.#lexer.lastLine);
    return this.code.push(op | (a << 8) | (b << 16) | (c << 24)) - 1;
  }

  emitLong(op: number, fields: readonly [a: number, b?: number, c?: number], word: number): number {
    const at = this.emit(op, ...fields);
    this.emitWord(word);
    return at;
  }

  emitWord(word: number): void {
    this.#lines.push(this.#lexer.lastLine);
    this.code.push(word);
  }

  /** Emits a jump whose target is patched later. */
  emitJump(): number {
    return this.emitLong(Op.JUMP, [0], 0);
  }

  /** Removes the last instruction, which must be one word long. */
  removeLast(): void {
    this.code.pop();
    this.#lines.pop();
  }

  setLine(at: number, line: number): void {
    this.#lines[at] = line;
  }

  /** The index of a constant. 0 and -0 are the same one, as in Lua. */
  constant(value: LuaValue): number {
    const known = this.#constantIndexes.get(value);
    if (known !== undefined) return known;
    this.#constantIndexes.set(value, this.constants.length);
    return this.constants.push(typeof value === "string" ? interned(value) : value) - 1;
  }

  reserve(count: number): void {
    const needed = this.free + count;
    if (needed >= REGISTERS_MAX) this.#lexer.fail("function or expression too complex");
    this.free = needed;
    this.#registerCount = Math.max(this.#registerCount, needed);
  }

  release(register: number): void {
    if (register >= this.active.length) this.free--;
  }

  /** Checks the limit for one more local variable, after `waiting` undeclared ones. */
  checkLocal(waiting: number): void {
    if (this.active.length + waiting >= LOCALS_MAX) this.refuse(LOCALS_MAX, "local variables");
  }

  activate(name: string): LocalName {
    const local = { name, register: this.active.length, start: this.code.length, end: 0 };
    this.active.push(local);
    this.#locals.push(local);
    this.#registers.getOrInsert(name, []).push(local.register);
    return local;
  }

  deactivate(count: number): void {
    while (this.active.length > count) {
      const local = this.active.pop()!;
      local.end = this.code.length;
      this.#registers.get(local.name)!.pop();
    }
  }

  /** The register of a variable of this function, or -1. */
  findLocal(name: string): number {
    return this.#registers.get(name)?.at(-1) ?? -1;
  }

  /** The upvalue index of a variable of an enclosing function, or -1 for a global. */
  findUpvalue(name: string): number {
    const { parent } = this;
    if (parent === null) return -1;
    const register = parent.findLocal(name);
    if (register >= 0) {
      // The block that declares the variable must close it.
      let { block } = parent;
      while (block !== null && block.activeCount > register) block = block.previous;
      if (block !== null) block.isShared = true;
      return this.#upvalue(name, register);
    }
    const outer = parent.findUpvalue(name);
    return outer < 0 ? -1 : this.#upvalue(name, ~outer);
  }

  #upvalue(name: string, source: number): number {
    const known = this.#captures.indexOf(source);
    if (known >= 0) return known;
    if (this.#captures.length >= UPVALUES_MAX) this.refuse(UPVALUES_MAX, "upvalues");
    this.#upvalueNames.push(name);
    return this.#captures.push(source) - 1;
  }

  refuse(limit: number, what: string): never {
    const who = this.#lineDefined === 0 ? "main function" : `function at line ${this.#lineDefined}`;
    this.#lexer.failWithout(`${who} has more than ${limit} ${what}`);
  }
}

const INTERNED_LENGTH_MAX = 64;

/** V8 keeps one copy of each property name, and compares two such strings by address. */
function interned(text: string): string {
  return text.length > INTERNED_LENGTH_MAX ? text : Object.keys({ __proto__: null, [text]: 0 })[0];
}
