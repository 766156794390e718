/** All that functions could keep from one call to the next, saved so that it can be put back: the variables around them, and tables in those. */
import { LuaFunction, type Upvalue } from "./function.ts";
import { LuaTable } from "./table.ts";
import { LuaObject, SCRIPT_IDENTITIES, type LuaValue } from "./value.ts";

/** What an object counts for beside its contents; a place has room for one value. */
const OBJECT_PLACES = 16;
const BYTES_PER_PLACE = 8;

/**
 * Returns what puts it back. Null: it takes more than `placesMax`, or has something that can not be saved, as the function that `gmatch`
 * returns.
 */
export function saveState(
  functions: readonly LuaFunction[],
  placesMax: number,
): (() => void) | null {
  const variables = new Map<Upvalue, LuaValue>();
  const tables: (() => void)[] = [];
  // Grows while it is gone through.
  const reached = new Set<LuaObject>();
  let places = 0;
  const reach = (value: LuaValue): void => {
    if (typeof value === "string") places += value.length / BYTES_PER_PLACE;
    else if (value instanceof LuaObject && !isOfRuntime(value)) reached.add(value);
  };
  for (const each of functions) reach(each);
  for (const value of reached) {
    places += placesOf(value);
    if (places > placesMax) return null;
    if (value instanceof LuaTable) tables.push(value.save(reach));
    else if (value instanceof LuaFunction && value.native === null) {
      for (const upvalue of value.upvalues) {
        variables.set(upvalue, upvalue.slots[upvalue.index]);
        reach(upvalue.slots[upvalue.index]);
      }
    } else return null;
  }
  if (places > placesMax) return null;
  return () => {
    variables.forEach((value, { slots, index }) => (slots[index] = value));
    for (const putBack of tables) putBack();
  };
}

/** Such as `redis`, and its functions: nobody can change them. */
function isOfRuntime({ identity }: LuaObject): boolean {
  return identity < SCRIPT_IDENTITIES;
}

function placesOf(value: LuaObject): number {
  if (value instanceof LuaTable) return OBJECT_PLACES + value.arraySize + 3 * value.hashSize;
  return value instanceof LuaFunction ? OBJECT_PLACES + value.upvalues.length : 0;
}
