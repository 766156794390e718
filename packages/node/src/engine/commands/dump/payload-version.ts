/** Which payloads a write accepts. It follows the feature level, because older members would reject newer payloads. */
import { LEVEL_0_4 } from "../../feature-level.ts";
import { STREAM_8_6 } from "../../rdb/stream-reader.ts";
import { VALKEY_EXPIRING_HASH } from "../../rdb/value-reader.ts";
import type { WriteContext } from "../command.ts";

export function checksFooterAsRelease03({ featureLevel }: WriteContext): boolean {
  return featureLevel < LEVEL_0_4;
}

/** Whether every member at this feature level can read values of this RDB type. */
export function isReadableAt(featureLevel: number, type: number): boolean {
  return featureLevel >= LEVEL_0_4 || (type < STREAM_8_6 && type !== VALKEY_EXPIRING_HASH);
}
