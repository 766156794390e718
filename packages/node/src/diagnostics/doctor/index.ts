/** Entry point for the checks of `ferrite doctor`, which also work on a configuration alone. */
export type { CheckResult, CheckState } from "../../server/commands/checkup-view.ts";
export { uncoveredAddress } from "./certificate-checks.ts";
export { checkNode } from "./checkup.ts";
export { error, good, sizeText, timeText, unknown, warning } from "./results.ts";
