/** The geo commands, which store positions in sorted sets. */
export * from "./member-commands.ts";
export * from "./search-commands.ts";
