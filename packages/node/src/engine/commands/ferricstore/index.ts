/** The commands from FerricStore: compare-and-set, locks, rate limits and stampede protection. */
export { cas } from "./cas.ts";
export * from "./lock-commands.ts";
export * from "./fetch-or-compute.ts";
export * from "./key-info.ts";
export { ratelimitAdd } from "./ratelimit-add.ts";
