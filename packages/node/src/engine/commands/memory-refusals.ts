/** When writes that need memory get none, and in which words. */
import type { KeyspaceApi } from "@ferrite/storage";
import type { EvictionPolicy } from "./agreed-settings.ts";

/** Redis' words: maxmemory is reached, and nothing can be evicted. */
export const OOM = "OOM command not allowed when used memory > 'maxmemory'.";

/** For a write that adds keys or makes values longer, when the keyspace can address no more (see KeyspaceApi.blockBytesMax). */
export const KEYSPACE_FULL = "OOM the keyspace is full: delete keys, or let some expire";
/** The rest is for what one command may add, and for writes that make little longer (EXPIRE, RENAME). */
const KEYSPACE_FILL_MAX = 15 / 16;

/** The same on all nodes at the same position of the log. */
export function isFull({
  blockBytes,
  blockBytesMax,
}: Pick<KeyspaceApi, "blockBytes" | "blockBytesMax">): boolean {
  return blockBytes > blockBytesMax * KEYSPACE_FILL_MAX;
}

/** Whether there are keys that this policy may evict. */
export function hasEvictable(
  policy: EvictionPolicy,
  { size, volatileSize }: Pick<KeyspaceApi, "size" | "volatileSize">,
): boolean {
  if (policy === "noeviction") return false;
  return isVolatileOnly(policy) ? volatileSize > 0 : size > 0;
}

export function isVolatileOnly(policy: EvictionPolicy): boolean {
  return policy.startsWith("volatile-");
}
