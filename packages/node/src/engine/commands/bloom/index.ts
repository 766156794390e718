/** The Bloom filter commands. */
export * from "./item-commands.ts";
export * from "./filter-commands.ts";
export * from "./chunk-commands.ts";
