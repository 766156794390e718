/** The connection commands. */
import type { CommandSpec } from "../../../engine/commands/command.ts";
import { auth } from "./auth.ts";
import { client } from "./client.ts";
import { echo, ping, quit, reset, select } from "./basic-commands.ts";
import { hello } from "./hello.ts";

export const connectionCommands: readonly CommandSpec[] = [
  auth,
  client,
  echo,
  hello,
  ping,
  quit,
  reset,
  select,
];
