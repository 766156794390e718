/** The bitmap commands, which treat strings as arrays of bits. */
import { commandsIn } from "../builders.ts";
import type { CommandSpec } from "../command.ts";
import * as rangeCommands from "./range-commands.ts";
import * as bitfieldCommands from "./bitfield.ts";
import { bitop } from "./bitop.ts";
import * as singleBits from "./single-bits.ts";

export const bitmapCommands: readonly CommandSpec[] = [
  ...commandsIn(rangeCommands, bitfieldCommands, singleBits),
  bitop,
];
