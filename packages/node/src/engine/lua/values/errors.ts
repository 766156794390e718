import type { LuaValue } from "./value.ts";

/** Limits that end a script whatever it does. */
export type LuaLimitName = "lua-step-limit" | "lua-memory-limit" | "budget";

/** What a script raises. No other error leaves this room. */
export class LuaError extends Error {
  /** What was given to `error`: a text with its place, or any other value. */
  readonly value: LuaValue;
  /** The chunk in which it was raised, as it was named (`@user_script`); "=[C]" when that was a library function. */
  source = "=[C]";
  /** -1 when it is not known. */
  line = -1;
  /** The limit that was reached. `pcall` lets such an error through. */
  readonly limit: LuaLimitName | null;

  constructor(value: LuaValue, limit: LuaLimitName | null = null) {
    // Scripts raise and catch errors as they like, and JavaScript's calls say nothing about them.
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
