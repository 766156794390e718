export * from "./pop-commands.ts";
export * from "./write-commands.ts";
export * from "./read-commands.ts";
export * from "./range/commands.ts";
export * from "./combine/commands.ts";
export * from "./move-commands.ts";
