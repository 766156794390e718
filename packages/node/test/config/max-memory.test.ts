import { expect, it } from "vitest";
import { enforcedMaxMemory } from "../../src/config/max-memory.ts";

const MIB = 1024 * 1024;
const BUFFERS = { logCacheBytesMax: 64 * MIB, proposalQueueBytesMax: 64 * MIB };

it.each([
  // The cluster's value, the configured one, the memory and the enforced limit, in MiB.
  [undefined, 100, 1024, 100],
  [50, 100, 1024, 50],
  [300, 100, 1024, 300],
  [4096, 512, 1024, 512],
  [4096, 600, 1024, 600],
  [0, 512, 1024, 512],
  [0, 0, 1024, 0],
  [20_000, 0, 10_000, 8016],
])(
  "a cluster's maxmemory of %s MiB on a node configured with %i MiB of %i MiB is enforced as %i MiB",
  (cluster, configured, memory, enforced) => {
    const started = { ...BUFFERS, maxMemoryBytes: configured * MIB };
    const clusterBytes = cluster === undefined ? undefined : cluster * MIB;
    expect(enforcedMaxMemory(clusterBytes, started, memory * MIB)).toBe(enforced * MIB);
  },
);
