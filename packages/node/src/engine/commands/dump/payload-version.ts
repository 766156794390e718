/** Which payloads a write accepts. A replayed log must reject those that its release rejected. */
import { dumpsSketches, hasRedis812, hasRedis88Payloads } from "../../replay/level-rules.ts";
import { moduleOf, SKETCH_MODULE } from "../../rdb/module-values.ts";
import { STREAM_8_6 } from "../../rdb/stream-reader.ts";
import { EXPIRING_PACKED_SET, VALKEY_EXPIRING_HASH } from "../../rdb/value-reader.ts";

/** Whether an entry at this feature level accepts the type of this value. */
export function isReadableAt(featureLevel: number, encoded: Buffer): boolean {
  if (moduleOf(encoded) === SKETCH_MODULE) return dumpsSketches(featureLevel);
  const [type] = encoded;
  if (type >= EXPIRING_PACKED_SET) return hasRedis812(featureLevel);
  return hasRedis88Payloads(featureLevel) || (type < STREAM_8_6 && type !== VALKEY_EXPIRING_HASH);
}
