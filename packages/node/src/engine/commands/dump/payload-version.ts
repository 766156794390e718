/**
 * Returns the newest DUMP payload version that a write accepts. It follows the feature level, because older members
 * would reject newer payloads.
 */
import { LEVEL_0_4 } from "../../feature-level.ts";
import { REDIS_8_6, REDIS_8_8 } from "../../rdb/payload.ts";
import { STREAM_8_6 } from "../../rdb/stream-reader.ts";
import { VALKEY_EXPIRING_HASH } from "../../rdb/value-reader.ts";
import type { WriteContext } from "../command.ts";

export function payloadVersionMax({ featureLevel }: WriteContext): number {
  return featureLevel >= LEVEL_0_4 ? REDIS_8_8 : REDIS_8_6;
}

/** Whether every member at this feature level can read values of this RDB type. */
export function isReadableAt(featureLevel: number, type: number): boolean {
  return featureLevel >= LEVEL_0_4 || (type < STREAM_8_6 && type !== VALKEY_EXPIRING_HASH);
}
