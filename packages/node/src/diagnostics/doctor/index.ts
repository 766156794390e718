/** Looking for what is wrong with a node. Also for a program that only has the settings of one. */
export type { CheckResult, CheckState } from "../../engine/commands/views/checkup-view.ts";
export { checkNode } from "./checkup.ts";
export { error, good, sizeText, timeText, unknown, warning } from "./results.ts";
