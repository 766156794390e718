/** The main entry point of the node package: starting a node, and its configuration. */
export type { Validated } from "./platform/files/validated.ts";
export * from "./config/index.ts";
export { createLogger, type LoggerOptions, type LogLevel } from "./platform/logging/logger.ts";
export type { NodeAddresses } from "./app/startup/serve-node.ts";
export type { NodeHandle, StartNodeOptions } from "./app/startup/start-node.ts";
export {
  ListenError,
  StartError,
  type ListenObstacle,
  type StartErrorCode,
} from "./app/startup/errors.ts";
export { checkListening } from "./app/startup/listen-check.ts";
export { recoverUser } from "./security/user-recovery/recovery-client.ts";
export { startNode } from "./app/promotion/start-node.ts";
export { LEADER_SILENCE_MS } from "./cluster/standby/promotion.ts";
export { isOrderedSource, missingVoters } from "./cluster/standby/promotion-messages.ts";
export { requestPromotion } from "./app/startup/wiring/node-standby.ts";
export type {
  NodeState,
  PlannedShard,
  PromotionPlan,
  Survey,
} from "./cluster/standby/promotion-messages.ts";
export {
  readSafeModeNotice,
  requestInSafeMode,
} from "./app/startup/safe-mode/operator-requests.ts";
export type { RepairErrorCode } from "./cluster/disk-repair/errors.ts";
export { createCommandTable } from "./server/commands/all-commands.ts";
export { commandCatalogue } from "./engine/commands/registry/catalogue.ts";
