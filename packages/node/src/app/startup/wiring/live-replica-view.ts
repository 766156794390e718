/** The `ReplicaView` through which the servers and commands read the running replica. */
import type { NodeId } from "@ferrite/raft";
import type { Genesis, Member } from "../../../engine/membership/member.ts";
import { standbyMembers, type Location } from "../../../engine/membership/regions.ts";
import { CommitHistory, type CommitSample } from "../../../cluster/standby/standby-lag.ts";
import type { DamageFacts } from "../../../cluster/disk-repair/group-disk.ts";
import type { Backups } from "../../../cluster/replica/snapshots/backups.ts";
import { GOSSIP_OFF, type GossipView } from "../../../cluster/replica/members/gossip-view.ts";
import { LIVENESS_OFF, type LivenessView } from "../../../cluster/replica/members/liveness-view.ts";
import type { MemberView, ReplicaView } from "../../../cluster/replica/replica-view.ts";
import { TIERING_OFF } from "../../../cluster/replica/tiering/tiering-facts.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import { ReplicaSource, type ReplicaSourcePorts } from "../../export/replica-source.ts";
import { memoryLimit } from "../../../platform/os/memory-limit.ts";

export interface LiveReplicaViewOptions {
  readonly replica: Replica;
  readonly logger: ReplicaSourcePorts["logger"];
  readonly config: () => ReturnType<ReplicaSourcePorts["config"]> & { readonly dataDir: string };
  readonly genesis: Genesis;
  /** This node with its bound addresses. */
  readonly self: Member;
  readonly locationOf: (name: string) => Location | undefined;
  damage(): DamageFacts;
  /** Absent if the failure detector is off. */
  readonly liveness?: LivenessView;
}

export interface LiveReplicaView extends ReplicaView {
  /** Set when the node starts serving, if gossip is on. */
  gossip: GossipView;
  readonly source: ReplicaSource;
  readonly backups: Backups;
  /** Call several times a second. The interval is the resolution of a standby's lag. Returns the standby nodes if this node leads. */
  sampleStandbyLag(): readonly NodeId[];
}

export function liveReplicaView(options: LiveReplicaViewOptions): LiveReplicaView {
  const { replica, self, config, logger } = options;
  const { core, snapshots, service, copies, leaseGrants } = replica;
  const { backups, saves } = snapshots;
  const commits = new CommitHistory();
  const sample = (): CommitSample => ({ commitIndex: core.commitIndex(), atMs: performance.now() });
  const accessors: Pick<ReplicaView, "keyspace" | "scripts" | "expiresActively"> = {
    get keyspace() {
      return replica.keyspace;
    },
    get scripts() {
      return replica.machine.scripts;
    },
    get expiresActively() {
      return replica.entries.expiresActively;
    },
    set expiresActively(isOn) {
      replica.entries.expiresActively = isOn;
    },
  };
  const view: Omit<LiveReplicaView, keyof typeof accessors> = {
    nodeId: self.id,
    nodeName: self.name,
    clusterId: options.genesis.clusterId,
    gossip: GOSSIP_OFF,
    liveness: options.liveness ?? LIVENESS_OFF,
    source: new ReplicaSource({
      replica,
      config,
      backups,
      logger,
      freeMemoryBytes: () => memoryLimit().bytes - process.memoryUsage.rss(),
      temporary: config().dataDir,
      coldLocation: () => replica.tiering?.tier.store.location,
    }),
    awaitedKeyCount: () => {
      const { waiting, changes } = replica.machine;
      return new Set([...waiting.clients.keys(), ...(changes.reads?.keys() ?? [])]).size;
    },
    access: replica.access,
    anchors: replica.anchors,
    leadership: replica.leadership,
    membership: replica.members,
    settings: replica.settings,
    checks: replica.checks,
    backups,
    saves,
    keyChanges: () => replica.machine.changes.stamps.count,
    searchIndexBytes: () => replica.eviction.indexBytes(),
    role: () => core.role(),
    term: () => core.term(),
    leaderId: () => core.leader(),
    commitIndex: () => core.commitIndex(),
    appliedIndex: () => replica.appliedIndex(),
    lastIndex: () => core.lastIndex(),
    firstIndex: () => core.status().firstIndex,
    snapshotIndex: () => snapshots.latestIndex,
    logBytes: () => core.logBytes(),
    snapshotInProgress: () => snapshots.isTaking,
    logBytesRead: () => replica.stored.readBytes,
    snapshotBytesSent: () => snapshots.sentBytes,
    tiering: () => replica.tiering?.facts() ?? TIERING_OFF,
    clockOffsetMs: () => replica.logicalNowMs() - Date.now(),
    logicalNowMs: () => replica.logicalNowMs(),
    leaderSilenceMs: () => service.leaderSilenceMs(),
    aclStalenessMs: () => replica.access.stalenessMs,
    isCatchingUp: () => service.isLoading,
    writeRefusal: () => service.writeRefusal(),
    countCopies: (index) => copies.count(index),
    waitForCopies: (request, done) => copies.wait(request, done),
    waitForDisk: (request, done) => copies.waitHere(request, done),

    disk() {
      const { damages, floor } = options.damage();
      return { ...replica.diskWatch.facts, damages: damages.length, missingUpTo: floor };
    },

    leases() {
      const { slowHolders } = leaseGrants;
      const members = replica.members.all();
      return {
        holders: members.filter(({ id }) => leaseGrants.holds(id)).map(({ name }) => name),
        suspended: members.filter(({ id }) => slowHolders.isSuspended(id)).map(({ name }) => name),
        suspensionCount: slowHolders.suspensionCount,
      };
    },

    sampleStandbyLag() {
      const standbys = replica.leads() ? standbyMembers(memberViews(options)) : [];
      if (standbys.length === 0) commits.clear();
      else commits.record(sample(), Math.min(...standbys.map(({ matchIndex }) => matchIndex ?? 0)));
      return standbys.map(({ id }) => id);
    },

    members() {
      const members = memberViews(options);
      const standbys = standbyMembers(members);
      if (standbys.length === 0) return members;
      const now = sample();
      return members.map((member) => {
        if (!standbys.includes(member)) return member;
        const { matchIndex } = member;
        return {
          ...member,
          standbyLag: matchIndex === null ? null : commits.lagOf(matchIndex, now),
        };
      });
    },
  };
  // V8 stores a literal with accessors as a dictionary, which would slow down every request.
  return Object.setPrototypeOf(view, accessors);
}

function memberViews({ replica, self, locationOf }: LiveReplicaViewOptions): readonly MemberView[] {
  return replica.members.all().map((member): MemberView => {
    const isSelf = member.id === self.id;
    // The replicated record of this node's addresses may be out of date.
    const { peerAddress, clientAddress } = isSelf ? self : member;
    return {
      id: member.id,
      name: member.name,
      peerAddress,
      clientAddress,
      learner: member.role === "learner" || member.role === "joining",
      location: locationOf(member.name),
      isSelf,
      isLeader: member.isLeader,
      connected: member.isConnected,
      matchIndex: member.matchIndex,
    };
  });
}
