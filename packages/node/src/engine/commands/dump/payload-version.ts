/**
 * Up to which version payloads of DUMP are read in a write: older members of the cluster would refuse newer ones, and all have to do the
 * same.
 */
import { VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import { REDIS_7_4, REDIS_8_6 } from "../../rdb/payload.ts";
import type { WriteContext } from "../command.ts";

export function payloadVersionMax({ featureLevel }: WriteContext): number {
  return featureLevel >= VECTOR_SETS_LEVEL ? REDIS_8_6 : REDIS_7_4;
}
