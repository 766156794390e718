import type { Interpreter } from "../machine/interpreter.ts";
import { LuaError } from "../values/errors.ts";
import type { NativeFunction } from "../values/function.ts";
import { LuaTable } from "../values/table.ts";
import type { LuaValue } from "../values/value.ts";

/** Functions that catch what others raise. A limit that was reached is not caught. */
export function protectedCalls(machine: Interpreter): Readonly<Record<string, NativeFunction>> {
  return {
    /** Redis hands out the text of an error that a command has raised, not its table. */
    pcall: (call) => {
      // It finds a value of its own where the function should be.
      if (call.count === 0) return [false, "attempt to call a boolean value"];
      const values = call.values(2);
      return guarded(machine, () => call.call(call.get(1), values), messageOf);
    },
    xpcall: (call) => {
      call.any(2);
      const handler = call.get(2);
      const handle = (value: LuaValue): readonly LuaValue[] => [
        handleError(machine, handler, value),
      ];
      return guarded(machine, () => call.call(call.get(1), []), handle);
    },
  };
}

function guarded(
  machine: Interpreter,
  run: () => readonly LuaValue[],
  handle: (value: LuaValue) => readonly LuaValue[],
): readonly LuaValue[] {
  const { thread, nestedCalls } = machine;
  const { depth } = thread;
  try {
    return [true, ...run()];
  } catch (error) {
    if (!(error instanceof LuaError) || error.limit !== null) throw error;
    // The handler still sees the calls that have led to the error.
    const values = handle(error.value);
    thread.close(thread.frames[depth].top);
    machine.unwind(thread, depth, nestedCalls);
    return [false, ...values];
  }
}

function handleError(machine: Interpreter, handler: LuaValue, value: LuaValue): LuaValue {
  try {
    return machine.callOne(handler, value, undefined);
  } catch (error) {
    if (!(error instanceof LuaError) || error.limit !== null) throw error;
    return "error in error handling";
  }
}

/** Without such a text Redis hands out the table, and what it has found in place of one. */
function messageOf(value: LuaValue): readonly LuaValue[] {
  if (!(value instanceof LuaTable)) return [value];
  const message = value.get("err");
  return typeof message === "string" || typeof message === "number" ? [message] : [value, message];
}
