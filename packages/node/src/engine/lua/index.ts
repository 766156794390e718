export { compile } from "./source/parser.ts";
export { LuaError, type LuaLimitName } from "./values/meter.ts";
export {
  chunkFunction,
  LuaFunction,
  nativeFunction,
  NOTHING,
  type LuaCall,
  type NativeFunction,
} from "./values/function.ts";
export type { LuaLimits } from "./values/limits.ts";
export { compiledBytes, type Prototype } from "./values/function.ts";
export { saveState, type SavedState } from "./values/saved-state.ts";
export { LuaTable } from "./values/table.ts";
export type { LuaTypeName, LuaValue } from "./values/value.ts";
export { LuaRuntime } from "./runtime.ts";
