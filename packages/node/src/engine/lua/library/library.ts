import { nativeFunction, type NativeFunction } from "../values/function.ts";
import { LuaTable } from "../values/table.ts";

/** A table of functions, with places for just so many as Lua makes: the order of `pairs` follows from it. */
export function libraryTable(functions: Readonly<Record<string, NativeFunction>>): LuaTable {
  const names = Object.keys(functions);
  const table = new LuaTable(0, names.length);
  for (const name of names) table.set(name, nativeFunction(functions[name]));
  return table;
}
