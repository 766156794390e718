import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as rangeCommands from "./range-commands.ts";
import * as counterCommands from "./counter-commands.ts";
import * as getCommands from "./get-commands.ts";
import { increx } from "./increx.ts";
import { lcs } from "./lcs.ts";
import * as setVariants from "./set-variants.ts";
import { set } from "./set.ts";
import * as digestCommands from "./digest-commands.ts";

export const stringCommands: readonly CommandSpec[] = [
  ...commandsIn(rangeCommands, counterCommands, getCommands, setVariants, digestCommands),
  increx,
  lcs,
  set,
];
