/** Scripts and functions. */
import type { CommandSpec } from "../command.ts";
import { evalRo } from "./eval-ro.ts";
import { evalCommand } from "./eval.ts";
import { evalshaRo } from "./evalsha-ro.ts";
import { evalsha } from "./evalsha.ts";
import { fcallRo } from "./fcall-ro.ts";
import { fcall } from "./fcall.ts";
import { functionCommand } from "./function.ts";
import { script } from "./script.ts";

export const scriptingCommands: readonly CommandSpec[] = [
  evalCommand,
  evalRo,
  evalsha,
  evalshaRo,
  fcall,
  fcallRo,
  functionCommand,
  script,
];
