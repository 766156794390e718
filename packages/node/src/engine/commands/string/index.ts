export * from "./range-commands.ts";
export * from "./counter-commands.ts";
export * from "./get-commands.ts";
export { increx } from "./increx.ts";
export { lcs } from "./lcs.ts";
export * from "./set-variants.ts";
export { set } from "./set.ts";
export * from "./digest-commands.ts";
