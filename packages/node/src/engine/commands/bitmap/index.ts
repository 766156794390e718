/** The bitmap commands, which treat strings as arrays of bits. */
export * from "./range-commands.ts";
export * from "./bitfield.ts";
export { bitop } from "./bitop.ts";
export * from "./single-bits.ts";
