/** JSON values and paths. A key of type `ValueType.Json` holds the text that `printJson` returns. */
export { JsonError, STEP_NS } from "./limits.ts";
export { parseJson } from "./parser.ts";
export { parsePath, type JsonPath } from "./path.ts";
export { printJson } from "./printer.ts";
export { selectValues } from "./select.ts";
export { numberOf, stringBytesOf, type JsonValue } from "./value.ts";
