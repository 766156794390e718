/** Which payloads a write accepts. A replayed log must reject those that its release rejected. */
import { hasRedis88Payloads } from "../../replay/level-rules.ts";
import { STREAM_8_6 } from "../../rdb/stream-reader.ts";
import { VALKEY_EXPIRING_HASH } from "../../rdb/value-reader.ts";

/** Whether an entry at this feature level accepts values of this RDB type. */
export function isReadableAt(featureLevel: number, type: number): boolean {
  return hasRedis88Payloads(featureLevel) || (type < STREAM_8_6 && type !== VALKEY_EXPIRING_HASH);
}
