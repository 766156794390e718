/** Lua values are JavaScript primitives where possible. Strings are byte strings. */
export type LuaValue = undefined | boolean | number | string | LuaObject;

/**
 * An empty array for values. V8 would store `[]` as doubles while it has only numbers and `undefined`. Code that sees several
 * representations is slower, and converting one is slow too.
 */
export function valueList(): LuaValue[] {
  const values = [""];
  values.pop();
  return values;
}

/** V8 makes a longer `new Array` a dictionary, but an array that grows beyond this length stays contiguous. */
const PREALLOCATED_MAX = 2 ** 25;

/** Like `valueList`, with `count` nils. They are holes, which `every`, `map` and `forEach` skip. */
export function nils(count: number): LuaValue[] {
  // oxlint-disable-next-line unicorn/no-new-array -- only with `new` does V8 remember the representation
  const values = new Array<LuaValue>(count > PREALLOCATED_MAX ? 1 : count);
  values[0] = "";
  if (count === 0) values.pop();
  else values[0] = undefined;
  while (values.length < count) values.push(undefined);
  return values;
}

export type LuaTypeName =
  | "nil"
  | "boolean"
  | "number"
  | "string"
  | "table"
  | "function"
  | "thread"
  | "userdata";

/**
 * Object identities are visible to scripts, so they must not depend on what ran earlier. Libraries get the lowest,
 * objects that the host creates between scripts start at the first constant, and a script's own at the second.
 */
export const HOST_IDENTITIES = 2 ** 19;
export const SCRIPT_IDENTITIES = 2 ** 20;

let lastIdentity = 0;

/** Resets the counter, so that a script sees the same identities on every node. */
export function countIdentitiesFrom(count: number): void {
  lastIdentity = count;
}

/** Receives the sizes and references of what a script holds. See `collection.ts`. */
export interface Tracer {
  addBytes(bytes: number): void;
  /** Counts an object of this nominal size, as `spendBytes` does. */
  addObject(bytes: number): void;
  reach(object: Traceable): void;
  /** Visits the first `end` values, and replaces the strings among them by equal ones. */
  reachValues(values: LuaValue[], end?: number): void;
}

/** Anything that occupies memory and may refer to other values. */
export interface Traceable {
  /** The number of the last collection that reached it. */
  mark: number;
  trace(tracer: Tracer): void;
}

/** A value compared by identity: a table, function, coroutine or userdata. */
export abstract class LuaObject implements Traceable {
  /** Replaces the memory address that Redis uses in `tostring` and for hashing. */
  readonly identity: number = ++lastIdentity;
  mark = 0;
  abstract get typeName(): LuaTypeName;
  abstract trace(tracer: Tracer): void;

  /** Whether this is a function written in Lua. */
  get isCompiled(): boolean {
    return false;
  }
}

/** `cjson.null`, the only userdata that scripts see. */
class NullPointer extends LuaObject {
  get typeName(): LuaTypeName {
    return "userdata";
  }

  /** It has no size and no references. */
  trace(): void {}
}
export const NULL_POINTER: LuaObject = new NullPointer();

export function typeNameOf(value: LuaValue): LuaTypeName {
  if (typeof value === "object") return value.typeName;
  return value === undefined ? "nil" : (typeof value as "boolean" | "number" | "string");
}
