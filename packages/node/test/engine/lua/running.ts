import {
  chunkFunction,
  compile,
  LuaError,
  LuaRuntime,
  type LuaValue,
} from "../../../src/engine/lua/index.ts";

export const runtime: LuaRuntime = new LuaRuntime();
runtime.protect();

/** Runs a script and returns all its results. */
export function run(source: string, on: LuaRuntime = runtime): readonly LuaValue[] {
  return on.call(chunkFunction(compile(source, "@user_script")));
}

/** Runs a script and returns the error that it raises. */
export function errorOf(source: string, on: LuaRuntime = runtime): LuaError {
  try {
    run(source, on);
  } catch (error) {
    if (error instanceof LuaError) return error;
    throw error;
  }
  throw new Error(`ended without an error: ${source}`);
}
