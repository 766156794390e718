import type { LuaValue } from "./value.ts";

/** The causes of errors that a script cannot catch: a limit, or "stop" if the host ends the script with a complete message. */
export type LuaLimitName = "interpreter steps" | "lua-memory-limit" | "stop";

/** An error raised in a script. The interpreter throws no other kind. */
export class LuaError extends Error {
  /** The argument of `error`: a message with its position, or any other value. */
  readonly value: LuaValue;
  /** The name of the chunk that raised it (`@user_script`), or "=[C]" for a library function. */
  source = "=[C]";
  /** -1 if unknown. */
  line = -1;
  /** The exceeded limit. `pcall` does not catch such an error. */
  readonly limit: LuaLimitName | null;

  constructor(value: LuaValue, limit: LuaLimitName | null = null) {
    // Scripts may raise errors often, and a JavaScript stack trace says nothing about them.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(typeof value === "string" ? value : "a value was raised");
    Error.stackTraceLimit = stackTraceLimit;
    this.name = "LuaError";
    this.value = value;
    this.limit = limit;
  }
}

export function limitError(limit: LuaLimitName): LuaError {
  return new LuaError(`script reached the limit ${limit}`, limit);
}
