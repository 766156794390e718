import type { CommandSpec } from "../command.ts";
import { evalCommand, evalRo, evalsha, evalshaRo, fcall, fcallRo } from "./call-commands.ts";

export const scriptingCommands: readonly CommandSpec[] = [
  evalCommand,
  evalRo,
  evalsha,
  evalshaRo,
  fcall,
  fcallRo,
];
