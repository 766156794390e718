import type { CommandSpec } from "../command.ts";
import { arrayCommands } from "./array-commands.ts";
import { readCommands } from "./read-commands.ts";
import { scalarCommands } from "./scalar-commands.ts";
import { writeCommands } from "./write-commands.ts";

export const jsonCommands: readonly CommandSpec[] = [
  ...readCommands,
  ...writeCommands,
  ...arrayCommands,
  ...scalarCommands,
];
