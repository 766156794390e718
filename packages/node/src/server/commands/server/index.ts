/** The server commands. COMMAND is in introspection/. */
import type { CommandSpec } from "../../../engine/commands/command.ts";
import { bgrewriteaof, bgsave, lastsave, save } from "./save-commands.ts";
import { config } from "./config/config.ts";
import {
  dbsize,
  flushall,
  flushdb,
  swapdb,
} from "../../../engine/commands/generic/database-commands.ts";
import { failover } from "./failover.ts";
import { info } from "./info/info.ts";
import { lolwut } from "./lolwut.ts";
import { memory } from "./memory/memory.ts";
import { monitor } from "./monitor.ts";
import { replicaof, slaveof } from "./replicaof.ts";
import { role } from "./role.ts";
import { shutdown } from "./shutdown.ts";
import { time } from "./time.ts";
import { wait } from "./wait.ts";
import { waitaof } from "./waitaof.ts";
import { psync, replconf, sync } from "./sync.ts";

export const serverCommands: readonly CommandSpec[] = [
  bgrewriteaof,
  bgsave,
  config,
  dbsize,
  failover,
  flushall,
  flushdb,
  info,
  lastsave,
  lolwut,
  memory,
  monitor,
  replicaof,
  role,
  save,
  shutdown,
  slaveof,
  psync,
  replconf,
  swapdb,
  sync,
  time,
  wait,
  waitaof,
];
