import type { LuaValue, Traceable } from "./value.ts";

/** Debug information about a local variable, for error messages. */
export interface LocalName {
  readonly name: string;
  readonly register: number;
  /** The range of instructions in which it is in scope. */
  readonly start: number;
  end: number;
}

/** A compiled function. `source/opcodes.ts` describes the instructions. */
export interface Prototype {
  readonly code: Int32Array;
  /** The line of each word of `code`. */
  readonly lines: Int32Array;
  readonly constants: readonly LuaValue[];
  /** The hash of each string constant; 0 for other constants. */
  readonly hashes: Int32Array;
  readonly prototypes: readonly Prototype[];
  /** The source of each upvalue: a register of the enclosing function, or `~n` for that function's upvalue n. */
  readonly captures: readonly number[];
  readonly upvalueNames: readonly string[];
  readonly locals: readonly LocalName[];
  readonly parameterCount: number;
  readonly isVararg: boolean;
  /** As in Lua 5.0, a vararg function that does not use `...` gets its arguments in the table `arg`. */
  readonly wantsArgumentTable: boolean;
  readonly registerCount: number;
  readonly chunkName: string;
}

/** The memory of the chunks that scripts have compiled, by each of their prototypes. */
export const loadedChunks: WeakMap<Prototype, Traceable> = new WeakMap();

/** Makes a chunk count as `bytes` for as long as a script holds any of its functions. */
export function trackChunk(chunk: Prototype, bytes: number): void {
  const memory: Traceable = { mark: 0, trace: (tracer) => tracer.addBytes(bytes) };
  const pending = [chunk];
  for (const prototype of pending) {
    loadedChunks.set(prototype, memory);
    for (const inner of prototype.prototypes) pending.push(inner);
  }
}

const BYTES_PER_CHARACTER = 16;
const BYTES_PER_FUNCTION = 800;

/** Estimates the memory of a source text and its compiled form, without compiling it. */
export function compiledBytes(source: string): number {
  let functions = 1;
  for (let at = source.indexOf("function"); at >= 0; at = source.indexOf("function", at + 1))
    functions++;
  return source.length * BYTES_PER_CHARACTER + functions * BYTES_PER_FUNCTION;
}
