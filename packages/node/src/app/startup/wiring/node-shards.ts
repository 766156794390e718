/** Gives the shard service the real clock, timers and links. */
import type { Logger } from "pino";
import { FirstShardFile } from "../../../cluster/discovery/first-shard-file.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import { ShardService } from "../../../cluster/shards/shard-service.ts";
import type { Promotion } from "../../../cluster/standby/promotion.ts";
import type { Settings } from "../../../config/settings.ts";
import { PEER_FRAME_OVERHEAD_BYTES } from "../../../config/table/cluster-settings.ts";
import type { ReplicaView } from "../../../cluster/replica/replica-view.ts";
import type { ClusterLinks } from "../boot/join-cluster.ts";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { membershipChanged } from "../../../security/audit/events.ts";

export interface ShardedNode {
  readonly settings: Settings;
  readonly links: ClusterLinks;
  readonly running: { readonly replica: Replica };
  readonly promotion: Promotion;
  readonly view: ReplicaView;
  readonly audit: AuditTrail;
  readonly logger: Logger;
}

export function createShards(
  { settings, links, running, promotion, view, audit, logger }: ShardedNode,
  memoryRefusal: () => string | null,
): ShardService {
  const { shardId, firstShard, firstShardFile, shards, peerFrameBytesMax, port } =
    settings.current();
  const file = firstShardFile === null ? null : new FirstShardFile(firstShardFile, logger);
  const recordBytesMax = peerFrameBytesMax - PEER_FRAME_OVERHEAD_BYTES;
  return new ShardService(
    running.replica,
    {
      clusterId: links.genesis.clusterId,
      shardId,
      get firstShard() {
        const promoted = promotion.firstShard();
        if (promoted.length > 0)
          return promoted.map(({ name, peerAddress: address }) => ({ name, address }));
        return [...firstShard, ...(file?.nodes() ?? [])];
      },
      shards,
      choosesServe: settings.current().isolatedShards === "serve",
      recordBytesMax,
    },
    {
      links: links.address === null ? null : promotion.sharedLinks(),
      logger,
      view,
      hasPlaintextPort: port !== null,
      get region() {
        return settings.current().region;
      },
      random: Math.random,
      after: (delayMs, run) => {
        const timer = setTimeout(run, delayMs).unref();
        return () => clearTimeout(timer);
      },
      defer: (run) => void setImmediate(run),
      monotonicMs: () => performance.now(),
      shardJoined: (shard, node) => {
        logger.info({ shard, node }, "a shard has joined");
        audit.record(
          membershipChanged({ action: "shard-joined", after: `shard ${shard} (${node})` }),
        );
      },
      hasSentinelPort: (id) => {
        const { sentinelPort: plain, sentinelTlsPort: tls } = settings.current();
        const ports = id === view.nodeId ? { plain, tls } : links.network.sentinelPortsOf(id);
        return ports !== undefined && (ports.plain ?? ports.tls) !== null;
      },
      joinsAnybody: () => settings.current().memberJoin === "auto",
      memoryRefusal,
    },
  );
}
