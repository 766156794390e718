/** Ferrite's own commands. */
import type { CommandSpec } from "../../../engine/commands/command.ts";
import { ferriteAtRest } from "./at-rest.ts";
import { ferriteAudit } from "./audit/audit.ts";
import { ferriteBackup } from "./backup.ts";
import { ferriteConsistency } from "./consistency.ts";
import { ferriteDoctor } from "./doctor.ts";
import { ferriteGossip } from "./gossip.ts";
import { ferriteImport } from "../../../engine/commands/import.ts";
import { ferriteLeader } from "./leader.ts";
import { ferriteMember } from "./member/member.ts";
import { ferriteShard } from "./shard/shard.ts";
import { ferriteState } from "./state.ts";
import { ferriteStatus } from "./status.ts";

export const ferriteCommands: readonly CommandSpec[] = [
  ferriteAtRest,
  ferriteAudit,
  ferriteBackup,
  ferriteConsistency,
  ferriteDoctor,
  ferriteGossip,
  ferriteImport,
  ferriteLeader,
  ferriteMember,
  ferriteShard,
  ferriteState,
  ferriteStatus,
];
