import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import { vadd } from "./vadd.ts";
import * as setCommands from "./set-commands.ts";
import * as elementCommands from "./element-commands.ts";
import { vlinks } from "./vlinks.ts";
import { vsim } from "./vsim.ts";

export const vectorSetCommands: readonly CommandSpec[] = [
  ...commandsIn(setCommands, elementCommands),
  vadd,
  vlinks,
  vsim,
];
