/** Replaces a stopped standby node's files with those of its new cluster. A crash at any step is completed by the next start. */
import { createHash } from "node:crypto";
import { NodeFileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import { shardIn, type PromotionPlan } from "../../cluster/standby/promotion-messages.ts";
import type { PromotionOrder } from "../../cluster/standby/promotion.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { Recovery } from "../backup/recover-survivor.ts";
import { loadGenesis } from "../startup/identity/genesis-file.ts";
import { storedIdentity } from "../startup/identity/identity.ts";
import { storeOrder } from "../startup/identity/promotion-files.ts";

/**
 * Does nothing if the node has left already, or must still wait for its source. Returns the names of the keys that it
 * has lost, or "". @throws like `ferrite recover`
 */
export async function leaveCluster(
  order: PromotionOrder,
  config: NodeConfig,
  logger: Logger,
): Promise<string> {
  const { plan, genesis } = order;
  const recovery = new Recovery(config, logger);
  try {
    if (recovery.isHalfDone) {
      recovery.finish();
      return "";
    }
    const fileSystem = new NodeFileSystem();
    const identity = storedIdentity(fileSystem, config.dataDir);
    const shard = shardIn(plan, config.nodeName);
    if (identity === null || shard === undefined) return "";
    if (loadGenesis(fileSystem, config.dataDir, identity)?.clusterId !== shard.clusterId) return "";
    if (shard.source !== config.nodeName) {
      if (genesis === null) return "";
      const recovered = recovery.join(genesis, identity);
      logger.warn(recovered, "this standby node joins the promoted cluster");
      return "";
    }
    const survivor = await recovery.read();
    const { shards, appliedIndex: index, timeMs } = survivor.machine;
    if (shards.record !== null) {
      const { map } = shards.record;
      shards.update({ map: { ...map, lineage: newLineage(map.lineage, plan) } });
    }
    const losses = [
      ...(survivor.omitted.length > 0 ? [`${survivor.omitted.length} commands`] : []),
      ...(survivor.salvaged.lostKeys > 0 ? [`${survivor.salvaged.lostKeys} keys`] : []),
    ];
    if (losses.length > 0)
      storeOrder(fileSystem, config.dataDir, { ...order, loss: losses.join(" and ") });
    const recovered = await recovery.run(survivor);
    logger.warn(
      { ...recovered, index, lastWrite: new Date(timeMs).toISOString(), ...survivor.salvaged },
      "this standby node has been promoted and forms a new cluster",
    );
    return survivor.lostKeyList;
  } finally {
    recovery.close();
  }
}

/** Shards accept each other only within one lineage. All shards of one promotion derive the same new one, which no other shard has. */
export function newLineage(lineage: string, { region, id }: PromotionPlan): string {
  return createHash("sha256").update(`${lineage} ${region}${id}`).digest("hex").slice(0, 32);
}
