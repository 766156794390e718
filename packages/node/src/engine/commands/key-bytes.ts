import type { EntryRef } from "@ferrite/storage";
import { AGREED_SIZES_LEVEL, FEATURE_LEVEL_MAX } from "../feature-level.ts";
import type { KeyContext } from "./command.ts";

/** What a key takes. A script may write by it, and is told what is the same on all nodes. */
export function keyBytes(context: KeyContext, ref: EntryRef): number {
  const { keyspace, isInScript = false, featureLevel = FEATURE_LEVEL_MAX } = context;
  return keyspace.entryBytes(ref, isInScript && featureLevel >= AGREED_SIZES_LEVEL);
}
