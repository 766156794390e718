/** Renders a script's results or error as text. The renderer is written in Lua, so that redis-server can run it too. */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import {
  chunkFunction,
  compile,
  LuaError,
  LuaRuntime,
  LuaTable,
} from "../../../src/engine/lua/index.ts";

/** Takes the script as its only argument. Tables are rendered in `pairs` order. */
export const SHOWING = `
local function show(value, depth)
  local kind = type(value)
  if kind == 'number' then return string.format('%.17g', value) end
  if kind == 'string' then return string.format('%q', value) end
  if kind == 'function' or kind == 'thread' then return kind end
  if kind ~= 'table' then return tostring(value) end
  if depth > 5 then return '{...}' end
  local parts = {}
  for key, inner in next, value do
    parts[#parts + 1] = '[' .. show(key, depth + 1) .. ']=' .. show(inner, depth + 1)
  end
  return '{' .. table.concat(parts, ',') .. '}'
end
local function showAll(...)
  local parts = {}
  for index = 1, select('#', ...) do parts[index] = show((select(index, ...)), 0) end
  return table.concat(parts, ' ')
end
local script, problem = loadstring(ARGV[1], '@user_script')
if not script then return 'syntax: ' .. problem end
return showAll(pcall(script))`;

export class ShownScripts {
  readonly #runtime: LuaRuntime;
  readonly #showing = chunkFunction(compile(SHOWING, "@user_script"));

  constructor(runtime: LuaRuntime = new LuaRuntime({ stepsMax: 50_000_000 })) {
    this.#runtime = runtime;
    runtime.protect();
  }

  run(script: string): string {
    const values = new LuaTable(1);
    values.set(1, script);
    this.#runtime.globals.set("ARGV", values);
    try {
      return this.#runtime.call(this.#showing)[0] as string;
    } catch (error) {
      if (error instanceof LuaError) return `raised: ${error.message}`;
      throw error;
    }
  }
}

/** Masks memory addresses and the sign of NaN, which is meaningless. */
export function comparable(text: string): string {
  return text
    .replaceAll(/-nan\b/g, "nan")
    .replaceAll(/(table|function|thread): 0x[\da-f]+/g, "$1: 0x");
}

export interface RecordedScript {
  readonly script: string;
  /** The rendering from redis-server. */
  readonly answer: string;
}

export const RECORDING: string = fileURLToPath(new URL("recorded-scripts.txt", import.meta.url));

/** Each record has two lines: the script, and the result as a JSON string. */
export function readRecording(): readonly RecordedScript[] {
  const lines = readFileSync(RECORDING, "latin1").trimEnd().split("\n");
  return lines.flatMap((script, index) =>
    index % 2 === 0 ? [{ script, answer: JSON.parse(lines[index + 1]) as string }] : [],
  );
}
