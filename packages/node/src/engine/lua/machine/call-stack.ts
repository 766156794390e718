import { shortChunkName } from "../source/lexer.ts";
import { Op } from "../source/opcodes.ts";
import { LuaError, meter, spendSteps, spendText, spendWork } from "../values/meter.ts";
import { LuaFunction, NOTHING, type LuaCall } from "../values/function.ts";
import { FRAMES_MAX, NESTED_CALLS_MAX, NESTED_GENERATIONS_MAX } from "../values/limits.ts";
import { LuaTable } from "../values/table.ts";
import { typeNameOf, type LuaValue } from "../values/value.ts";
import { INTEGER_LIMIT, textOf, toInteger, toNumber } from "./conversion.ts";
import { nameOfRegister } from "./operand-names.ts";
import { LuaThread, type Frame } from "./thread.ts";

/** The register number of a value that is not in a register. */
export const NO_PLACE = -1;
/** The minimum cost of a library call, in instructions. */
const NATIVE_CALL_STEPS = 10;
const CAUGHT_ERROR_STEPS = 200;
/** The result count of a native function that has yielded. */
export const YIELDED = -1;

/** Function calls, and errors with their source positions. */
export abstract class CallStack {
  thread: LuaThread = new LuaThread();
  /** The depth of calls made by library functions and metamethods, each of which uses JavaScript's stack. */
  nestedCalls = 0;
  readonly #calls: NativeCall[] = [new NativeCall(this)];
  /** The lowest value of `nestedCalls` from which a nested call has begun since the last collection. */
  #lowestNesting = 0;
  /** That value at each earlier collection that interrupted nested calls which are still running. */
  #generations: number[] = [];

  /** Runs compiled code until the frame `entry` returns. Returns false if the coroutine yielded instead. */
  abstract run(thread: LuaThread, entry: number): boolean;
  abstract index(object: LuaValue, key: LuaValue, register?: number): LuaValue;
  abstract lessThan(left: LuaValue, right: LuaValue): boolean;
  abstract metamethod(value: LuaValue, name: string): LuaValue;

  /**
   * Calls the value at `at` with the `count` values after it. Results overwrite it; if all are wanted, they end at
   * `thread.top`.
   */
  perform(at: number, count: number, wanted: number): void {
    this.nest();
    if (this.nestedCalls >= NESTED_CALLS_MAX) this.#refuseNesting();
    const { thread } = this;
    const given = thread.stack[at] instanceof LuaFunction ? count : this.insertCallable(at, count);
    const callee = thread.stack[at] as LuaFunction;
    if (callee.prototype === null) {
      const results = this.runNative(callee, at, given, wanted);
      if (results === YIELDED) this.runError(YIELD_REFUSED);
      thread.top = at + results;
    } else {
      this.enter(thread, at, given, wanted);
      this.run(thread, thread.depth);
    }
    this.nestedCalls--;
    meter.bytesLeftAtNative = meter.bytesLeft;
  }

  /** Begins a call from JavaScript. */
  nest(): void {
    const { frames, depth } = this.thread;
    const frame = frames[depth];
    if (depth > 0 && frame.callee.prototype === null)
      frame.nativeBytes += meter.bytesLeftAtNative - meter.bytesLeft;
    meter.bytesLeftAtNative = meter.bytesLeft;
    if (this.nestedCalls < this.#lowestNesting) this.#lowestNesting = this.nestedCalls;
    this.nestedCalls++;
  }

  /**
   * Returns false if no further collection is allowed. The JavaScript variables of a nested call may keep any value
   * that existed when it began, and a collection cannot see them. So only a few collections may each find new nested calls
   * on top of those that were already running.
   */
  beginCollection(): boolean {
    const { nestedCalls } = this;
    const lowest = Math.min(this.#lowestNesting, nestedCalls);
    this.#generations = this.#generations.filter((nesting) => nesting < lowest);
    if (nestedCalls > lowest) this.#generations.push(lowest);
    this.#lowestNesting = nestedCalls;
    for (const call of this.#calls.slice(nestedCalls + 1)) call.stack = NOTHING;
    return this.#generations.length <= NESTED_GENERATIONS_MAX;
  }

  callOne(callee: LuaValue, first: LuaValue, second: LuaValue): LuaValue {
    return this.callThree(callee, first, second, undefined, 2);
  }
  callThree(
    callee: LuaValue,
    first: LuaValue,
    second: LuaValue,
    third: LuaValue,
    count: number,
  ): LuaValue {
    const { thread } = this;
    const at = thread.frames[thread.depth].top;
    thread.reserve(at + 4);
    const { stack } = thread;
    stack[at] = callee;
    stack[at + 1] = first;
    stack[at + 2] = second;
    stack[at + 3] = third;
    this.perform(at, count, 1);
    return stack[at];
  }

  callWith(callee: LuaValue, values: readonly LuaValue[]): readonly LuaValue[] {
    const { thread } = this;
    const at = thread.frames[thread.depth].top;
    this.push(at, callee, values);
    this.perform(at, values.length, -1);
    return thread.stack.slice(at, thread.top);
  }

  push(at: number, callee: LuaValue, values: readonly LuaValue[]): void {
    const { thread } = this;
    thread.reserve(at + 1 + values.length);
    thread.stack[at] = callee;
    for (let index = 0; index < values.length; index++)
      thread.stack[at + 1 + index] = values[index];
  }

  /** Pushes a frame for the compiled function at `at`. */
  enter(thread: LuaThread, at: number, count: number, wanted: number): Frame {
    const depth = thread.depth + 1;
    if (depth >= FRAMES_MAX) this.runError("stack overflow");
    const frame = thread.frameAt(depth);
    this.arrange(thread, frame, at, count);
    frame.wanted = wanted;
    frame.tailCalls = 0;
    thread.depth = depth;
    return frame;
  }

  /** For a tail call: reuses the current frame for the compiled function at `at`. */
  reenter(thread: LuaThread, frame: Frame, at: number, count: number): void {
    const { stack } = thread;
    thread.close(frame.base);
    for (let index = 0; index <= count; index++) stack[frame.at + index] = stack[at + index];
    this.arrange(thread, frame, frame.at, count);
    frame.tailCalls++;
  }

  /** Sets the parameters to their arguments or nil. Extra arguments for `...` stay below the registers. */
  arrange(thread: LuaThread, frame: Frame, at: number, count: number): void {
    const { stack } = thread;
    const callee = stack[at] as LuaFunction;
    const { parameterCount, isVararg, registerCount, wantsArgumentTable } = callee.prototype!;
    const first = at + 1;
    let base = first;
    if (isVararg) base += count;
    thread.reserve(base + registerCount + 1);
    if (isVararg) {
      for (let index = 0; index < parameterCount; index++) {
        stack[base + index] = index < count ? stack[first + index] : undefined;
      }
      frame.extraCount = Math.max(count - parameterCount, 0);
      thread.pendingTop = base + parameterCount;
      stack[base + parameterCount] = wantsArgumentTable
        ? argumentTable(stack.slice(first + parameterCount, base))
        : undefined;
      thread.pendingTop = 0;
    } else {
      for (let index = count; index < parameterCount; index++) stack[base + index] = undefined;
    }
    frame.callee = callee;
    frame.at = at;
    frame.base = base;
    frame.top = base + registerCount;
    frame.pc = 0;
  }

  /** Returns the number of results at `at`. */
  runNative(callee: LuaFunction, at: number, count: number, wanted: number): number {
    const { thread } = this;
    const { stack } = thread;
    const depth = thread.depth + 1;
    if (depth >= FRAMES_MAX) this.runError("stack overflow");
    const frame = thread.frameAt(depth);
    frame.callee = callee;
    frame.at = at;
    frame.base = at + 1;
    frame.top = at + 1 + count;
    frame.tailCalls = 0;
    frame.nativeBytes = 0;
    meter.bytesLeftAtNative = meter.bytesLeft;
    thread.depth = depth;
    spendSteps(NATIVE_CALL_STEPS);
    const call = this.#callAt(this.nestedCalls);
    call.stack = stack;
    call.first = at + 1;
    call.count = count;
    const result = callee.native!(call);
    thread.depth = depth - 1;
    if (typeof result === "object" && isList(result)) {
      if (thread.yielded !== null) return YIELDED;
      return this.#storeResults(at, result, wanted);
    }
    if (wanted === 1 || wanted < 0) {
      stack[at] = result;
      return 1;
    }
    return wanted === 0 ? 0 : this.#storeResults(at, [result], wanted);
  }

  /** Applies `__call`: the called value becomes the first argument. Returns the new argument count. */
  insertCallable(at: number, count: number): number {
    const { thread } = this;
    const value = thread.stack[at];
    const handler = this.metamethod(value, "__call");
    if (!(handler instanceof LuaFunction)) {
      const frame = thread.frames[thread.depth];
      this.typeError("call", value, at - frame.base);
    }
    thread.reserve(at + count + 2);
    thread.stack.copyWithin(at + 1, at, at + count + 1);
    thread.stack[at] = handler;
    return count + 1;
  }

  /** Raises an error of an instruction, or of an operation that a library function has requested. */
  runError(message: string): never {
    const { thread } = this;
    const isCompiled = thread.frames[thread.depth].callee.prototype !== null;
    this.raise((isCompiled && thread.depth > 0 ? this.place(0) : "") + message);
  }

  /** Raises a message with the position of the library function's caller. */
  fail(message: string): never {
    this.raise(this.place(1) + message);
  }

  raise(value: LuaValue): never {
    if (typeof value === "string") spendText(value.length);
    const error = new LuaError(value);
    const { thread } = this;
    const isCompiled = thread.frames[thread.depth].callee.prototype !== null;
    const frame = thread.frames[isCompiled ? thread.depth : Math.max(thread.depth - 1, 0)];
    if (frame.callee.prototype !== null) {
      error.source = frame.callee.prototype.chunkName;
      error.line = frame.callee.prototype.lines[frame.pc];
    }
    throw error;
  }

  /** The message uses the name by which the function was called. */
  failArgument(index: number, reason: string): never {
    const name = this.#calledName();
    if (name?.kind !== "method") {
      this.fail(`bad argument #${index} to '${name?.name ?? "?"}' (${reason})`);
    }
    // The object before the colon is not counted.
    if (index === 1) this.fail(`calling '${name.name}' on bad self (${reason})`);
    this.fail(`bad argument #${index - 1} to '${name.name}' (${reason})`);
  }

  rawSet(table: LuaTable, key: LuaValue, value: LuaValue): void {
    if (table.isReadonly) this.runError("Attempt to modify a readonly table");
    if (!table.set(key, value)) {
      this.runError(key === undefined ? "table index is nil" : "table index is NaN");
    }
  }

  typeError(operation: string, value: LuaValue, register: number): never {
    const { thread } = this;
    const { callee, pc } = thread.frames[thread.depth];
    const type = typeNameOf(value);
    const name =
      register >= 0 && callee.prototype !== null
        ? nameOfRegister(callee.prototype, pc, register)
        : null;
    this.runError(
      name === null
        ? `attempt to ${operation} a ${type} value`
        : `attempt to ${operation} ${name.kind} '${name.name.split("\0", 1)[0]}' (a ${type} value)`,
    );
  }

  /** `chunk:line: ` for the function `level` calls up, or "" if it has no position. */
  place(level: number): string {
    const { frames } = this.thread;
    let { depth } = this.thread;
    let left = level;
    while (left > 0 && depth > 0) {
      left -= 1 + (frames[depth].callee.prototype === null ? 0 : frames[depth].tailCalls);
      depth--;
    }
    spendWork((this.thread.depth - depth) >>> 2);
    const { callee, pc } = frames[depth];
    if (left !== 0 || depth === 0 || callee.prototype === null) return "";
    return `${shortChunkName(callee.prototype.chunkName)}:${callee.prototype.lines[pc]}: `;
  }

  /** Restores the call state after a caught error, and charges the steps that were not yet counted. */
  unwind(thread: LuaThread, depth: number, nestedCalls: number): void {
    const frame = thread.frames[thread.depth];
    thread.spendLostSteps(depth);
    thread.depth = depth;
    this.thread = thread;
    this.nestedCalls = nestedCalls;
    meter.bytesLeftAtNative = meter.bytesLeft;
    spendSteps(CAUGHT_ERROR_STEPS + (frame.callee.prototype === null ? 0 : frame.pc));
  }

  /** The name by which the running native function was called. */
  #calledName(): ReturnType<typeof nameOfRegister> {
    const { frames, depth } = this.thread;
    const caller = frames[depth - 1];
    const prototype = caller?.callee.prototype ?? null;
    if (prototype === null || depth < 2) return null;
    const word = prototype.code[caller.pc];
    const op = word & 255;
    const isCall = op === Op.CALL || op === Op.TAILCALL || op === Op.TFORLOOP;
    return isCall ? nameOfRegister(prototype, caller.pc, (word >>> 8) & 255) : null;
  }

  #callAt(nestedCalls: number): NativeCall {
    const calls = this.#calls;
    while (calls.length <= nestedCalls) calls.push(new NativeCall(this));
    return calls[nestedCalls];
  }

  #storeResults(at: number, results: readonly LuaValue[], wanted: number): number {
    const count = wanted < 0 ? results.length : wanted;
    spendWork(count >>> 1);
    this.thread.reserve(at + count);
    const { stack } = this.thread;
    for (let index = 0; index < count; index++) stack[at + index] = results[index];
    return count;
  }

  #refuseNesting(): never {
    // Leaves some depth for the handler of the first overflow.
    if (this.nestedCalls > NESTED_CALLS_MAX + NESTED_CALLS_MAX / 8) {
      this.raise("error in error handling");
    }
    this.runError("C stack overflow");
  }
}

export const YIELD_REFUSED = "attempt to yield across metamethod/C-call boundary";

function isList(value: object): value is readonly LuaValue[] {
  return Array.isArray(value);
}

function argumentTable(values: readonly LuaValue[]): LuaTable {
  const table = new LuaTable(values.length, 1);
  for (const [index, value] of values.entries()) table.set(index + 1, value);
  table.set("n", values.length);
  return table;
}

/** A view of the arguments on the stack. One object is reused for all calls at the same nesting depth. */
class NativeCall implements LuaCall {
  stack: readonly LuaValue[] = [];
  first = 0;
  count = 0;
  readonly machine: CallStack;

  constructor(machine: CallStack) {
    this.machine = machine;
  }

  get(index: number): LuaValue {
    return index <= this.count ? this.stack[this.first + index - 1] : undefined;
  }

  values(from = 1): LuaValue[] {
    return this.stack.slice(this.first + from - 1, this.first + this.count);
  }

  any(index: number): LuaValue {
    if (index > this.count) this.failArgument(index, "value expected");
    return this.stack[this.first + index - 1];
  }

  string(index: number): string {
    const value = this.get(index);
    if (typeof value === "string") return value;
    return typeof value === "number" ? textOf(value) : this.#wrongType(index, "string");
  }

  optionalString(index: number, otherwise: string): string {
    return this.get(index) === undefined ? otherwise : this.string(index);
  }

  number(index: number): number {
    const value = this.get(index);
    if (typeof value === "number") return value;
    return toNumber(value) ?? this.#wrongType(index, "number");
  }

  integer(index: number): number {
    return toInteger(this.number(index));
  }

  optionalInteger(index: number, otherwise: number): number {
    return this.get(index) === undefined ? otherwise : this.integer(index);
  }

  int32(index: number): number {
    const value = this.number(index);
    return Math.abs(value) < INTEGER_LIMIT ? value | 0 : 0;
  }

  optionalInt32(index: number, otherwise: number): number {
    return this.get(index) === undefined ? otherwise : this.int32(index);
  }

  table(index: number): LuaTable {
    const value = this.get(index);
    return value instanceof LuaTable ? value : this.#wrongType(index, "table");
  }

  function(index: number): LuaFunction {
    const value = this.get(index);
    return value instanceof LuaFunction ? value : this.#wrongType(index, "function");
  }

  fail(message: string): never {
    this.machine.fail(message);
  }

  raise(value: LuaValue): never {
    this.machine.raise(value);
  }

  failArgument(index: number, reason: string): never {
    this.machine.failArgument(index, reason);
  }

  #wrongType(index: number, expected: string): never {
    const found = index > this.count ? "no value" : typeNameOf(this.get(index));
    this.failArgument(index, `${expected} expected, got ${found}`);
  }
}
