/** The `ReplicaView` through which the servers and commands read the running replica. */
import type { Index, NodeId, Role } from "@ferrite/raft";
import type { KeyspaceApi } from "@ferrite/storage";
import type { ScriptsView } from "../../../engine/commands/views/scripts-view.ts";
import type { ReplicatedSettings } from "../../../cluster/replica/metadata/replicated-settings.ts";
import type { ReplicatedMembers } from "../../../cluster/replica/members/replicated-members.ts";
import type { Genesis, Member } from "../../../engine/membership/member.ts";
import { standbyMembers, type Location } from "../../../engine/membership/regions.ts";
import { CommitHistory } from "../../../cluster/standby/standby-lag.ts";
import type { AccessState, AuditAnchors } from "../../../security/access-state.ts";
import type { DamageFacts } from "../../../cluster/disk-repair/group-disk.ts";
import type { Backups } from "../../../cluster/replica/snapshots/backups.ts";
import type { Saves } from "../../../cluster/replica/snapshots/saves.ts";
import type { StateChecks } from "../../../cluster/replica/checks/state-checks.ts";
import type { DiskFacts } from "../../../cluster/replica/disk/disk-watch.ts";
import { GOSSIP_OFF, type GossipView } from "../../../cluster/replica/members/gossip-view.ts";
import type { TransferRequests } from "../../../cluster/replica/members/transfer-requests.ts";
import { LIVENESS_OFF, type LivenessView } from "../../../cluster/replica/members/liveness-view.ts";
import type { LeaseFacts, MemberView, ReplicaView } from "../../../cluster/replica/replica-view.ts";
import type { CopiesRequest } from "../../../cluster/replica/writes/copy-counts.ts";
import { TIERING_OFF, type TieringFacts } from "../../../cluster/replica/tiering/tiering-facts.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import { ReplicaSource, type ReplicaSourcePorts } from "../../export/replica-source.ts";
import { memoryLimit } from "../../../platform/os/memory-limit.ts";

export interface LiveReplicaViewOptions {
  readonly replica: Replica;
  readonly logger: ReplicaSourcePorts["logger"];
  readonly config: ReplicaSourcePorts["config"];
  readonly genesis: Genesis;
  /** This node with its bound addresses. */
  readonly self: Member;
  readonly locationOf: (name: string) => Location | undefined;
  damage(): DamageFacts;
  /** Absent if the failure detector is off. */
  readonly liveness?: LivenessView;
}

export class LiveReplicaView implements ReplicaView {
  readonly nodeId: NodeId;
  readonly nodeName: string;
  readonly clusterId: string;
  /** Set when the node starts serving, if gossip is on. */
  gossip: GossipView = GOSSIP_OFF;
  readonly liveness: LivenessView;
  readonly source: ReplicaSource;
  readonly #replica: Replica;
  readonly #self: Member;
  readonly #locationOf: LiveReplicaViewOptions["locationOf"];
  readonly #commits = new CommitHistory();
  readonly #damage: () => DamageFacts;

  constructor(options: LiveReplicaViewOptions) {
    this.#replica = options.replica;
    this.source = new ReplicaSource({
      replica: options.replica,
      config: options.config,
      backups: this.backups,
      logger: options.logger,
      freeMemoryBytes: () => memoryLimit().bytes - process.memoryUsage.rss(),
      mayBlock: () => options.replica.busy.commandBegins(),
    });
    this.#self = options.self;
    this.#locationOf = options.locationOf;
    this.#damage = () => options.damage();
    this.liveness = options.liveness ?? LIVENESS_OFF;
    this.nodeId = options.self.id;
    this.nodeName = options.self.name;
    this.clusterId = options.genesis.clusterId;
  }

  get keyspace(): KeyspaceApi {
    return this.#replica.keyspace;
  }

  get scripts(): ScriptsView {
    return this.#replica.machine.scripts;
  }

  get access(): AccessState {
    return this.#replica.access;
  }

  get anchors(): AuditAnchors {
    return this.#replica.anchors;
  }

  get leadership(): TransferRequests {
    return this.#replica.leadership;
  }

  get membership(): ReplicatedMembers {
    return this.#replica.members;
  }

  get settings(): ReplicatedSettings {
    return this.#replica.settings;
  }

  get checks(): StateChecks {
    return this.#replica.checks;
  }

  get backups(): Backups {
    return this.#replica.snapshots.backups;
  }

  get saves(): Saves {
    return this.#replica.snapshots.saves;
  }

  get expiresActively(): boolean {
    return this.#replica.expiresActively;
  }

  set expiresActively(isActive: boolean) {
    this.#replica.expiresActively = isActive;
  }

  keyChanges(): number {
    return this.#replica.machine.changes.stamps.count;
  }

  searchIndexBytes(): number {
    return this.#replica.eviction.indexBytes();
  }

  role(): Role {
    return this.#replica.role();
  }

  term(): number {
    return this.#replica.core.term();
  }

  leaderId(): NodeId | null {
    return this.#replica.core.leader();
  }

  commitIndex(): number {
    return this.#replica.core.commitIndex();
  }

  appliedIndex(): number {
    return this.#replica.machine.appliedIndex;
  }

  lastIndex(): number {
    return this.#replica.core.lastIndex();
  }

  firstIndex(): number {
    return this.#replica.core.status().firstIndex;
  }

  snapshotIndex(): number {
    return this.#replica.snapshots.latestIndex;
  }

  logBytes(): number {
    return this.#replica.core.logBytes();
  }

  snapshotInProgress(): boolean {
    return this.#replica.snapshots.isTaking;
  }

  logBytesRead(): number {
    return this.#replica.logBytesRead;
  }

  snapshotBytesSent(): number {
    return this.#replica.snapshots.sentBytes;
  }

  tiering(): TieringFacts {
    return this.#replica.tiering?.facts() ?? TIERING_OFF;
  }

  leases(): LeaseFacts {
    const { leaseGrants, slowHolders } = this.#replica;
    const members = this.members();
    return {
      holders: members.filter(({ id }) => leaseGrants.holds(id)).map(({ name }) => name),
      suspended: members.filter(({ id }) => slowHolders.isSuspended(id)).map(({ name }) => name),
      suspensionCount: slowHolders.suspensionCount,
    };
  }

  clockOffsetMs(): number {
    return this.logicalNowMs() - Date.now();
  }

  logicalNowMs(): number {
    return this.#replica.logicalNowMs();
  }

  leaderSilenceMs(): number {
    return this.#replica.service.leaderSilenceMs();
  }

  aclStalenessMs(): number {
    return this.#replica.access.stalenessMs;
  }

  isCatchingUp(): boolean {
    return this.#replica.service.isLoading;
  }

  disk(): DiskFacts {
    const { damages, floor } = this.#damage();
    return { ...this.#replica.disk, damages: damages.length, missingUpTo: floor };
  }

  writeRefusal(): string | null {
    return this.#replica.service.writeRefusal();
  }

  countCopies(index: Index): number {
    return this.#replica.copies.count(index);
  }

  waitForCopies(request: CopiesRequest, done: (count: number) => void): () => void {
    return this.#replica.copies.wait(request, done);
  }

  waitForDisk(
    request: { readonly index: number; readonly wanted: number; readonly timeoutMs: number },
    done: (count: number) => void,
  ): () => void {
    return this.#replica.copies.waitHere(request, done);
  }

  /** Call several times a second. The interval is the resolution of a standby's lag. Returns the standby nodes if this node leads. */
  sampleStandbyLag(): readonly NodeId[] {
    const standbys = this.role() === "leader" ? standbyMembers(this.#members()) : [];
    if (standbys.length === 0) {
      this.#commits.clear();
      return [];
    }
    const slowestIndex = Math.min(...standbys.map(({ matchIndex }) => matchIndex ?? 0));
    this.#commits.record(
      { commitIndex: this.commitIndex(), atMs: performance.now() },
      slowestIndex,
    );
    return standbys.map(({ id }) => id);
  }

  members(): readonly MemberView[] {
    const members = this.#members();
    const standbys = standbyMembers(members);
    if (standbys.length === 0) return members;
    const now = { commitIndex: this.commitIndex(), atMs: performance.now() };
    return members.map((member) => {
      if (!standbys.includes(member)) return member;
      const { matchIndex } = member;
      return {
        ...member,
        standbyLag: matchIndex === null ? null : this.#commits.lagOf(matchIndex, now),
      };
    });
  }

  #members(): readonly MemberView[] {
    return this.#replica.members.all().map((member): MemberView => {
      const isSelf = member.id === this.nodeId;
      // The replicated record of this node's addresses may be out of date.
      const { peerAddress, clientAddress } = isSelf ? this.#self : member;
      return {
        id: member.id,
        name: member.name,
        peerAddress,
        clientAddress,
        learner: member.role === "learner" || member.role === "joining",
        location: this.#locationOf(member.name),
        isSelf,
        isLeader: member.isLeader,
        connected: member.isConnected,
        matchIndex: member.matchIndex,
      };
    });
  }
}
