import { nativeFunction, type LuaCall, type NativeFunction } from "../values/function.ts";
import { LuaTable } from "../values/table.ts";
import { NULL_POINTER, type LuaValue } from "../values/value.ts";
import { JsonDecoder, encodeJson, DEFAULT_JSON_SETTINGS, type JsonSettings } from "./json.ts";

const MAX_INT = 2 ** 31 - 1;

/** `cjson`, version 2.1.0. Settings belong to one table; `cjson.new()` creates another. */
export function cjsonTable(settings: JsonSettings): LuaTable {
  const { knowsArrayMetatable } = settings;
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
    ...(knowsArrayMetatable && {
      decode_array_with_array_mt: (call: LuaCall) => {
        limitArguments(call, 1);
        settings.marksArrays = flag(call, settings.marksArrays);
        return settings.marksArrays;
      },
    }),
    encode_sparse_array: (call) => {
      limitArguments(call, 3);
      settings.convertsSparse = flag(call, settings.convertsSparse);
      settings.sparseRatio = integer(call, 2, settings.sparseRatio, 0, MAX_INT);
      settings.sparseSafe = integer(call, 3, settings.sparseSafe, 0, MAX_INT);
      return [settings.convertsSparse, settings.sparseRatio, settings.sparseSafe];
    },
    encode_max_depth: (call) => {
      limitArguments(call, 1);
      settings.encodeDepthMax = integer(call, 1, settings.encodeDepthMax, 1, MAX_INT);
      return settings.encodeDepthMax;
    },
    decode_max_depth: (call) => {
      limitArguments(call, 1);
      settings.decodeDepthMax = integer(call, 1, settings.decodeDepthMax, 1, MAX_INT);
      return settings.decodeDepthMax;
    },
    encode_number_precision: (call) => {
      limitArguments(call, 1);
      settings.numberPrecision = integer(call, 1, settings.numberPrecision, 1, 14);
      return settings.numberPrecision;
    },
    encode_keep_buffer: (call) => {
      limitArguments(call, 1);
      settings.keepsBuffer = flag(call, settings.keepsBuffer);
      return settings.keepsBuffer;
    },
    encode_invalid_numbers: (call) => {
      limitArguments(call, 1);
      const value = call.get(1);
      if (typeof value === "boolean") settings.encodeInvalidNumbers = value ? "on" : "off";
      else if (value !== undefined)
        settings.encodeInvalidNumbers = option(call, ["off", "on", "null"]);
      const { encodeInvalidNumbers } = settings;
      return encodeInvalidNumbers === "null" ? "null" : encodeInvalidNumbers === "on";
    },
    decode_invalid_numbers: (call) => {
      limitArguments(call, 1);
      settings.decodesInvalidNumbers = flag(call, settings.decodesInvalidNumbers);
      return settings.decodesInvalidNumbers;
    },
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
function integer(
  call: LuaCall,
  index: number,
  current: number,
  least: number,
  most: number,
): number {
  if (call.get(index) === undefined) return current;
  const value = call.int32(index);
  if (value < least || value > most) {
    call.failArgument(1, `expected integer between ${least} and ${most}`);
  }
  return value;
}
