/**
 * Saves and restores the state that functions could keep between calls: their upvalues and all tables reachable from
 * them.
 */
import { LuaFunction, type Upvalue } from "./function.ts";
import { LuaTable, type SavedValues } from "./table.ts";
import { LuaObject, SCRIPT_IDENTITIES, type LuaValue } from "./value.ts";

/** The overhead of an object, in slots of one value each. */
const OBJECT_SLOTS = 16;
const BYTES_PER_SLOT = 8;

export interface SavedState extends SavedValues {
  /** False if the state contains something that cannot be saved, such as a `gmatch` iterator. It then counts as changed. */
  readonly isComplete: boolean;
}

/** Returns null if the state exceeds `placesMax` slots. */
export function saveState(functions: readonly LuaFunction[], placesMax: number): SavedState | null {
  const variables = new Map<Upvalue, LuaValue>();
  const tables: SavedValues[] = [];
  let isComplete = true;
  // A work list that grows during the iteration.
  const reached = new Set<LuaObject>();
  let places = 0;
  const reach = (value: LuaValue): void => {
    if (typeof value === "string") places += value.length / BYTES_PER_SLOT;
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
    } else isComplete = false;
  }
  if (places > placesMax) return null;
  return {
    isComplete,
    hasChanged: () => {
      for (const [{ slots, index }, value] of variables) {
        if (!Object.is(slots[index], value)) return true;
      }
      return !isComplete || tables.some((table) => table.hasChanged());
    },
    restore: () => {
      variables.forEach((value, { slots, index }) => (slots[index] = value));
      for (const table of tables) table.restore();
    },
  };
}

/** Built-in objects such as `redis` are read-only and need no saving. */
function isOfRuntime({ identity }: LuaObject): boolean {
  return identity < SCRIPT_IDENTITIES;
}

function placesOf(value: LuaObject): number {
  if (value instanceof LuaTable) return OBJECT_SLOTS + value.arraySize + 3 * value.hashSize;
  return value instanceof LuaFunction ? OBJECT_SLOTS + value.upvalues.length : 0;
}
