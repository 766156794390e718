/**
 * Returns the newest DUMP payload version that a write accepts. It follows the feature level, because older members
 * would reject newer payloads.
 */
import { LEVEL_0_1 } from "../../feature-level.ts";
import { REDIS_7_4, REDIS_8_6 } from "../../rdb/payload.ts";
import type { WriteContext } from "../command.ts";

export function payloadVersionMax({ featureLevel }: WriteContext): number {
  return featureLevel >= LEVEL_0_1 ? REDIS_8_6 : REDIS_7_4;
}
