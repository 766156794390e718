/**
 * Returns the newest DUMP payload version that a write accepts. It follows the feature level, because older members
 * would reject newer payloads.
 */
import { VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import { REDIS_7_4, REDIS_8_6 } from "../../rdb/payload.ts";
import type { WriteContext } from "../command.ts";

export function payloadVersionMax({ featureLevel }: WriteContext): number {
  return featureLevel >= VECTOR_SETS_LEVEL ? REDIS_8_6 : REDIS_7_4;
}
