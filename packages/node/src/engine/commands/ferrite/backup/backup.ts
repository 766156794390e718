import { BASE_LEVEL } from "../../../feature-level.ts";
import type { ContainerCommand } from "../../command.ts";
import { backupBegin } from "./backup-begin.ts";
import { backupEnd } from "./backup-end.ts";
import { backupFollow } from "./backup-follow.ts";
import { backupHelp } from "./backup-help.ts";
import { backupLog } from "./backup-log.ts";
import { backupRead } from "./backup-read.ts";
import { backupStored } from "./backup-stored.ts";

/** FERRITE.BACKUP: all data of this node at one position of the log, read in parts (`ferrite backup`). */
export const ferriteBackup: ContainerCommand = {
  kind: "container",
  name: "ferrite.backup",
  summary: "A container for backup commands",
  complexity: "Depends on the subcommand",
  since: "0.1.0",
  group: "ferrite",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [
    backupBegin,
    backupRead,
    backupStored,
    backupEnd,
    backupFollow,
    backupLog,
    backupHelp,
  ],
};
