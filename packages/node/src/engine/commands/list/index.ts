/** The list commands. */
export * from "./move-commands.ts";
export * from "./pop-commands.ts";
export * from "./read-commands.ts";
export * from "./edit-commands.ts";
export * from "./push-commands.ts";
export * from "./move-many-commands.ts";
