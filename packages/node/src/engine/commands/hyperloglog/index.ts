/** The HyperLogLog commands. */
export * from "./commands.ts";
export * from "./debug-commands.ts";
