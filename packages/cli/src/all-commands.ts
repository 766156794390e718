/** The subcommands of `ferrite`, in the order of its help. */
import type { Command } from "commander";
import { auditCommand } from "./audit/audit-command.ts";
import { backupCommand } from "./backup/backup-command.ts";
import { recoverCommand } from "./backup/recover-command.ts";
import { restoreCommand } from "./backup/restore-command.ts";
import { completionCommand } from "./completion/completion-command.ts";
import { devCommand } from "./dev/dev-command.ts";
import { doctorCommand } from "./doctor/doctor-command.ts";
import { drillCommand } from "./drill/drill-command.ts";
import { exportCommand } from "./export/export-command.ts";
import { historyCommand, showCommand, undoCommand } from "./history/history-command.ts";
import { importCommand } from "./import/import-command.ts";
import { initCommand } from "./init/init-command.ts";
import { memberCommand } from "./member/member-command.ts";
import { safeModeCommand } from "./safe-mode/safe-mode-command.ts";
import { shardCommand } from "./shard/shard-command.ts";
import { standbyCommand } from "./standby/standby-command.ts";
import { startCommand } from "./start/start-command.ts";
import { statusCommand } from "./status/status-command.ts";
import { userCommand } from "./user/user-command.ts";
import type { World, Finish } from "./world.ts";

export async function allCommands(
  program: Command,
  args: readonly string[],
  world: World,
  finish: Finish,
): Promise<Command[]> {
  const commands = [
    devCommand(world, finish),
    initCommand(world),
    startCommand(world, finish),
    statusCommand(world, finish),
    doctorCommand(world, finish),
    drillCommand(world, finish),
    memberCommand(world),
    shardCommand(world),
    standbyCommand(world),
    userCommand(world, finish),
    auditCommand(world, finish),
    importCommand(world, finish),
    exportCommand(world, finish),
    backupCommand(world, finish),
    restoreCommand(world, finish),
    historyCommand(world, finish),
    showCommand(world, finish),
    undoCommand(world, finish),
    recoverCommand(world),
    safeModeCommand(world),
  ];
  if (!commands.some((command) => command.name() === args[0])) {
    // The certificate library is slow to load, so other commands skip it.
    const { certsCommand } = await import("./certs/index.ts");
    commands.push(certsCommand(world, finish));
  }
  // Added last, because it completes the other commands.
  commands.push(completionCommand(world, program));
  return commands;
}
