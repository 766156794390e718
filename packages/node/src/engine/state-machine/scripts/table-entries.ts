import type { LuaTable, LuaValue } from "../../lua/index.ts";

/** Keys and values in the order of `pairs`. */
export function entriesOf(table: LuaTable): readonly (readonly [key: LuaValue, value: LuaValue])[] {
  const entries: [LuaValue, LuaValue][] = [];
  for (let at = table.entryFrom(0); at >= 0; at = table.entryAfter(at)) {
    entries.push([table.keyAt(at), table.valueAt(at)]);
  }
  return entries;
}
