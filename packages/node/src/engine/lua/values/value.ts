/** Values of Lua are JavaScript's own where there are any. A string has one character a byte. */
export type LuaValue = undefined | boolean | number | string | LuaObject;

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
 * Where the numbers of new objects begin, which scripts can see: for what the host makes between scripts, such as KEYS, and for what
 * a script makes. Libraries have the first ones. So none follows from what has run on a node before.
 */
export const HOST_IDENTITIES: number = 2 ** 19;
export const SCRIPT_IDENTITIES: number = 2 ** 20;

let lastIdentity = 0;

/** A script has to meet the same identities on every node, whatever has run there before it. */
export function countIdentitiesFrom(count: number): void {
  lastIdentity = count;
}

/** What is the same only as itself: tables, functions, coroutines, userdata. */
export abstract class LuaObject {
  /** Stands for the address that Redis has: in `tostring`, and in the order of a table with such keys. */
  readonly identity: number = ++lastIdentity;
  abstract get typeName(): LuaTypeName;
}

/** The one userdata that scripts see: what `null` in JSON becomes, `cjson.null`. */
class NullPointer extends LuaObject {
  get typeName(): LuaTypeName {
    return "userdata";
  }
}
export const NULL_POINTER: LuaObject = new NullPointer();

export function typeNameOf(value: LuaValue): LuaTypeName {
  switch (typeof value) {
    case "undefined":
      return "nil";
    case "boolean":
      return "boolean";
    case "number":
      return "number";
    case "string":
      return "string";
    default:
      return value.typeName;
  }
}
