export { compile } from "./source/parser.ts";
export { LuaError, type LuaLimitName } from "./values/meter.ts";
export {
  chunkFunction,
  LuaFunction,
  nativeFunction,
  NOTHING,
  compiledBytes,
  type LuaCall,
  type NativeFunction,
  type Prototype,
} from "./values/function.ts";
export type { LuaLimits } from "./values/limits.ts";
export { saveState, type SavedState } from "./values/saved-state.ts";
export { LuaTable } from "./values/table.ts";
export type { LuaTypeName, LuaValue } from "./values/value.ts";
export { LuaRuntime } from "./runtime.ts";
