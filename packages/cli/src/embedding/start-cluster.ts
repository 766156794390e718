/** Starts a whole cluster inside another program, for tests and tools. */
import { join } from "node:path";
import type { Logger } from "pino";
import { LOCAL_NODES_MAX, NODE_COUNTS } from "../dev/plan.ts";
import { checkCall, EmbeddingError } from "./errors.ts";
import { checkClusterSettings, planCluster, releasePorts, reservePorts } from "./cluster-plan.ts";
import { openDataDirectory, type EmbeddedSettings } from "./embedded-settings.ts";
import { EmbeddedCluster, type Cluster } from "./embedded-cluster.ts";

export interface ClusterOptions {
  /** In each shard: one, three or five; default three. */
  readonly nodes?: number;
  /** Default 1, which is an unsharded cluster. With more, clients need cluster mode. All shards together have at most 15 nodes. */
  readonly shards?: number;
  /**
   * Settings of every node, by their names in a configuration file. Without `dir`, data is kept in a temporary folder
   * that `stop` removes.
   */
  readonly settings?: EmbeddedSettings;
  /** By default, nothing is logged. */
  readonly logger?: Logger;
}

/** Another program may take a port after it was found to be free. */
const ATTEMPTS_MAX = 5;

/**
 * Starts nodes that form a cluster over mutual TLS, on free ports of 127.0.0.1. Resolves when each node accepts reads
 * and writes and knows how the slots are divided. A failed start leaves nothing behind.
 * @throws EmbeddingError, ConfigError, or a node's startup error
 */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  checkCall(options, ["nodes", "shards", "settings", "logger"]);
  const { nodes: count = 3, shards = 1, settings = {} } = options;
  if (!NODE_COUNTS.includes(count)) {
    const counts = NODE_COUNTS.join(", ");
    throw new EmbeddingError("badArgument", `nodes must be one of ${counts}; it is ${count}`);
  }
  const shardsMax = LOCAL_NODES_MAX / count;
  if (!Number.isInteger(shards) || shards < 1 || shards > shardsMax) {
    const text = `shards must be from 1 to ${shardsMax} with ${count} nodes in each; it is ${shards}`;
    throw new EmbeddingError("badArgument", text);
  }
  checkClusterSettings(settings);
  const data = await openDataDirectory(settings);
  try {
    const nodeNames = Array.from({ length: count * shards }, (_, at) => `node${at + 1}`);
    // The certificate library is slow to load, and a program that embeds one node does not need it.
    const { ensureDevelopmentCertificates } = await import("../certs/index.ts");
    const directory = join(data.path, "certs");
    const certificates = await ensureDevelopmentCertificates({ directory, nodeNames });
    for (let attempt = 1; ; attempt += 1) {
      const ports = await reservePorts(2 * certificates.size);
      try {
        const cluster = {
          settings: { ...data.settings, ...settings },
          shards,
          certificates,
          ports,
        };
        const plan = planCluster({ ...cluster, directory: data.path });
        const started = new EmbeddedCluster(plan, options.logger, async () => {
          releasePorts(ports);
          await data.discard();
        });
        await started.start();
        return started;
      } catch (error) {
        releasePorts(ports);
        const isTaken = (error as NodeJS.ErrnoException).code === "EADDRINUSE";
        if (!isTaken || attempt === ATTEMPTS_MAX) throw error;
      }
    }
  } catch (error) {
    await data.discard();
    throw error;
  }
}
