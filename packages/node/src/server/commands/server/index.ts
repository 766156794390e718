/** The server commands. COMMAND is in introspection/. */
export { bgrewriteaof, bgsave, lastsave, save } from "./save-commands.ts";
export { config } from "./config/config.ts";
export {
  dbsize,
  flushall,
  flushdb,
  swapdb,
} from "../../../engine/commands/generic/database-commands.ts";
export { failover } from "./failover.ts";
export { info } from "./info/info.ts";
export { lolwut } from "./lolwut.ts";
export { memory } from "./memory/memory.ts";
export { monitor } from "./monitor.ts";
export { replicaof, slaveof } from "./role-commands.ts";
export { role } from "./role-commands.ts";
export { shutdown } from "./shutdown.ts";
export { time } from "./time.ts";
export { wait } from "./wait.ts";
export { waitaof } from "./waitaof.ts";
export { psync, replconf, sync } from "./sync.ts";
