import type { LuaValue } from "./value.ts";

/** A local variable, for those who explain errors. */
export interface LocalName {
  readonly name: string;
  readonly register: number;
  /** The instructions between which it is there. */
  readonly start: number;
  end: number;
}

/** A function as it was compiled. Instructions are drawn in `source/opcodes.ts`. */
export interface Prototype {
  readonly code: Int32Array;
  /** The line of each word of `code`. */
  readonly lines: Int32Array;
  readonly constants: readonly LuaValue[];
  /** Of constants that are strings, 0 for others. */
  readonly hashes: readonly number[];
  readonly prototypes: readonly Prototype[];
  /** Where a new closure finds its upvalues: a register of the function around it, or `~n` for that function's upvalue n. */
  readonly captures: readonly number[];
  readonly upvalueNames: readonly string[];
  readonly locals: readonly LocalName[];
  readonly parameterCount: number;
  readonly isVararg: boolean;
  /** A vararg function without `...` in it gets what came in a table, `arg`, as in Lua 5.0. */
  readonly wantsArgumentTable: boolean;
  readonly registerCount: number;
  readonly chunkName: string;
}

const BYTES_PER_CHARACTER = 16;
const BYTES_PER_FUNCTION = 800;

/** About the memory of a source text and its compiled form, without compiling it. */
export function compiledBytes(source: string): number {
  let functions = 1;
  for (let at = source.indexOf("function"); at >= 0; at = source.indexOf("function", at + 1))
    functions++;
  return source.length * BYTES_PER_CHARACTER + functions * BYTES_PER_FUNCTION;
}
