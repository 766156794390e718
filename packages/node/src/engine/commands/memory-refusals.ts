/** The conditions and errors for rejecting writes that need memory. */
import type { KeyspaceApi } from "@ferrite/storage";
import type { AgreedSettings } from "./agreed-settings.ts";
import type { EvictionPolicy } from "./setting-declarations.ts";

/** The error of Redis when `maxmemory` is reached and nothing can be evicted. */
export const OOM = "OOM command not allowed when used memory > 'maxmemory'.";

/** The error for a growing write when the keyspace's address space is exhausted (see `KeyspaceApi.blockBytesMax`). */
export const KEYSPACE_FULL = "OOM the keyspace is full: delete keys, or let some expire";
/** The remainder is headroom for one command's growth, and for writes that add little, such as EXPIRE and RENAME. */
const KEYSPACE_FILL_MAX = 15 / 16;

/** The result is equal on all nodes at the same log index. */
export function isFull({
  blockBytes,
  blockBytesMax,
}: Pick<KeyspaceApi, "blockBytes" | "blockBytesMax">): boolean {
  return blockBytes > blockBytesMax * KEYSPACE_FILL_MAX;
}

/** Whether there are keys that this policy may evict. */
export function hasEvictable(
  policy: EvictionPolicy,
  { size, volatileSize, blessed }: Pick<KeyspaceApi, "size" | "volatileSize" | "blessed">,
): boolean {
  if (policy === "noeviction") return false;
  return isVolatileOnly(policy) ? blessed.leaveVolatile(volatileSize) : size > blessed.count;
}

/** Whether the leader frees memory when it runs short, so that writes wait for that instead of getting OOM. */
export function freesMemory(settings: AgreedSettings, keyspace: KeyspaceApi): boolean {
  const spills = settings.maxDiskBytes > 0 && !keyspace.cold.segments.isExhausted;
  return spills || hasEvictable(settings.maxMemoryPolicy, keyspace);
}

export function isVolatileOnly(policy: EvictionPolicy): boolean {
  return policy.startsWith("volatile-");
}
