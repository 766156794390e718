/** The commands on t-digests, which estimate quantiles and ranks without storing the values. */
export * from "./write-commands.ts";
export * from "./read-commands.ts";
