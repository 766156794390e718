import type { Interpreter } from "../machine/interpreter.ts";
import { LuaError } from "../values/errors.ts";
import type { NativeFunction } from "../values/function.ts";
import { LuaTable } from "../values/table.ts";
import type { LuaValue } from "../values/value.ts";

/** `pcall` and `xpcall`. They do not catch limit errors. */
export function protectedCalls(machine: Interpreter): Readonly<Record<string, NativeFunction>> {
  return {
    /** Like Redis, returns the text of a command's error instead of its table. */
    pcall: (call) => {
      // Redis's wrapper finds one of its own values in place of the function.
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
    // Runs before unwinding, so that the handler sees the failing calls.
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

/** If `err` is not a string or number, Redis returns the table and that value. */
function messageOf(value: LuaValue): readonly LuaValue[] {
  if (!(value instanceof LuaTable)) return [value];
  const message = value.get("err");
  return typeof message === "string" || typeof message === "number" ? [message] : [value, message];
}
