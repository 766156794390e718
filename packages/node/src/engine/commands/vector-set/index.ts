export { vadd } from "./vadd.ts";
export * from "./set-commands.ts";
export * from "./element-commands.ts";
export { vlinks } from "./vlinks.ts";
export { vsim } from "./vsim.ts";
