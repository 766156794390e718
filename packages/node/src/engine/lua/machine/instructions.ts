import { Op } from "../source/opcodes.ts";
import type { LuaFunction } from "../values/function.ts";
import { LuaTable } from "../values/table.ts";
import type { LuaValue } from "../values/value.ts";
import { NO_PLACE } from "./call-stack.ts";
import { toNumber } from "./conversion.ts";
import { Metamethods } from "./metamethods.ts";
import type { Frame } from "./thread.ts";

/** The instructions that allocate, and the cases of the others that need coercion or metamethods. */
export abstract class Instructions extends Metamethods {
  globals: LuaTable = new LuaTable();
  /** The iterators of `pairs` and `ipairs`, which a generic `for` recognizes and inlines. */
  next: LuaFunction | null = null;
  nextElement: LuaFunction | null = null;

  /** Executes `word`, the instruction at `frame.pc`. Returns the position of the next one. */
  protected execute(frame: Frame, word: number): number {
    const { thread } = this;
    const { stack } = thread;
    const { base, pc, callee } = frame;
    const { code, constants, hashes, prototypes } = callee.prototype!;
    const a = (word >>> 8) & 255;
    const b = (word >>> 16) & 255;
    const c = word >>> 24;
    const at = base + a;
    switch (word & 255) {
      case 5: {
        // SETUPVALUE
        const upvalue = callee.upvalues[b];
        upvalue.slots[upvalue.index] = stack[at];
        return pc + 1;
      }
      case 6: // GETGLOBAL
        stack[at] = this.index(this.globals, constants[code[pc + 1]]);
        return pc + 2;
      case 7: // SETGLOBAL
        this.setIndex(this.globals, constants[code[pc + 1]], stack[at]);
        return pc + 2;
      case 8: // GETFIELD
        stack[at] = this.index(stack[base + b], constants[code[pc + 1]], b);
        return pc + 2;
      case 9: {
        // SETFIELD
        const object = stack[at];
        const key = code[pc + 1];
        if (object instanceof LuaTable && object.metatable === null && !object.isReadonly) {
          object.setString(constants[key] as string, hashes[key], stack[base + c]);
        } else this.setIndex(object, constants[key], stack[base + c], a);
        return pc + 2;
      }
      case 10: // GETINDEX
        stack[at] = this.index(stack[base + b], stack[base + c], b);
        return pc + 1;
      case 11: // SETINDEX
        this.setIndex(stack[at], stack[base + b], stack[base + c], a);
        return pc + 1;
      case 12: {
        // SELF
        const object = stack[base + b];
        const key = code[pc + 1];
        const method = this.method(object, constants[key] as string, hashes[key], b);
        stack[at + 1] = object;
        stack[at] = method;
        return pc + 2;
      }
      case 13: // NEWTABLE
        stack[at] = new LuaTable(code[pc + 1], code[pc + 2]);
        return pc + 3;
      case 20: // POW
      case 26: // POWK
        break;
      case 27: // UNM
        stack[at] = this.arithmetic(Op.UNM, stack[base + b], stack[base + b], b, b);
        return pc + 1;
      case 29: // LEN
        stack[at] = this.lengthOf(stack[base + b], b);
        return pc + 1;
      case 30: // CONCAT
        stack[at] = this.concatenate(base + b, base + c, base);
        return pc + 1;
      case 45: {
        // FORPREP
        const start = this.#loopNumber(at, "initial value");
        this.#loopNumber(at + 1, "limit");
        stack[at] = start - this.#loopNumber(at + 2, "step");
        return code[pc + 1];
      }
      case 48: // CLOSURE
        stack[at] = thread.closure(prototypes[code[pc + 1]], callee, base);
        return pc + 2;
      case 50: // CLOSE
        thread.close(at);
        return pc + 1;
      case 51: // GETELEMENT
        stack[at] = this.index(stack[base + b], code[pc + 1], b);
        return pc + 2;
      case 52: // SETELEMENT
        this.setIndex(stack[at], code[pc + 1], stack[base + c], a);
        return pc + 2;
      default:
    }
    // The remaining instructions are binary operators.
    const op = word & 255;
    const isConstant = op >= Op.EQK || (op >= Op.ADDK && op <= Op.POWK);
    const left = stack[base + b];
    const right = isConstant ? constants[c] : stack[base + c];
    if (op >= Op.EQ) return this.#compare(op, left, right) === (a === 1) ? code[pc + 1] : pc + 2;
    const plainOp = isConstant ? op - (Op.ADDK - Op.ADD) : op;
    stack[at] = this.arithmetic(plainOp, left, right, b, isConstant ? NO_PLACE : c);
    return pc + 1;
  }

  /** Stores the `count` values after the table at `at` under the keys from `offset` + 1. */
  protected setList(at: number, count: number, offset: number): void {
    const { thread } = this;
    const { stack } = thread;
    const table = stack[at] as LuaTable;
    thread.pendingTop = at + count + 1;
    table.reserveArray(offset + count);
    thread.pendingTop = 0;
    for (let index = count; index > 0; index--) table.set(offset + index, stack[at + index]);
  }

  /** Copies `count` values of `...` to `at`. */
  protected copyExtraArguments({ base, extraCount }: Frame, at: number, count: number): void {
    const { stack } = this.thread;
    this.thread.reserve(at + count + 1);
    const first = base - extraCount;
    for (let index = 0; index < count; index++) {
      stack[at + index] = index < extraCount ? stack[first + index] : undefined;
    }
  }

  /** Calls the generator of a generic `for`, which is at `at`, and puts `wanted` results at `at` + 3. */
  protected iterate(frame: Frame, at: number, wanted: number): void {
    const { thread } = this;
    const { stack } = thread;
    const generator = stack[at];
    const state = stack[at + 1];
    const control = stack[at + 2];
    let value: LuaValue;
    if (generator === this.next && state instanceof LuaTable) {
      const position = state.positionAfter(control);
      if (position < 0) this.runError("invalid key to 'next'");
      const entry = state.entryFrom(position);
      stack[at + 3] = entry < 0 ? undefined : state.keyAt(entry);
      value = entry < 0 ? undefined : state.valueAt(entry);
    } else if (generator === this.nextElement && state instanceof LuaTable) {
      const key = (control as number) + 1;
      value = state.get(key);
      stack[at + 3] = value === undefined ? undefined : key;
    } else {
      thread.reserve(at + 6);
      stack[at + 3] = generator;
      stack[at + 4] = state;
      stack[at + 5] = stack[at + 2];
      const free = frame.top;
      frame.top = Math.max(free, at + 6);
      this.perform(at + 3, 2, wanted);
      frame.top = free;
      return;
    }
    if (wanted > 1) stack[at + 4] = value;
    for (let index = 2; index < wanted; index++) stack[at + 3 + index] = undefined;
  }

  #compare(op: number, left: LuaValue, right: LuaValue): boolean {
    if (op === Op.LT || op === Op.LTK) return this.lessThan(left, right);
    if (op === Op.LE || op === Op.LEK) return this.lessOrEqual(left, right);
    if (op === Op.GTK) return this.lessThan(right, left);
    return op === Op.GEK ? this.lessOrEqual(right, left) : this.equals(left, right);
  }

  /** Coerces one of the three values of a numeric `for`, which may be a string. */
  #loopNumber(at: number, name: string): number {
    const { stack } = this.thread;
    return (stack[at] = toNumber(stack[at]) ?? this.runError(`'for' ${name} must be a number`));
  }
}
