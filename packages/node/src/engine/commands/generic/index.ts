/** The generic commands, which work on keys of any type. */
export * from "./move-commands.ts";
export * from "./key-commands.ts";
export * from "./expiry-commands.ts";
export * from "./scan-commands.ts";
export { object } from "./object.ts";
export * from "./sort.ts";
export { bless } from "./bless.ts";
