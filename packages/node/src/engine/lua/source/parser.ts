import type { Prototype } from "../values/function.ts";
import { ExpressionParser } from "./expression-parser.ts";
import type { Block } from "./function-builder.ts";
import { END_OF_FILE, Lexer, NAME } from "./lexer.ts";
import { operand, CodeGenerator, type Operand } from "./operand.ts";
import { Op } from "./opcodes.ts";
import { NESTED_CALLS_MAX } from "../values/limits.ts";

const BLOCK_ENDS: ReadonlySet<string> = new Set(["else", "elseif", "end", "until", END_OF_FILE]);

/**
 * Compiles a chunk, or raises Lua's syntax error. `levels` is the depth of the enclosing calls. `chunkName` begins with
 * `@` or `=` unless it is source text.
 */
export function compile(source: string, chunkName: string, levels = 0): Prototype {
  return new Parser(new Lexer(source, chunkName), levels).chunk();
}

class Parser extends ExpressionParser {
  protected code = new CodeGenerator(null, this.lexer, 0);

  chunk(): Prototype {
    this.code.isVararg = true;
    this.lexer.advance();
    this.#statements();
    if (this.lexer.token !== END_OF_FILE) this.expect(END_OF_FILE);
    return this.code.finish();
  }

  protected functionBody(hasSelf: boolean, line: number): Operand {
    const outer = this.code;
    const code = new CodeGenerator(outer, this.lexer, line);
    this.code = code;
    this.expect("(");
    if (hasSelf) this.#declare(["self"]);
    this.#parameters();
    this.expect(")");
    this.#statements();
    this.expectClosing("end", "function", line);
    outer.prototypes.push(code.finish());
    this.code = outer;
    return operand("unplaced", outer.emitLong(Op.CLOSURE, [0], outer.prototypes.length - 1));
  }

  #parameters(): void {
    const { lexer, code } = this;
    const names: string[] = [];
    if (lexer.token !== ")") {
      do {
        code.checkLocal(names.length);
        if (lexer.token === NAME) names.push(this.expectName());
        else if (this.accept("...")) code.isVararg = true;
        else lexer.fail("<name> or '...' expected");
      } while (!code.isVararg && this.accept(","));
    }
    code.parameterCount = code.active.length + names.length;
    code.wantsArgumentTable = code.isVararg;
    if (code.isVararg) names.push("arg");
    this.#declare(names);
    code.reserve(code.active.length - code.free);
  }

  #declare(names: readonly string[]): void {
    for (const name of names) this.code.activate(name);
  }

  #statements(): void {
    this.enterLevel();
    let isLast = false;
    while (!isLast && !BLOCK_ENDS.has(this.lexer.token)) {
      isLast = this.isAt("return") || this.isAt("break");
      this.#statement();
      this.accept(";");
      this.code.free = this.code.active.length;
    }
    this.levels--;
  }

  #statement(): void {
    const { lexer } = this;
    const { line } = lexer;
    switch (lexer.token) {
      case "if":
        return this.#if(line);
      case "while":
        return this.#while(line);
      case "do":
        lexer.advance();
        this.#block();
        return this.expectClosing("end", "do", line);
      case "for":
        return this.#for(line);
      case "repeat":
        return this.#repeat(line);
      case "function":
        return this.#function(line);
      case "local":
        lexer.advance();
        return this.accept("function") ? this.#localFunction() : this.#local();
      case "return":
        return this.#return();
      case "break":
        lexer.advance();
        return this.#break();
      default:
        return this.#callOrAssignment();
    }
  }

  #enterBlock(isLoop: boolean): Block {
    const { code } = this;
    const activeCount = code.active.length;
    code.block = { previous: code.block, isLoop, activeCount, breaks: [], isShared: false };
    return code.block;
  }

  #leaveBlock(): void {
    const { code } = this;
    const block = code.block!;
    code.block = block.previous;
    code.deactivate(block.activeCount);
    if (block.isShared) code.emit(Op.CLOSE, block.activeCount);
    code.free = code.active.length;
    code.patchHere(block.breaks);
  }

  #block(): void {
    this.#enterBlock(false);
    this.#statements();
    this.#leaveBlock();
  }

  /** Returns the jumps taken if the condition is false. */
  #condition(): readonly number[] {
    const e = this.expression();
    this.code.goWhenTrue(e);
    return e.whenFalse;
  }

  #if(line: number): void {
    const { code, lexer } = this;
    const ends: number[] = [];
    do {
      lexer.advance();
      const otherwise = this.#condition();
      this.expect("then");
      this.#block();
      if (this.isAt("elseif") || this.isAt("else")) ends.push(code.emitJump());
      code.patchHere(otherwise);
    } while (this.isAt("elseif"));
    if (this.accept("else")) this.#block();
    code.patchHere(ends);
    this.expectClosing("end", "if", line);
  }

  #while(line: number): void {
    const { code } = this;
    this.lexer.advance();
    const start = code.code.length;
    const end = this.#condition();
    this.#enterBlock(true);
    this.expect("do");
    this.#block();
    code.patchTo([code.emitJump()], start);
    this.expectClosing("end", "while", line);
    this.#leaveBlock();
    code.patchHere(end);
  }

  #repeat(line: number): void {
    const { code } = this;
    const start = code.code.length;
    this.#enterBlock(true);
    const scope = this.#enterBlock(false);
    this.lexer.advance();
    this.#statements();
    this.expectClosing("until", "repeat", line);
    const again = this.#condition();
    // Every back edge is a JUMP, because that is where steps are charged.
    if (scope.isShared) code.emit(Op.CLOSE, scope.activeCount);
    const done = code.emitJump();
    code.patchHere(again);
    this.#leaveBlock();
    code.patchTo([code.emitJump()], start);
    code.patchHere([done]);
    this.#leaveBlock();
  }

  #for(line: number): void {
    const { lexer } = this;
    this.#enterBlock(true);
    lexer.advance();
    const name = this.expectName();
    if (lexer.token === "=") this.#numericFor(name, line);
    else if (lexer.token === "," || lexer.token === "in") this.#genericFor(name);
    else lexer.fail("'=' or 'in' expected");
    this.expectClosing("end", "for", line);
    this.#leaveBlock();
  }

  #numericFor(name: string, line: number): void {
    const { code } = this;
    const base = code.free;
    code.checkLocal(3);
    this.lexer.advance();
    code.toNextRegister(this.expression());
    this.expect(",");
    code.toNextRegister(this.expression());
    code.toNextRegister(this.accept(",") ? this.expression() : operand("constant", 0, 1));
    this.#declare(["(for index)", "(for limit)", "(for step)"]);
    this.expect("do");
    const start = code.emitLong(Op.FORPREP, [base], 0);
    this.#forBlock([name]);
    code.code[start + 1] = code.code.length;
    const end = code.emitLong(Op.FORLOOP, [base], start + 2);
    code.setLine(end, line);
  }

  #genericFor(first: string): void {
    const { code, lexer } = this;
    const base = code.free;
    const names = [first];
    code.checkLocal(3);
    while (this.accept(",")) {
      code.checkLocal(3 + names.length);
      names.push(this.expectName());
    }
    this.expect("in");
    const callLine = lexer.line;
    this.#adjust(3, this.expressionList());
    // The call of the generator needs three more registers.
    code.reserve(3);
    code.free -= 3;
    this.#declare(["(for generator)", "(for state)", "(for control)"]);
    this.expect("do");
    const start = code.emitJump();
    this.#forBlock(names);
    code.patchHere([start]);
    const end = code.emitLong(Op.TFORLOOP, [base, 0, names.length], start + 2);
    code.setLine(end, callLine);
  }

  #forBlock(names: readonly string[]): void {
    this.#enterBlock(false);
    this.#declare(names);
    this.code.reserve(names.length);
    this.#block();
    this.#leaveBlock();
  }

  #localFunction(): void {
    const { code } = this;
    code.checkLocal(0);
    const local = code.activate(this.expectName());
    code.reserve(1);
    const body = this.functionBody(false, this.lexer.line);
    code.store(operand("local", local.register), body);
  }

  #local(): void {
    const { code } = this;
    const names: string[] = [];
    do {
      code.checkLocal(names.length);
      names.push(this.expectName());
    } while (this.accept(","));
    if (this.accept("=")) this.#adjust(names.length, this.expressionList());
    else this.#adjust(names.length, { last: operand("none"), count: 0 });
    this.#declare(names);
  }

  /** Fits a value list to `wanted` registers: missing values are nil, and extra ones are evaluated and dropped. */
  #adjust(wanted: number, list: { last: Operand; count: number }): void {
    const { code } = this;
    const { last, count } = list;
    let missing = wanted - count;
    if (last.kind === "call" || last.kind === "vararg") {
      missing = Math.max(missing + 1, 0);
      code.wantValues(last, missing);
      if (missing > 1) code.reserve(missing - 1);
      return;
    }
    if (last.kind !== "none") code.toNextRegister(last);
    if (missing > 0) {
      const register = code.free;
      code.reserve(missing);
      code.emit(Op.LOADNIL, register, register + missing - 1);
    }
  }

  #function(line: number): void {
    const { lexer, code } = this;
    lexer.advance();
    let target = this.variable();
    while (lexer.token === ".") target = this.field(target);
    const hasSelf = lexer.token === ":";
    if (hasSelf) target = this.field(target);
    const body = this.functionBody(hasSelf, line);
    code.setLine(code.store(target, body), line);
  }

  #return(): void {
    const { lexer, code } = this;
    lexer.advance();
    if (BLOCK_ENDS.has(lexer.token) || lexer.token === ";") {
      code.emit(Op.RETURN, 0, 1);
      return;
    }
    const { last, count } = this.expressionList();
    const first = code.active.length;
    if (last.kind === "call" || last.kind === "vararg") {
      code.wantValues(last, -1);
      if (last.kind === "call" && count === 1) {
        code.code[last.info] = (code.code[last.info] & ~255) | Op.TAILCALL;
      }
      code.emit(Op.RETURN, first, 0);
    } else if (count === 1) code.emit(Op.RETURN, code.toAnyRegister(last), 2);
    else {
      code.toNextRegister(last);
      code.emit(Op.RETURN, first, count + 1);
    }
  }

  #break(): void {
    const { code } = this;
    let { block } = code;
    let isShared = false;
    while (block !== null && !block.isLoop) {
      isShared ||= block.isShared;
      block = block.previous;
    }
    if (block === null) this.lexer.fail("no loop to break");
    if (isShared) code.emit(Op.CLOSE, block.activeCount);
    block.breaks.push(code.emitJump());
  }

  #callOrAssignment(): void {
    const first = this.primaryExpression();
    if (first.kind === "call") {
      const { code } = this.code;
      code[first.info] = (code[first.info] & 0xff_ff_ff) | (1 << 24);
      return;
    }
    const targets: Operand[] = [];
    this.#addTarget(targets, first);
    while (this.accept(",")) {
      const next = this.primaryExpression();
      if (next.kind === "local") this.#keepOldValue(targets, next.info);
      const levelsLeft = NESTED_CALLS_MAX - this.levels;
      if (targets.length > levelsLeft) this.code.refuse(levelsLeft, "variables in assignment");
      this.#addTarget(targets, next);
    }
    this.expect("=");
    this.#assign(targets, this.expressionList());
  }

  #addTarget(targets: Operand[], target: Operand): void {
    const { kind } = target;
    const isVariable =
      kind === "local" || kind === "upvalue" || kind === "global" || kind === "indexed";
    if (!isVariable) this.lexer.fail("syntax error");
    targets.push(target);
  }

  /** Assigns from last to first, as Lua does. */
  #assign(targets: readonly Operand[], list: { last: Operand; count: number }): void {
    const { code } = this;
    let left = targets.length;
    if (list.count === left) {
      if (list.last.kind === "call" || list.last.kind === "vararg") code.discharge(list.last);
      left--;
      code.store(targets[left], list.last);
    } else {
      this.#adjust(left, list);
      if (list.count > left) code.free -= list.count - left;
    }
    while (left > 0) {
      left--;
      code.store(targets[left], operand("register", code.free - 1));
    }
  }

  /** If an earlier target uses the assigned local as its table or key, it gets a copy of the old value. */
  #keepOldValue(targets: readonly Operand[], register: number): void {
    const { code } = this;
    const copy = code.free;
    let isUsed = false;
    for (const target of targets) {
      if (target.kind !== "indexed") continue;
      if (target.info === register) target.info = copy;
      else if (target.key !== register) continue;
      if (target.key === register) target.key = copy;
      isUsed = true;
    }
    if (!isUsed) return;
    code.emit(Op.MOVE, copy, register);
    code.reserve(1);
  }
}
