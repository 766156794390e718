import { NESTED_CALLS_MAX } from "../values/limits.ts";
import { describeToken, NAME, NUMBER, STRING, type Lexer } from "./lexer.ts";
import {
  hasJumps,
  operand,
  PRIORITIES,
  UNARY_PRIORITY,
  type Operand,
  type CodeGenerator,
} from "./operand.ts";
import { Op } from "./opcodes.ts";

/** Elements of a table constructor per SETLIST instruction. */
const ELEMENTS_PER_WRITE = 50;

/** Parses expressions and emits their code in one pass, as Lua does, so that errors have the same lines and limits. */
export abstract class ExpressionParser {
  protected readonly lexer: Lexer;
  /** The function being compiled. */
  protected abstract code: CodeGenerator;
  /** The recursion depth, including the calls that enclose the compiler. */
  protected levels: number;

  constructor(lexer: Lexer, levels: number) {
    this.lexer = lexer;
    this.levels = levels;
  }

  protected abstract functionBody(hasSelf: boolean, line: number): Operand;

  protected enterLevel(): void {
    if (++this.levels > NESTED_CALLS_MAX)
      this.lexer.failWithout("chunk has too many syntax levels");
  }

  protected isAt(token: string): boolean {
    return this.lexer.token === token;
  }

  protected accept(token: string): boolean {
    if (this.lexer.token !== token) return false;
    this.lexer.advance();
    return true;
  }

  protected expect(token: string): void {
    if (!this.accept(token)) this.lexer.fail(`'${describeToken(token)}' expected`);
  }

  /** Expects the token that closes `opening`, which is on `line`. */
  protected expectClosing(token: string, opening: string, line: number): void {
    if (this.accept(token)) return;
    if (line === this.lexer.line) this.lexer.fail(`'${token}' expected`);
    this.lexer.fail(`'${token}' expected (to close '${opening}' at line ${line})`);
  }

  protected expectName(): string {
    if (this.lexer.token !== NAME) this.lexer.fail(`'${NAME}' expected`);
    const name = this.lexer.value as string;
    this.lexer.advance();
    return name;
  }

  protected expression(limit = 0): Operand {
    const { lexer } = this;
    this.enterLevel();
    let result: Operand;
    const first = lexer.token;
    if (first === "not" || first === "-" || first === "#") {
      lexer.advance();
      result = this.expression(UNARY_PRIORITY);
      this.code.applyUnary(first, result);
    } else result = this.#simpleExpression();
    for (;;) {
      const operator = lexer.token;
      const priority = Object.hasOwn(PRIORITIES, operator) ? PRIORITIES[operator] : undefined;
      if (priority === undefined || priority[0] <= limit) break;
      lexer.advance();
      this.code.beginBinary(operator, result);
      const right = this.expression(priority[1]);
      this.code.endBinary(operator, result, right);
    }
    this.levels--;
    return result;
  }

  /** The last expression is left open, so that a call there can return several values. */
  protected expressionList(): { last: Operand; count: number } {
    let last = this.expression();
    let count = 1;
    while (this.accept(",")) {
      this.code.toNextRegister(last);
      last = this.expression();
      count++;
    }
    return { last, count };
  }

  /** Parses a variable, field access or call. */
  protected primaryExpression(): Operand {
    const { lexer } = this;
    let e = this.#prefixExpression();
    for (;;) {
      switch (lexer.token) {
        case ".":
          e = this.field(e);
          break;
        case "[":
          this.code.toAnyRegister(e);
          e = this.#indexed(e, this.#bracketed());
          break;
        case ":":
          lexer.advance();
          this.#self(e, this.expectName());
          this.#callArguments(e);
          break;
        case "(":
        case "{":
        case STRING:
          this.code.toNextRegister(e);
          this.#callArguments(e);
          break;
        default:
          return e;
      }
    }
  }

  /** Parses `.name`, or `:name` in a function name. */
  protected field(e: Operand): Operand {
    this.code.toAnyRegister(e);
    this.lexer.advance();
    return this.#indexed(e, operand("constant", 0, this.expectName()));
  }

  protected variable(): Operand {
    const name = this.expectName();
    const register = this.code.findLocal(name);
    if (register >= 0) return operand("local", register);
    const upvalue = this.code.findUpvalue(name);
    return upvalue >= 0 ? operand("upvalue", upvalue) : operand("global", this.code.constant(name));
  }

  #prefixExpression(): Operand {
    const { lexer } = this;
    if (lexer.token === NAME) return this.variable();
    if (lexer.token !== "(") lexer.fail("unexpected symbol");
    const { line } = lexer;
    lexer.advance();
    const e = this.expression();
    this.expectClosing(")", "(", line);
    this.code.discharge(e);
    return e;
  }

  #simpleExpression(): Operand {
    const { lexer } = this;
    const { token, value } = lexer;
    switch (token) {
      case NUMBER:
      case STRING:
        lexer.advance();
        return operand("constant", 0, value);
      case "nil":
      case "true":
      case "false":
        lexer.advance();
        return operand("constant", 0, token === "nil" ? undefined : token === "true");
      case "...": {
        if (!this.code.isVararg) lexer.fail("cannot use '...' outside a vararg function");
        this.code.wantsArgumentTable = false;
        const e = operand("vararg", this.code.emit(Op.VARARG, 0, 1));
        lexer.advance();
        return e;
      }
      case "{":
        return this.#tableConstructor();
      case "function":
        lexer.advance();
        return this.functionBody(false, lexer.line);
      default:
        return this.primaryExpression();
    }
  }

  #indexed(object: Operand, key: Operand): Operand {
    const e = operand("indexed", object.info);
    e.key = isPlainKey(key) ? ~this.code.constant(key.value) : this.code.toAnyRegister(key);
    return e;
  }

  #bracketed(): Operand {
    this.lexer.advance();
    const key = this.expression();
    if (key.kind !== "constant" || hasJumps(key)) this.code.toAnyRegister(key);
    this.expect("]");
    return key;
  }

  /** Turns `e` into the method, with the object in the next register. */
  #self(e: Operand, name: string): void {
    const { code } = this;
    const object = code.toAnyRegister(e);
    code.releaseOperand(e);
    const register = code.free;
    code.reserve(2);
    code.emitLong(Op.SELF, [register, object], code.constant(name));
    Object.assign(e, operand("register", register));
  }

  #callArguments(callee: Operand): void {
    const { lexer, code } = this;
    const { line } = lexer;
    let last: Operand | null = null;
    if (lexer.token === "(") {
      if (line !== lexer.lastLine) {
        lexer.fail("ambiguous syntax (function call x new statement)");
      }
      lexer.advance();
      if (!this.isAt(")")) {
        last = this.expressionList().last;
        code.wantValues(last, -1);
      }
      this.expectClosing(")", "(", line);
    } else if (lexer.token === "{") last = this.#tableConstructor();
    else if (lexer.token === STRING) {
      last = operand("constant", 0, lexer.value);
      lexer.advance();
    } else lexer.fail("function arguments expected");
    const register = callee.info;
    const isOpen = last !== null && (last.kind === "call" || last.kind === "vararg");
    if (last !== null && !isOpen) code.toNextRegister(last);
    const count = isOpen ? 0 : code.free - register;
    const at = code.emit(Op.CALL, register, count, 2);
    code.setLine(at, line);
    code.free = register + 1;
    Object.assign(callee, operand("call", at));
  }

  #tableConstructor(): Operand {
    const { lexer, code } = this;
    const { line } = lexer;
    const at = code.emit(Op.NEWTABLE);
    code.emitWord(0);
    code.emitWord(0);
    const table = code.toNextRegister(operand("unplaced", at));
    let elements = 0;
    let fields = 0;
    let waiting = 0;
    let last: Operand | null = null;
    this.expect("{");
    while (lexer.token !== "}") {
      if (last !== null) {
        code.toNextRegister(last);
        last = null;
        if (waiting === ELEMENTS_PER_WRITE) {
          this.#writeElements(table, waiting, elements - waiting);
          waiting = 0;
        }
      }
      if (lexer.token === "[" || (lexer.token === NAME && lexer.peek() === "=")) {
        this.#tableConstructorField(table);
        fields++;
      } else {
        last = this.expression();
        elements++;
        waiting++;
      }
      if (!this.accept(",") && !this.accept(";")) break;
    }
    this.expectClosing("}", "{", line);
    if (waiting > 0) {
      const offset = elements - waiting;
      if (last !== null && (last.kind === "call" || last.kind === "vararg")) {
        code.wantValues(last, -1);
        this.#writeElements(table, 0, offset);
        elements--;
      } else {
        if (last !== null) code.toNextRegister(last);
        this.#writeElements(table, waiting, offset);
      }
    }
    code.code[at + 1] = roundedSize(elements);
    code.code[at + 2] = roundedSize(fields);
    return operand("register", table);
  }

  #writeElements(table: number, count: number, offset: number): void {
    this.code.emitLong(Op.SETLIST, [table, count], offset);
    this.code.free = table + 1;
  }

  #tableConstructorField(table: number): void {
    const { code } = this;
    const { free } = code;
    const key =
      this.lexer.token === NAME ? operand("constant", 0, this.expectName()) : this.#bracketed();
    this.expect("=");
    const target = this.#indexed(operand("register", table), key);
    const value = code.toAnyRegister(this.expression());
    code.emitStore(target, value);
    code.free = free;
  }
}

/** Whether the key can be encoded in the instruction. */
function isPlainKey(key: Operand): boolean {
  if (key.kind !== "constant" || hasJumps(key)) return false;
  const { value } = key;
  // The constant 0 may be -0.
  const isInteger = typeof value === "number" && value !== 0 && (value | 0) === value;
  return isInteger || typeof value === "string";
}

/** Lua rounds constructor sizes up to a float with three fraction bits (`luaO_int2fb`). */
function roundedSize(size: number): number {
  let digits = size;
  let shift = 0;
  while (digits >= 16) {
    digits = (digits + 1) >> 1;
    shift++;
  }
  return digits * 2 ** shift;
}
