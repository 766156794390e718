/** Ferrite's own commands. */
export { ferriteAtRest } from "./at-rest.ts";
export { ferriteAudit } from "./audit/audit.ts";
export { ferriteBackup } from "./backup.ts";
export { ferriteConsistency } from "./consistency.ts";
export { ferriteDelete } from "../../../engine/commands/generic/delete-matching.ts";
export { ferriteDoctor } from "./doctor.ts";
export { ferriteDropLost } from "../../../engine/commands/drop-lost.ts";
export { ferriteGossip } from "./gossip.ts";
export { ferriteImport } from "../../../engine/commands/import.ts";
export { ferriteLeader } from "./leader.ts";
export { ferriteMember } from "./member/member.ts";
export { ferriteShard } from "./shard.ts";
export { ferriteState } from "./state.ts";
export { ferriteStatus } from "./status.ts";
