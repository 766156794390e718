import { LuaFunction } from "../values/function.ts";
import { spendJoin, spendSteps, spendWork } from "../values/meter.ts";
import { LuaTable } from "../values/table.ts";
import type { LuaValue } from "../values/value.ts";
import { NO_PLACE, YIELDED } from "./call-stack.ts";
import { toNumber } from "./conversion.ts";
import { Metamethods, raiseTo, spendComparison } from "./metamethods.ts";
import type { LuaThread } from "./thread.ts";

/** Steps accumulate up to this count before they are charged. */
const STEPS_UNPAID_MAX = 255;
const RESULTS_UNPAID_MAX = 16;

/**
 * Executes the instructions of `source/opcodes.ts`. `run` is one long function so that V8 keeps its state in registers.
 * Opcodes are literals because V8 builds jump tables only for those; a test checks them against the names in the
 * comments.
 */
export class Interpreter extends Metamethods {
  globals: LuaTable = new LuaTable();
  /** The iterators of `pairs` and `ipairs`, which a generic `for` recognizes and inlines. */
  next: LuaFunction | null = null;
  nextElement: LuaFunction | null = null;

  run(thread: LuaThread, entry: number): boolean {
    const { stack, frames } = thread;
    let frame = frames[thread.depth];
    let { base, pc, callee } = frame;
    let { code, constants, hashes } = callee.prototype!;
    let { top } = thread;
    let steps = 0;
    // Shared by all instructions, because V8 gives each variable its own stack slot and `run` is re-entered
    // recursively.
    let left: LuaValue;
    let right: LuaValue;
    let value: LuaValue;
    let object: LuaValue;
    let at = 0;
    let count = 0;
    let isTaken = false;
    for (;;) {
      const word = code[pc];
      steps++;
      switch (word & 255) {
        case 0: // MOVE
          stack[base + ((word >>> 8) & 255)] = stack[base + ((word >>> 16) & 255)];
          pc++;
          break;
        case 1: // LOADK
          stack[base + ((word >>> 8) & 255)] = constants[code[pc + 1]];
          pc += 2;
          break;
        case 2: // LOADNIL
          for (let at = (word >>> 8) & 255; at <= ((word >>> 16) & 255); at++) {
            stack[base + at] = undefined;
          }
          pc++;
          break;
        case 3: // LOADBOOL
          stack[base + ((word >>> 8) & 255)] = ((word >>> 16) & 255) === 1;
          pc += 1 + (word >>> 24);
          break;
        case 4: {
          // GETUPVALUE
          const upvalue = callee.upvalues[(word >>> 16) & 255];
          stack[base + ((word >>> 8) & 255)] = upvalue.slots[upvalue.index];
          pc++;
          break;
        }
        case 5: {
          // SETUPVALUE
          const upvalue = callee.upvalues[(word >>> 16) & 255];
          upvalue.slots[upvalue.index] = stack[base + ((word >>> 8) & 255)];
          pc++;
          break;
        }
        case 6: {
          // GETGLOBAL
          const key = code[pc + 1];
          value = this.globals.getString(constants[key] as string, hashes[key]);
          if (value === undefined) {
            frame.pc = pc;
            stack[base + ((word >>> 8) & 255)] = this.index(this.globals, constants[key]);
          } else stack[base + ((word >>> 8) & 255)] = value;
          pc += 2;
          break;
        }
        case 7: // SETGLOBAL
          frame.pc = pc;
          this.setIndex(this.globals, constants[code[pc + 1]], stack[base + ((word >>> 8) & 255)]);
          pc += 2;
          break;
        case 8: {
          // GETFIELD
          object = stack[base + ((word >>> 16) & 255)];
          const key = code[pc + 1];
          value = undefined;
          if (object instanceof LuaTable) {
            value = object.getString(constants[key] as string, hashes[key]);
          }
          if (value === undefined && !isPlain(object)) {
            frame.pc = pc;
            value = this.index(object, constants[key], (word >>> 16) & 255);
          }
          stack[base + ((word >>> 8) & 255)] = value;
          pc += 2;
          break;
        }
        case 9: {
          // SETFIELD
          object = stack[base + ((word >>> 8) & 255)];
          const key = code[pc + 1];
          value = stack[base + (word >>> 24)];
          if (object instanceof LuaTable && object.metatable === null && !object.isReadonly) {
            object.setString(constants[key] as string, hashes[key], value);
          } else {
            frame.pc = pc;
            this.setIndex(object, constants[key], value, (word >>> 8) & 255);
          }
          pc += 2;
          break;
        }
        case 10: {
          // GETINDEX
          object = stack[base + ((word >>> 16) & 255)];
          const key = stack[base + (word >>> 24)];
          value = undefined;
          if (object instanceof LuaTable) value = object.get(key);
          if (value === undefined && !isPlain(object)) {
            frame.pc = pc;
            value = this.index(object, key, (word >>> 16) & 255);
          }
          stack[base + ((word >>> 8) & 255)] = value;
          pc++;
          break;
        }
        case 11: {
          // SETINDEX
          object = stack[base + ((word >>> 8) & 255)];
          const key = stack[base + ((word >>> 16) & 255)];
          value = stack[base + (word >>> 24)];
          frame.pc = pc;
          if (object instanceof LuaTable && object.metatable === null) {
            this.rawSet(object, key, value);
          } else this.setIndex(object, key, value, (word >>> 8) & 255);
          pc++;
          break;
        }
        case 12: {
          // SELF
          object = stack[base + ((word >>> 16) & 255)];
          const key = code[pc + 1];
          frame.pc = pc;
          at = base + ((word >>> 8) & 255);
          const method = this.index(object, constants[key], (word >>> 16) & 255);
          stack[at + 1] = object;
          stack[at] = method;
          pc += 2;
          break;
        }
        case 13: // NEWTABLE
          stack[base + ((word >>> 8) & 255)] = new LuaTable(code[pc + 1], code[pc + 2]);
          pc += 3;
          break;
        case 14: {
          // SETLIST
          at = base + ((word >>> 8) & 255);
          count = ((word >>> 16) & 255) === 0 ? top - at - 1 : (word >>> 16) & 255;
          const offset = code[pc + 1];
          const table = stack[at] as LuaTable;
          thread.pendingTop = at + count + 1;
          table.reserveArray(offset + count);
          thread.pendingTop = 0;
          for (let index = count; index > 0; index--) table.set(offset + index, stack[at + index]);
          steps += count;
          pc += 2;
          break;
        }
        case 15: {
          // ADD
          left = stack[base + ((word >>> 16) & 255)];
          right = stack[base + (word >>> 24)];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left + right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic(
              "__add",
              left,
              right,
              b,
              word >>> 24,
            );
          }
          pc++;
          break;
        }
        case 16: {
          // SUB
          left = stack[base + ((word >>> 16) & 255)];
          right = stack[base + (word >>> 24)];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left - right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic(
              "__sub",
              left,
              right,
              b,
              word >>> 24,
            );
          }
          pc++;
          break;
        }
        case 17: {
          // MUL
          left = stack[base + ((word >>> 16) & 255)];
          right = stack[base + (word >>> 24)];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left * right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic(
              "__mul",
              left,
              right,
              b,
              word >>> 24,
            );
          }
          pc++;
          break;
        }
        case 18: {
          // DIV
          left = stack[base + ((word >>> 16) & 255)];
          right = stack[base + (word >>> 24)];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left / right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic(
              "__div",
              left,
              right,
              b,
              word >>> 24,
            );
          }
          pc++;
          break;
        }
        case 19: {
          // MOD
          left = stack[base + ((word >>> 16) & 255)];
          right = stack[base + (word >>> 24)];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left - Math.floor(left / right) * right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic(
              "__mod",
              left,
              right,
              b,
              word >>> 24,
            );
          }
          pc++;
          break;
        }
        case 20: {
          // POW
          left = stack[base + ((word >>> 16) & 255)];
          right = stack[base + (word >>> 24)];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = raiseTo(left, right);
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic(
              "__pow",
              left,
              right,
              b,
              word >>> 24,
            );
          }
          pc++;
          break;
        }
        case 21: {
          // ADDK
          left = stack[base + ((word >>> 16) & 255)];
          right = constants[word >>> 24];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left + right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic("__add", left, right, b, NO_PLACE);
          }
          pc++;
          break;
        }
        case 22: {
          // SUBK
          left = stack[base + ((word >>> 16) & 255)];
          right = constants[word >>> 24];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left - right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic("__sub", left, right, b, NO_PLACE);
          }
          pc++;
          break;
        }
        case 23: {
          // MULK
          left = stack[base + ((word >>> 16) & 255)];
          right = constants[word >>> 24];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left * right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic("__mul", left, right, b, NO_PLACE);
          }
          pc++;
          break;
        }
        case 24: {
          // DIVK
          left = stack[base + ((word >>> 16) & 255)];
          right = constants[word >>> 24];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left / right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic("__div", left, right, b, NO_PLACE);
          }
          pc++;
          break;
        }
        case 25: {
          // MODK
          left = stack[base + ((word >>> 16) & 255)];
          right = constants[word >>> 24];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = left - Math.floor(left / right) * right;
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic("__mod", left, right, b, NO_PLACE);
          }
          pc++;
          break;
        }
        case 26: {
          // POWK
          left = stack[base + ((word >>> 16) & 255)];
          right = constants[word >>> 24];
          if (typeof left === "number" && typeof right === "number") {
            stack[base + ((word >>> 8) & 255)] = raiseTo(left, right);
          } else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic("__pow", left, right, b, NO_PLACE);
          }
          pc++;
          break;
        }
        case 27: {
          // UNM
          value = stack[base + ((word >>> 16) & 255)];
          if (typeof value === "number") stack[base + ((word >>> 8) & 255)] = -value;
          else {
            frame.pc = pc;
            const b = (word >>> 16) & 255;
            stack[base + ((word >>> 8) & 255)] = this.arithmetic("__unm", value, value, b, b);
          }
          pc++;
          break;
        }
        case 28: {
          // NOT
          value = stack[base + ((word >>> 16) & 255)];
          stack[base + ((word >>> 8) & 255)] = value === undefined || value === false;
          pc++;
          break;
        }
        case 29: {
          // LEN
          value = stack[base + ((word >>> 16) & 255)];
          frame.pc = pc;
          stack[base + ((word >>> 8) & 255)] = this.lengthOf(value, (word >>> 16) & 255);
          pc++;
          break;
        }
        case 30: {
          // CONCAT
          const first = base + ((word >>> 16) & 255);
          const last = base + (word >>> 24);
          left = stack[first];
          right = stack[last];
          frame.pc = pc;
          if (last === first + 1 && typeof left === "string" && typeof right === "string") {
            spendJoin(left.length + right.length);
            stack[base + ((word >>> 8) & 255)] = left + right;
          } else stack[base + ((word >>> 8) & 255)] = this.concatenate(first, last, base);
          pc++;
          break;
        }
        case 31: {
          // JUMP
          const target = code[pc + 1];
          if (target <= pc && steps > STEPS_UNPAID_MAX) {
            spendSteps(steps);
            steps = 0;
          }
          pc = target;
          break;
        }
        case 32: {
          // TEST
          value = stack[base + ((word >>> 16) & 255)];
          const isWanted =
            (value !== undefined && value !== false) === (((word >>> 8) & 255) === 1);
          pc = isWanted ? code[pc + 1] : pc + 2;
          break;
        }
        case 33: {
          // TESTSET
          value = stack[base + ((word >>> 16) & 255)];
          if ((value !== undefined && value !== false) === (word >>> 24 === 1)) {
            stack[base + ((word >>> 8) & 255)] = value;
            pc = code[pc + 1];
          } else pc += 2;
          break;
        }
        case 34: {
          // EQ
          left = stack[base + ((word >>> 16) & 255)];
          right = stack[base + (word >>> 24)];
          if (typeof left === "string" && typeof right === "string") spendComparison(left, right);
          isTaken = left === right;
          if (!isTaken && left instanceof LuaTable) {
            frame.pc = pc;
            isTaken = this.equals(left, right);
          }
          pc = isTaken === (((word >>> 8) & 255) === 1) ? code[pc + 1] : pc + 2;
          break;
        }
        case 35: {
          // LT
          left = stack[base + ((word >>> 16) & 255)];
          right = stack[base + (word >>> 24)];
          if (typeof left === "number" && typeof right === "number") isTaken = left < right;
          else {
            frame.pc = pc;
            isTaken = this.lessThan(left, right);
          }
          pc = isTaken === (((word >>> 8) & 255) === 1) ? code[pc + 1] : pc + 2;
          break;
        }
        case 36: {
          // LE
          left = stack[base + ((word >>> 16) & 255)];
          right = stack[base + (word >>> 24)];
          if (typeof left === "number" && typeof right === "number") isTaken = left <= right;
          else {
            frame.pc = pc;
            isTaken = this.lessOrEqual(left, right);
          }
          pc = isTaken === (((word >>> 8) & 255) === 1) ? code[pc + 1] : pc + 2;
          break;
        }
        case 37: {
          // EQK
          left = stack[base + ((word >>> 16) & 255)];
          right = constants[word >>> 24];
          if (typeof left === "string" && typeof right === "string") spendComparison(left, right);
          isTaken = left === right;
          pc = isTaken === (((word >>> 8) & 255) === 1) ? code[pc + 1] : pc + 2;
          break;
        }
        case 38: {
          // LTK
          left = stack[base + ((word >>> 16) & 255)];
          right = constants[word >>> 24];
          if (typeof left === "number" && typeof right === "number") isTaken = left < right;
          else {
            frame.pc = pc;
            isTaken = this.lessThan(left, right);
          }
          pc = isTaken === (((word >>> 8) & 255) === 1) ? code[pc + 1] : pc + 2;
          break;
        }
        case 39: {
          // LEK
          left = stack[base + ((word >>> 16) & 255)];
          right = constants[word >>> 24];
          if (typeof left === "number" && typeof right === "number") isTaken = left <= right;
          else {
            frame.pc = pc;
            isTaken = this.lessOrEqual(left, right);
          }
          pc = isTaken === (((word >>> 8) & 255) === 1) ? code[pc + 1] : pc + 2;
          break;
        }
        case 40: {
          // GTK
          left = constants[word >>> 24];
          right = stack[base + ((word >>> 16) & 255)];
          if (typeof left === "number" && typeof right === "number") isTaken = left < right;
          else {
            frame.pc = pc;
            isTaken = this.lessThan(left, right);
          }
          pc = isTaken === (((word >>> 8) & 255) === 1) ? code[pc + 1] : pc + 2;
          break;
        }
        case 41: {
          // GEK
          left = constants[word >>> 24];
          right = stack[base + ((word >>> 16) & 255)];
          if (typeof left === "number" && typeof right === "number") isTaken = left <= right;
          else {
            frame.pc = pc;
            isTaken = this.lessOrEqual(left, right);
          }
          pc = isTaken === (((word >>> 8) & 255) === 1) ? code[pc + 1] : pc + 2;
          break;
        }
        case 42: // CALL
        case 43: {
          // TAILCALL
          at = base + ((word >>> 8) & 255);
          const isTail = (word & 255) === 43;
          count = ((word >>> 16) & 255) === 0 ? top - at - 1 : ((word >>> 16) & 255) - 1;
          frame.pc = pc;
          if (steps > STEPS_UNPAID_MAX) {
            spendSteps(steps);
            steps = 0;
          }
          if (!(stack[at] instanceof LuaFunction)) count = this.insertCallable(at, count);
          const called = stack[at] as LuaFunction;
          const wanted = isTail ? -1 : (word >>> 24) - 1;
          if (called.prototype === null) {
            const results = this.runNative(called, at, count, wanted);
            if (results === YIELDED) {
              spendSteps(steps);
              return false;
            }
            top = at + results;
            pc++;
            break;
          }
          if (isTail) {
            thread.close(base);
            for (let index = 0; index <= count; index++) {
              stack[frame.at + index] = stack[at + index];
            }
            this.arrange(thread, frame, frame.at, count);
            frame.tailCalls++;
          } else frame = this.enter(thread, at, count, wanted);
          ({ base, callee } = frame);
          ({ code, constants, hashes } = called.prototype);
          pc = 0;
          break;
        }
        case 44: {
          // RETURN
          const first = base + ((word >>> 8) & 255);
          count = ((word >>> 16) & 255) === 0 ? top - first : ((word >>> 16) & 255) - 1;
          if (thread.openCount > 0) thread.close(base);
          const to = frame.at;
          const { wanted } = frame;
          const limit = wanted < 0 ? count : wanted;
          if (limit > RESULTS_UNPAID_MAX) spendWork(limit >>> 2);
          for (let index = 0; index < limit; index++) {
            stack[to + index] = index < count ? stack[first + index] : undefined;
          }
          top = to + limit;
          const { depth } = thread;
          thread.depth = depth - 1;
          if (depth === entry) {
            thread.top = top;
            spendSteps(steps);
            return true;
          }
          frame = frames[depth - 1];
          ({ base, callee } = frame);
          ({ code, constants, hashes } = callee.prototype!);
          pc = frame.pc + 1;
          break;
        }
        case 45: {
          // FORPREP
          at = base + ((word >>> 8) & 255);
          frame.pc = pc;
          const step = this.#loopNumbers(at);
          stack[at] = (stack[at] as number) - step;
          pc = code[pc + 1];
          break;
        }
        case 46: {
          // FORLOOP
          at = base + ((word >>> 8) & 255);
          const step = stack[at + 2] as number;
          const index = (stack[at] as number) + step;
          const limit = stack[at + 1] as number;
          if (step > 0 ? index <= limit : limit <= index) {
            stack[at] = index;
            stack[at + 3] = index;
            pc = code[pc + 1];
            if (steps > STEPS_UNPAID_MAX) {
              spendSteps(steps);
              steps = 0;
            }
          } else pc += 2;
          break;
        }
        case 47: {
          // TFORLOOP
          at = base + ((word >>> 8) & 255);
          frame.pc = pc;
          const generator = stack[at];
          const state = stack[at + 1];
          if (generator === this.next && state instanceof LuaTable) {
            this.#nextEntry(at, state, word >>> 24);
          } else if (generator === this.nextElement && state instanceof LuaTable) {
            this.#nextElement(at, state, word >>> 24);
          } else {
            thread.reserve(at + 6);
            stack[at + 3] = generator;
            stack[at + 4] = state;
            stack[at + 5] = stack[at + 2];
            const free = frame.top;
            frame.top = Math.max(free, at + 6);
            this.perform(at + 3, 2, word >>> 24);
            frame.top = free;
          }
          if (steps > STEPS_UNPAID_MAX) {
            spendSteps(steps);
            steps = 0;
          }
          if (stack[at + 3] === undefined) pc += 2;
          else {
            stack[at + 2] = stack[at + 3];
            pc = code[pc + 1];
          }
          break;
        }
        case 48: {
          // CLOSURE
          const prototype = callee.prototype!.prototypes[code[pc + 1]];
          stack[base + ((word >>> 8) & 255)] = thread.closure(prototype, callee, base);
          pc += 2;
          break;
        }
        case 49: {
          // VARARG
          at = base + ((word >>> 8) & 255);
          const { extraCount } = frame;
          count = ((word >>> 16) & 255) === 0 ? extraCount : ((word >>> 16) & 255) - 1;
          thread.reserve(at + count + 1);
          const first = base - extraCount;
          for (let index = 0; index < count; index++) {
            stack[at + index] = index < extraCount ? stack[first + index] : undefined;
          }
          top = at + count;
          steps += count;
          pc++;
          break;
        }
        case 50: // CLOSE
          thread.close(base + ((word >>> 8) & 255));
          pc++;
          break;
        case 51: {
          // GETELEMENT
          object = stack[base + ((word >>> 16) & 255)];
          value = undefined;
          if (object instanceof LuaTable) value = object.get(code[pc + 1]);
          if (value === undefined && !isPlain(object)) {
            frame.pc = pc;
            value = this.index(object, code[pc + 1], (word >>> 16) & 255);
          }
          stack[base + ((word >>> 8) & 255)] = value;
          pc += 2;
          break;
        }
        case 52: // SETELEMENT
          frame.pc = pc;
          this.setIndex(
            stack[base + ((word >>> 8) & 255)],
            code[pc + 1],
            stack[base + (word >>> 24)],
            (word >>> 8) & 255,
          );
          pc += 2;
          break;
        default:
          throw new Error(`no such instruction: ${word & 255}`);
      }
    }
  }

  /** Coerces the three values of a numeric `for`, which may be strings. Returns the step. */
  #loopNumbers(at: number): number {
    const { stack } = this.thread;
    const names = ["initial value", "limit", "step"];
    for (const [index, name] of names.entries()) {
      const number = toNumber(stack[at + index]);
      if (number === undefined) this.runError(`'for' ${name} must be a number`);
      stack[at + index] = number;
    }
    return stack[at + 2] as number;
  }

  /** `next`, inlined. */
  #nextEntry(at: number, table: LuaTable, wanted: number): void {
    const { stack } = this.thread;
    const position = table.positionAfter(stack[at + 2]);
    if (position < 0) this.runError("invalid key to 'next'");
    const entry = table.entryFrom(position);
    stack[at + 3] = entry < 0 ? undefined : table.keyAt(entry);
    if (wanted > 1) stack[at + 4] = entry < 0 ? undefined : table.valueAt(entry);
    for (let index = 2; index < wanted; index++) stack[at + 3 + index] = undefined;
  }

  #nextElement(at: number, table: LuaTable, wanted: number): void {
    const { stack } = this.thread;
    const key = (stack[at + 2] as number) + 1;
    const value = table.get(key);
    stack[at + 3] = value === undefined ? undefined : key;
    if (wanted > 1) stack[at + 4] = value;
    for (let index = 2; index < wanted; index++) stack[at + 3 + index] = undefined;
  }
}

/** Whether the value is a table without a metatable. */
function isPlain(object: LuaValue): boolean {
  return object instanceof LuaTable && object.metatable === null;
}
