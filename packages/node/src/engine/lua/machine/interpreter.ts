import { LuaFunction } from "../values/function.ts";
import { spendSteps, spendWork } from "../values/meter.ts";
import { LuaTable } from "../values/table.ts";
import { YIELDED } from "./call-stack.ts";
import { Instructions } from "./instructions.ts";
import { spendComparison } from "./metamethods.ts";
import type { LuaThread } from "./thread.ts";

/** Steps accumulate up to this count before they are charged. */
const STEPS_UNPAID_MAX = 255;
const RESULTS_UNPAID_MAX = 16;

/**
 * The loop that executes the instructions of `source/opcodes.ts`. It is one function so that V8 keeps its state in registers. It has
 * only control flow and the cheap cases, which end with `continue`, and leaves the others to `execute`. That keeps it small: V8
 * compiles it again whenever a script takes a new path through it.
 * `| 0` tells V8 that a variable is an integer, which it would otherwise check at every use.
 * Opcodes are literals because V8 builds jump tables only for those; a test checks them against the names in the comments.
 */
export class Interpreter extends Instructions {
  run(thread: LuaThread, entry: number): boolean {
    const { stack, frames } = thread;
    let frame = frames[thread.depth];
    let base = frame.base | 0;
    let pc = frame.pc | 0;
    let { code, constants, hashes } = frame.callee.prototype!;
    let top = thread.top | 0;
    let steps = 0;
    for (;;) {
      const word = code[pc];
      const a = (word >>> 8) & 255;
      const b = (word >>> 16) & 255;
      const c = word >>> 24;
      const at = (base + a) | 0;
      steps = (steps + 1) | 0;
      switch (word & 255) {
        case 0: // MOVE
          stack[at] = stack[base + b];
          pc++;
          continue;
        case 1: // LOADK
          stack[at] = constants[code[pc + 1]];
          pc += 2;
          continue;
        case 2: // LOADNIL
          for (let index = a; index <= b; index++) stack[base + index] = undefined;
          pc++;
          continue;
        case 3: // LOADBOOL
          stack[at] = b === 1;
          pc += 1 + c;
          continue;
        case 4: {
          // GETUPVALUE
          const upvalue = frame.callee.upvalues[b];
          stack[at] = upvalue.slots[upvalue.index];
          pc++;
          continue;
        }
        case 6: // GETGLOBAL
        case 8: {
          // GETFIELD
          const object = (word & 255) === 6 ? this.globals : stack[base + b];
          const key = code[pc + 1];
          if (!(object instanceof LuaTable)) break;
          const value = object.getString(constants[key] as string, hashes[key]);
          if (value === undefined && (object.metatable !== null || (word & 255) === 6)) break;
          stack[at] = value;
          pc += 2;
          continue;
        }
        case 10: // GETINDEX
        case 51: {
          // GETELEMENT
          const isConstant = (word & 255) === 51;
          const object = stack[base + b];
          if (!(object instanceof LuaTable)) break;
          const value = object.get(isConstant ? code[pc + 1] : stack[base + c]);
          if (value === undefined && object.metatable !== null) break;
          stack[at] = value;
          pc += isConstant ? 2 : 1;
          continue;
        }
        case 14: {
          // SETLIST
          const count = b === 0 ? top - at - 1 : b;
          this.setList(at, count, code[pc + 1]);
          steps += count;
          pc += 2;
          continue;
        }
        case 15: {
          // ADD
          const left = stack[base + b];
          const right = stack[base + c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left + right;
          pc++;
          continue;
        }
        case 16: {
          // SUB
          const left = stack[base + b];
          const right = stack[base + c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left - right;
          pc++;
          continue;
        }
        case 17: {
          // MUL
          const left = stack[base + b];
          const right = stack[base + c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left * right;
          pc++;
          continue;
        }
        case 18: {
          // DIV
          const left = stack[base + b];
          const right = stack[base + c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left / right;
          pc++;
          continue;
        }
        case 19: {
          // MOD
          const left = stack[base + b];
          const right = stack[base + c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left - Math.floor(left / right) * right;
          pc++;
          continue;
        }
        case 21: {
          // ADDK
          const left = stack[base + b];
          const right = constants[c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left + right;
          pc++;
          continue;
        }
        case 22: {
          // SUBK
          const left = stack[base + b];
          const right = constants[c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left - right;
          pc++;
          continue;
        }
        case 23: {
          // MULK
          const left = stack[base + b];
          const right = constants[c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left * right;
          pc++;
          continue;
        }
        case 24: {
          // DIVK
          const left = stack[base + b];
          const right = constants[c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left / right;
          pc++;
          continue;
        }
        case 25: {
          // MODK
          const left = stack[base + b];
          const right = constants[c];
          if (typeof left !== "number" || typeof right !== "number") break;
          stack[at] = left - Math.floor(left / right) * right;
          pc++;
          continue;
        }
        case 28: {
          // NOT
          const value = stack[base + b];
          stack[at] = value === undefined || value === false;
          pc++;
          continue;
        }
        case 31: {
          // JUMP
          const target = code[pc + 1];
          if (target <= pc) steps = spendExcess(steps) | 0;
          pc = target;
          continue;
        }
        case 32: {
          // TEST
          const value = stack[base + b];
          pc = (value !== undefined && value !== false) === (a === 1) ? code[pc + 1] : pc + 2;
          continue;
        }
        case 33: {
          // TESTSET
          const value = stack[base + b];
          if ((value !== undefined && value !== false) === (c === 1)) {
            stack[at] = value;
            pc = code[pc + 1];
          } else pc += 2;
          continue;
        }
        case 34: // EQ
        case 37: {
          // EQK
          const left = stack[base + b];
          const right = (word & 255) === 37 ? constants[c] : stack[base + c];
          if (typeof left === "object" && typeof right === "object") break;
          if (typeof left === "string" && typeof right === "string") spendComparison(left, right);
          pc = (left === right) === (a === 1) ? code[pc + 1] : pc + 2;
          continue;
        }
        case 35: {
          // LT
          const left = stack[base + b];
          const right = stack[base + c];
          if (typeof left !== "number" || typeof right !== "number") break;
          pc = left < right === (a === 1) ? code[pc + 1] : pc + 2;
          continue;
        }
        case 36: {
          // LE
          const left = stack[base + b];
          const right = stack[base + c];
          if (typeof left !== "number" || typeof right !== "number") break;
          pc = left <= right === (a === 1) ? code[pc + 1] : pc + 2;
          continue;
        }
        case 38: {
          // LTK
          const left = stack[base + b];
          const right = constants[c];
          if (typeof left !== "number" || typeof right !== "number") break;
          pc = left < right === (a === 1) ? code[pc + 1] : pc + 2;
          continue;
        }
        case 39: {
          // LEK
          const left = stack[base + b];
          const right = constants[c];
          if (typeof left !== "number" || typeof right !== "number") break;
          pc = left <= right === (a === 1) ? code[pc + 1] : pc + 2;
          continue;
        }
        case 40: {
          // GTK
          const left = stack[base + b];
          const right = constants[c];
          if (typeof left !== "number" || typeof right !== "number") break;
          pc = left > right === (a === 1) ? code[pc + 1] : pc + 2;
          continue;
        }
        case 41: {
          // GEK
          const left = stack[base + b];
          const right = constants[c];
          if (typeof left !== "number" || typeof right !== "number") break;
          pc = left >= right === (a === 1) ? code[pc + 1] : pc + 2;
          continue;
        }
        case 42: // CALL
        case 43: {
          // TAILCALL
          const isTail = (word & 255) === 43;
          let count = b === 0 ? top - at - 1 : b - 1;
          frame.pc = pc;
          steps = spendExcess(steps) | 0;
          if (!(stack[at] instanceof LuaFunction)) count = this.insertCallable(at, count);
          const called = stack[at] as LuaFunction;
          const wanted = isTail ? -1 : c - 1;
          if (called.prototype === null) {
            const results = this.runNative(called, at, count, wanted);
            if (results === YIELDED) {
              spendSteps(steps);
              return false;
            }
            top = (at + results) | 0;
            pc++;
            continue;
          }
          if (isTail) this.reenter(thread, frame, at, count);
          else frame = this.enter(thread, at, count, wanted);
          base = frame.base | 0;
          ({ code, constants, hashes } = called.prototype);
          pc = 0;
          continue;
        }
        case 44: {
          // RETURN
          const count = b === 0 ? top - at : b - 1;
          if (thread.openCount > 0) thread.close(base);
          const to = frame.at;
          const { wanted } = frame;
          const limit = wanted < 0 ? count : wanted;
          if (limit > RESULTS_UNPAID_MAX) spendWork(limit >>> 2);
          for (let index = 0; index < limit; index++) {
            stack[to + index] = index < count ? stack[at + index] : undefined;
          }
          top = (to + limit) | 0;
          const { depth } = thread;
          thread.depth = depth - 1;
          if (depth === entry) {
            thread.top = top;
            spendSteps(steps);
            return true;
          }
          frame = frames[depth - 1];
          base = frame.base | 0;
          ({ code, constants, hashes } = frame.callee.prototype!);
          pc = (frame.pc + 1) | 0;
          continue;
        }
        case 46: {
          // FORLOOP
          const step = stack[at + 2] as number;
          const index = (stack[at] as number) + step;
          const limit = stack[at + 1] as number;
          if (step > 0 ? index <= limit : limit <= index) {
            stack[at] = index;
            stack[at + 3] = index;
            pc = code[pc + 1];
            steps = spendExcess(steps) | 0;
          } else pc += 2;
          continue;
        }
        case 47: // TFORLOOP
          frame.pc = pc;
          this.iterate(frame, at, c);
          steps = spendExcess(steps) | 0;
          if (stack[at + 3] === undefined) pc += 2;
          else {
            stack[at + 2] = stack[at + 3];
            pc = code[pc + 1];
          }
          continue;
        case 49: {
          // VARARG
          const count = b === 0 ? frame.extraCount : b - 1;
          this.copyExtraArguments(frame, at, count);
          top = (at + count) | 0;
          steps += count;
          pc++;
          continue;
        }
        default:
      }
      frame.pc = pc;
      pc = this.execute(frame, word) | 0;
    }
  }
}

/** Charges the steps if there are enough. Returns those that remain unpaid. */
function spendExcess(steps: number): number {
  if (steps <= STEPS_UNPAID_MAX) return steps;
  spendSteps(steps);
  return 0;
}
