/** The hash commands. */
export * from "./field-writes.ts";
export * from "./read-commands.ts";
export { fieldExpiryCommands } from "./expiry-commands.ts";
export * from "./combined-commands.ts";
