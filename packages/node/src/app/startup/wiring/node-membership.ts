/** Runs the services that track who belongs to the cluster: the members of this shard, and the shards. */
import { membershipChanged, type MembershipAction } from "../../../security/audit/events.ts";
import { FEATURE_LEVEL_MAX } from "../../../engine/feature-level.ts";
import type { MemberChange } from "../../../engine/membership/member.ts";
import { MembershipService } from "../../../engine/membership/membership-service.ts";
import { everyInterval } from "../../../platform/os/shared-wakes.ts";
import type { Promotion } from "../../../cluster/standby/promotion.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import { StartError } from "../errors.ts";
import { tlsAddressOf } from "../boot/join-cluster.ts";
import { FirstShardFile } from "../../../cluster/discovery/first-shard-file.ts";
import { ShardService } from "../../../cluster/shards/shard-service.ts";
import { PEER_FRAME_OVERHEAD_BYTES } from "../../../config/table/cluster-settings.ts";
import type { RunningNode } from "./running-node.ts";

/** Gives the shard service the real clock, timers and links. */
export function createShards(
  { settings, links, replica, view, audit, logger }: RunningNode,
  promotion: Promotion,
  memoryRefusal: () => string | null,
): ShardService {
  const { shardId, firstShard, firstShardFile, shards, peerFrameBytesMax, port } =
    settings.current();
  const file = firstShardFile === null ? null : new FirstShardFile(firstShardFile, logger);
  const recordBytesMax = peerFrameBytesMax - PEER_FRAME_OVERHEAD_BYTES;
  return new ShardService(
    replica,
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

/** The interval for pending announcements and retries. */
const TICK_MS = 250;

const ACTIONS: Readonly<Record<MemberChange["kind"], MembershipAction>> = {
  add: "added",
  remove: "removed",
  replace: "replaced",
  promote: "promoted",
  demote: "demoted",
};

/** Updates the peer links, audits changes of the members, and stops this node once it is removed. */
export function runMembership(node: RunningNode, promotion: Promotion): void {
  const { replica, links, settings, audit, logger } = node;
  const service = new MembershipService({
    nodeId: replica.nodeId,
    members: replica.members,
    links: links.network,
    monotonicMs: () => performance.now(),
    self: () => ({
      ...links.self,
      tlsAddress: tlsAddressOf(settings.current()),
      // A drained node announces priority 0, so it leads only if no other node can.
      priority: node.draining.isDrained ? 0 : settings.current().memberPriority,
      featureLevel: FEATURE_LEVEL_MAX,
      version: FERRITE_VERSION,
    }),
    joinsAnybody: () => settings.current().memberJoin === "auto",
    hasVoterIn: (region) =>
      replica.members
        .all()
        .some(
          ({ name, role }) => role === "voter" && links.network.locationOf(name)?.region === region,
        ),
    promoted: () => promotion.invited(),
    leads: () => replica.role() === "leader",
    isCaughtUp: () => replica.service.isCaughtUp,
    changeEnded: (change) => {
      logger.info({ change }, "a membership change has finished");
      audit.record(membershipChanged(auditFacts(change)));
    },
    removed: (text) => node.ending.fail(new StartError("REMOVED", text)),
  });
  service.start();
  node.parts.add(
    "membership",
    everyInterval(TICK_MS, () => service.tick()),
  );
}

function auditFacts(change: MemberChange): Parameters<typeof membershipChanged>[0] {
  const { kind, name, target, replaces, phase, reason } = change;
  const after = target === null ? name : `${change.newcomer ?? name} (${target})`;
  return {
    action: ACTIONS[kind],
    after,
    ...(replaces === null ? {} : { before: `${name} (${replaces})` }),
    ...(phase === "done" ? {} : { refusal: `${phase}: ${reason ?? "no reason is given"}` }),
  };
}
