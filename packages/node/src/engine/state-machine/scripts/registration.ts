/** Implements `redis.register_function`, which takes a name and a callback, or a table of named arguments. */
import { scriptFlag } from "../../commands/scripting/script-flags.ts";
import { describe } from "../../lua/library/base.ts";
import { LuaFunction, LuaTable, NOTHING, type LuaCall, type LuaValue } from "../../lua/index.ts";
import { errorTable } from "./lua-reply.ts";
import { entriesOf } from "./table-entries.ts";

export interface FunctionFacts {
  readonly name: string;
  readonly description: string | null;
  readonly flags: number;
}

export interface Registered extends FunctionFacts {
  readonly callback: LuaFunction;
}

export const WRONG_NAME =
  "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long";

export function isName(name: string): boolean {
  return /^\w+$/.test(name);
}

/** The error for a function that has saved `redis.register_function` during loading and calls it later. */
export function refuseRegistration(call: LuaCall): never {
  const text = "ERR redis.register_function can only be called on FUNCTION LOAD command";
  return call.raise(errorTable(text, false));
}

/** Reads a call of `redis.register_function` and adds what it registers. */
export function registerFunction(
  call: LuaCall,
  functions: Map<string, Registered>,
): readonly LuaValue[] {
  const read = readArguments(call);
  const error = typeof read === "string" ? read : refusalOf(read, functions);
  if (error !== null) return call.raise(errorTable(`ERR ${error}`, false));
  const registered = read as Registered;
  functions.set(registered.name, registered);
  return NOTHING;
}

function refusalOf(
  { name }: Registered,
  functions: ReadonlyMap<string, Registered>,
): string | null {
  if (!isName(name)) return WRONG_NAME;
  return functions.has(name) ? "Function already exists in the library" : null;
}

function readArguments(call: LuaCall): Registered | string {
  if (call.count === 1) return readNamed(call.get(1));
  if (call.count !== 2) return "wrong number of arguments to redis.register_function";
  const name = asText(call.get(1));
  if (name === null) return "first argument to redis.register_function must be a string";
  const callback = call.get(2);
  return callback instanceof LuaFunction
    ? { name, description: null, flags: 0, callback }
    : "second argument to redis.register_function must be a function";
}

interface Named {
  name: string | null;
  description: string | null;
  flags: number;
  callback: LuaFunction | null;
}

function readNamed(table: LuaValue): Registered | string {
  if (!(table instanceof LuaTable)) {
    return "calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments).";
  }
  const named: Named = { name: null, description: null, flags: 0, callback: null };
  for (const [name, value] of entriesOf(table)) {
    const key = asText(name);
    if (key === null) return "named argument key given to redis.register_function is not a string";
    const error = readField(named, key.toLowerCase(), value);
    if (error !== null) return error;
  }
  const { name, description, flags, callback } = named;
  if (name === null) return "redis.register_function must get a function name argument";
  if (callback === null) return "redis.register_function must get a callback argument";
  return { name, description, flags, callback };
}

function readField(named: Named, key: string, value: LuaValue): string | null {
  switch (key) {
    case "function_name":
      named.name = asText(value);
      return named.name === null ? mustBe("function_name", "string") : null;
    case "description":
      named.description = asText(value);
      return named.description === null ? mustBe("description", "string") : null;
    case "callback":
      named.callback = value instanceof LuaFunction ? value : null;
      return named.callback === null ? mustBe("callback", "function") : null;
    case "flags": {
      if (!(value instanceof LuaTable)) {
        return "flags argument to redis.register_function must be a table representing function flags";
      }
      const flags = readFlags(value);
      named.flags = flags ?? 0;
      return flags === null ? "unknown flag given" : null;
    }
    default:
      return "unknown argument given to redis.register_function";
  }
}

function mustBe(name: string, type: string): string {
  return `${name} argument given to redis.register_function must be a ${type}`;
}

function readFlags(list: LuaTable): number | null {
  let flags = 0;
  for (let at = 1; list.get(at) !== undefined; at++) {
    const flag = scriptFlag((asText(list.get(at)) ?? "").toLowerCase());
    if (flag === 0) return null;
    flags |= flag;
  }
  return flags;
}

/** Follows Lua's coercion, which accepts numbers. */
function asText(value: LuaValue): string | null {
  return typeof value === "string" || typeof value === "number" ? describe(value) : null;
}
