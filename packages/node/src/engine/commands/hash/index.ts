/** The hash commands. */
export * from "./field-writes.ts";
export * from "./read-commands.ts";
export * from "./expiry-commands.ts";
