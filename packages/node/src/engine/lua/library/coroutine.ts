import { YIELD_REFUSED } from "../machine/call-stack.ts";
import type { Interpreter } from "../machine/interpreter.ts";
import { LuaThread } from "../machine/thread.ts";
import { LuaError, meter } from "../values/meter.ts";
import { nativeClosure, NOTHING, type LuaCall, type NativeFunction } from "../values/function.ts";
import { NESTED_CALLS_MAX } from "../values/limits.ts";
import type { LuaValue } from "../values/value.ts";

/**
 * The `coroutine` library. Each coroutine has its own stack, so it can be suspended and resumed in the middle of a
 * function.
 */
export function coroutineFunctions(machine: Interpreter): Readonly<Record<string, NativeFunction>> {
  const main = machine.thread;
  return {
    create: (call) => create(call),
    resume: (call) => {
      const thread = threadAt(call);
      const result = resume(machine, thread, call.values(2));
      return result instanceof LuaError ? [false, result.value] : [true, ...result];
    },
    running: () => (machine.thread === main ? undefined : machine.thread),
    status: (call) => threadAt(call).status,
    wrap: (call) => {
      const thread = create(call);
      return nativeClosure([thread], (inner) => {
        const result = resume(machine, thread, inner.values());
        if (!(result instanceof LuaError)) return result;
        const { value } = result;
        return inner.raise(typeof value === "string" ? machine.place(1) + value : value);
      });
    },
    yield: (call) => {
      const { thread } = machine;
      if (thread === main || machine.nestedCalls !== thread.resumedAt) {
        machine.runError(YIELD_REFUSED);
      }
      thread.yielded = call.values();
      return NOTHING;
    },
  };
}

function create(call: LuaCall): LuaThread {
  const callee = call.get(1);
  if (typeof callee !== "object" || !callee.isCompiled) {
    call.failArgument(1, "Lua function expected");
  }
  const thread = new LuaThread();
  thread.stack.push(callee);
  return thread;
}

function threadAt(call: LuaCall): LuaThread {
  const value = call.get(1);
  return value instanceof LuaThread ? value : call.failArgument(1, "coroutine expected");
}

/** Returns the yielded or returned values, or the error that ended or refused the coroutine. */
function resume(
  machine: Interpreter,
  thread: LuaThread,
  values: readonly LuaValue[],
): readonly LuaValue[] | LuaError {
  if (thread.status !== "suspended") {
    return new LuaError(`cannot resume ${thread.status} coroutine`);
  }
  const { thread: caller, nestedCalls } = machine;
  if (nestedCalls >= NESTED_CALLS_MAX) return new LuaError("C stack overflow");
  caller.status = "normal";
  thread.status = "running";
  machine.nest();
  machine.thread = thread;
  thread.resumedAt = machine.nestedCalls;
  try {
    enter(machine, thread, values);
    const hasEnded = machine.run(thread, 1);
    thread.status = hasEnded ? "dead" : "suspended";
    const result = hasEnded ? thread.stack.slice(0, thread.top) : thread.yielded!;
    thread.yielded = null;
    return result;
  } catch (error) {
    thread.status = "dead";
    if (!(error instanceof LuaError) || error.limit !== null) throw error;
    thread.spendLostSteps(0);
    thread.close(0);
    return error;
  } finally {
    caller.status = "running";
    machine.thread = caller;
    machine.nestedCalls = nestedCalls;
    meter.bytesLeftAtNative = meter.bytesLeft;
  }
}

/** The values become the function's arguments, or the results of the pending `yield`. */
function enter(machine: Interpreter, thread: LuaThread, values: readonly LuaValue[]): void {
  if (thread.depth === 0) {
    machine.push(0, thread.stack[0], values);
    machine.enter(thread, 0, values.length, -1);
    return;
  }
  const frame = thread.frames[thread.depth];
  const word = frame.callee.prototype!.code[frame.pc];
  const at = frame.base + ((word >>> 8) & 255);
  const wanted = (word >>> 24) - 1;
  const count = wanted < 0 ? values.length : wanted;
  thread.reserve(at + count);
  for (let index = 0; index < count; index++) thread.stack[at + index] = values[index];
  thread.top = at + count;
  frame.pc++;
}
