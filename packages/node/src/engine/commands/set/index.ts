export * from "./write-commands.ts";
export * from "./read-commands.ts";
export * from "./combine-commands.ts";
export * from "./expiry-commands.ts";
