import { nativeFunction, type LuaCall, type NativeFunction } from "../values/function.ts";
import { LuaTable } from "../values/table.ts";
import { NULL_POINTER, type LuaValue } from "../values/value.ts";
import { JsonDecoder, encodeJson, DEFAULT_JSON_SETTINGS, type JsonSettings } from "./json.ts";

const MAX_INT = 2 ** 31 - 1;

/** Returns the new value of a setting, or the current one if the argument is nil. */
type Read<Value> = (call: LuaCall, current: Value) => Value;

/** `cjson`, version 2.1.0. Settings belong to one table; `cjson.new()` creates another. */
export function cjsonTable(settings: JsonSettings): LuaTable {
  const { knowsArrayMetatable } = settings;
  /** A function that returns one setting, after changing it if it gets an argument. */
  const setting =
    <Name extends keyof JsonSettings>(name: Name, read: Read<JsonSettings[Name]>) =>
    (call: LuaCall) => {
      limitArguments(call, 1);
      return (settings[name] = read(call, settings[name]));
    };
  const functions: Readonly<Record<string, NativeFunction>> = {
    encode: (call) => {
      expectOne(call);
      return encodeJson(call, settings, call.get(1));
    },
    decode: (call) => {
      expectOne(call);
      const text = call.string(1);
      if (text.length >= 2 && (text.startsWith("\0") || text[1] === "\0")) {
        call.fail("JSON parser does not support UTF-16 or UTF-32");
      }
      return new JsonDecoder(call, settings, text).decode();
    },
    ...(knowsArrayMetatable && { decode_array_with_array_mt: setting("marksArrays", flag) }),
    encode_sparse_array: (call) => {
      limitArguments(call, 3);
      settings.convertsSparse = flag(call, settings.convertsSparse);
      settings.sparseRatio = integer(0, MAX_INT, 2)(call, settings.sparseRatio);
      settings.sparseSafe = integer(0, MAX_INT, 3)(call, settings.sparseSafe);
      return [settings.convertsSparse, settings.sparseRatio, settings.sparseSafe];
    },
    encode_max_depth: setting("encodeDepthMax", integer(1, MAX_INT)),
    decode_max_depth: setting("decodeDepthMax", integer(1, MAX_INT)),
    encode_number_precision: setting("numberPrecision", integer(1, 14)),
    encode_keep_buffer: setting("keepsBuffer", flag),
    encode_invalid_numbers: (call) => {
      limitArguments(call, 1);
      const value = call.get(1);
      if (typeof value === "boolean") settings.encodeInvalidNumbers = value ? "on" : "off";
      else if (value !== undefined)
        settings.encodeInvalidNumbers = option(call, ["off", "on", "null"]);
      const { encodeInvalidNumbers } = settings;
      return encodeInvalidNumbers === "null" ? "null" : encodeInvalidNumbers === "on";
    },
    decode_invalid_numbers: setting("decodesInvalidNumbers", flag),
    new: () => cjsonTable({ ...DEFAULT_JSON_SETTINGS, knowsArrayMetatable }),
  };
  const table = new LuaTable();
  for (const [name, native] of Object.entries(functions)) table.set(name, nativeFunction(native));
  table.set("null", NULL_POINTER);
  table.set("_NAME", "cjson");
  table.set("_VERSION", "2.1.0");
  return table;
}

function expectOne(call: LuaCall): void {
  if (call.count !== 1) call.failArgument(1, "expected 1 argument");
}

function limitArguments(call: LuaCall, count: number): void {
  if (call.count > count) call.failArgument(count + 1, "found too many arguments");
}

function flag(call: LuaCall, current: boolean): boolean {
  const value: LuaValue = call.get(1);
  if (value === undefined) return current;
  return typeof value === "boolean" ? value : option(call, ["off", "on"]) === "on";
}

function option<Name extends string>(call: LuaCall, names: readonly Name[]): Name {
  const given = call.string(1);
  return names.find((name) => name === given) ?? call.failArgument(1, `invalid option '${given}'`);
}
function integer(least: number, most: number, index = 1): Read<number> {
  return (call, current) => {
    const value = call.optionalInt32(index, current);
    if (value >= least && value <= most) return value;
    return call.failArgument(1, `expected integer between ${least} and ${most}`);
  };
}
