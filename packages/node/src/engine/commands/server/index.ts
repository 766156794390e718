/** The server family, COMMAND excepted (introspection/). */
import type { CommandSpec } from "../command.ts";
import { bgrewriteaof } from "./bgrewriteaof.ts";
import { bgsave } from "./bgsave.ts";
import { config } from "./config/config.ts";
import { dbsize } from "./dbsize.ts";
import { failover } from "./failover.ts";
import { flushall } from "./flushall.ts";
import { flushdb } from "./flushdb.ts";
import { info } from "./info/info.ts";
import { lastsave } from "./lastsave.ts";
import { lolwut } from "./lolwut.ts";
import { memory } from "./memory/memory.ts";
import { monitor } from "./monitor.ts";
import { replicaof } from "./replicaof.ts";
import { role } from "./role.ts";
import { save } from "./save.ts";
import { shutdown } from "./shutdown.ts";
import { slaveof } from "./slaveof.ts";
import { swapdb } from "./swapdb.ts";
import { time } from "./time.ts";
import { wait } from "./wait.ts";
import { waitaof } from "./waitaof.ts";
import { replconf, sync } from "./sync.ts";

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
  replconf,
  swapdb,
  sync,
  time,
  wait,
  waitaof,
];
