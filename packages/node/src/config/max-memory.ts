/** How much data fits into a node's memory. */
import type { EvictionPolicy } from "../engine/commands/setting-declarations.ts";
import type { NodeConfig } from "./node-config.ts";

/** The overhead of a busy node: code, tables, connections and heap slack. */
const PROCESS_BYTES = 256 * 1024 * 1024;
/** Keeps the process below 90% of the memory, even with the keyspace's maximum fragmentation of a sixteenth. */
const ADVISED_SHARE = 0.84;

type Buffers = Pick<NodeConfig, "logCacheBytesMax" | "proposalQueueBytesMax">;

/** The memory that a node needs in addition to its keys and values. */
export function overheadBytes({ logCacheBytesMax, proposalQueueBytesMax }: Buffers): number {
  return PROCESS_BYTES + logCacheBytesMax + proposalQueueBytesMax;
}

/** The `maxmemory` for a machine or container with `memoryBytes`. */
export function advisedMaxMemory(config: Buffers, memoryBytes: number): number {
  return Math.max(memoryBytes * ADVISED_SHARE - overheadBytes(config), memoryBytes / 4);
}

/**
 * The limit that a node enforces when the cluster's `maxmemory` is `clusterBytes`. It never exceeds what fits into the node's memory,
 * unless the configuration that the node started with allows more. 0 means no limit.
 */
export function enforcedMaxMemory(
  clusterBytes: number | undefined,
  started: Buffers & Pick<NodeConfig, "maxMemoryBytes">,
  memoryBytes: number,
): number {
  const { maxMemoryBytes } = started;
  if (clusterBytes === undefined || clusterBytes === maxMemoryBytes) return maxMemoryBytes;
  // Half is the default in a container.
  const fittingBytes = Math.max(advisedMaxMemory(started, memoryBytes), memoryBytes / 2);
  return Math.min(clusterBytes || Infinity, Math.max(Math.floor(fittingBytes), maxMemoryBytes));
}

type MaxMemory = Pick<NodeConfig, "maxMemoryBytes" | "fallbackMaxMemoryBytes">;

/** The limit for the data of a running node. 0 means no limit. */
export function dataLimitOf({ maxMemoryBytes, fallbackMaxMemoryBytes = 0 }: MaxMemory): number {
  return maxMemoryBytes === 0 ? fallbackMaxMemoryBytes : maxMemoryBytes;
}

/**
 * Whether the leader may move values and evict keys to stay within this node's limit. No operator has chosen the fallback limit, and
 * an upgrade, a restore or a small new member may bring it below the data. It must therefore not meet a policy that evicts.
 */
export function mayFreeMemory({ maxMemoryBytes }: MaxMemory, policy: EvictionPolicy): boolean {
  return maxMemoryBytes !== 0 || policy === "noeviction";
}
