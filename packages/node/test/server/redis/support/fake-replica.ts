/**
 * A fake single-node replica. Writes wait for `commit` unless `autoCommit` is on, and then run against a real keyspace.
 * A test can set the state that it reports.
 */
import {
  LIVENESS_OFF,
  type LivenessView,
} from "../../../../src/cluster/replica/members/liveness-view.ts";
import type { NodeId, Role } from "@ferrite/raft";
import { Keyspace, type ColdValues } from "@ferrite/storage";
import { MemoryQuotas } from "../../../../src/engine/commands/memory-quotas.ts";
import { defaultAgreedSettings } from "../../../../src/engine/commands/agreed-settings.ts";
import type { ReadRun } from "../../../../src/engine/commands/command.ts";
import type { CommandTable } from "../../../../src/engine/commands/registry/table.ts";
import { COLD_UNREADABLE } from "../../../../src/engine/commands/error-texts.ts";
import { AWAITED_VALUES } from "../../../../src/engine/commands/views/cold-keys.ts";
import { isColdUnreadable } from "../../../../src/engine/state-machine/errors.ts";
import { FakeStateChecks } from "./fake-state-checks.ts";
import type { DiskFacts } from "../../../../src/cluster/replica/disk/disk-watch.ts";
import type { AccessState, AuditAnchors } from "../../../../src/security/access-state.ts";
import type { ElementSearchView } from "../../../../src/engine/commands/views/element-search-view.ts";
import {
  GOSSIP_OFF,
  type GossipView,
} from "../../../../src/cluster/replica/members/gossip-view.ts";
import type { MemberView, ReplicaView } from "../../../../src/cluster/replica/replica-view.ts";
import type { WriteClient } from "../../../../src/engine/state-machine/write-client.ts";
import {
  ANY_READER,
  type Reader,
  type WritePath,
} from "../../../../src/cluster/replica/write-path.ts";
import type { Consistency } from "../../../../src/engine/commands/arguments/consistency-levels.ts";
import type { Argv } from "../../../../src/engine/resp/argv.ts";
import type { KeyChanges } from "../../../../src/engine/state-machine/key-changes.ts";
import type { Scripts } from "../../../../src/engine/state-machine/scripts/scripts.ts";
import type { Reply } from "../../../../src/engine/resp/reply.ts";
import { FakeApply } from "./fake-apply.ts";
import { FakeLeadership } from "./fake-leadership.ts";
import { TIERING_OFF } from "../../../../src/cluster/replica/tiering/tiering-facts.ts";
import { FakeMembership } from "./fake-membership.ts";

interface PendingWrite {
  readonly bytes: Buffer;
  readonly client: WriteClient;
}

export class FakeReplica implements WritePath, ReplicaView {
  liveness: LivenessView = LIVENESS_OFF;
  readonly nodeId: NodeId = "0a1b2c3d-0000-4000-8000-00000000000a";
  readonly nodeName = "node-a";
  readonly clusterId = "ffffffff-0000-4000-8000-000000000001";
  /** A test sets this before it moves a value to disk. */
  coldValues: ColdValues | null = null;
  readonly keyspace: Keyspace = new Keyspace({
    hashSeed: 1,
    coldValues: {
      sealed: (segment, bytes) => this.coldValues!.sealed(segment, bytes),
      expect: (place) => this.coldValues!.expect!(place),
      read: (place) => this.coldValues!.read(place),
    },
  });
  /** The index that VSIM searches. */
  elements: ElementSearchView | undefined = undefined;
  readonly #apply: FakeApply;

  autoCommit = true;
  refusal: string | null = null;
  staleness: string | null = null;
  roleNow: Role = "leader";
  nowMs = 1_700_000_000_000;
  copies = 0;
  indexBytes = 0;
  index = 10;
  pending: PendingWrite[] = [];
  longWrites = 0;
  confirmations: ((errorText: string | null) => void)[] = [];
  timeConfirmations: ((errorText: string | null) => void)[] = [];
  /** The log's time, or null to use `nowMs`. */
  agreedMs: number | null = null;
  waits: { index: number; wanted: number; timeoutMs: number; done: (count: number) => void }[] = [];
  waitsGivenUp = 0;
  readonly leadership: FakeLeadership = new FakeLeadership();
  readonly membership: FakeMembership = new FakeMembership();
  gossip: GossipView = GOSSIP_OFF;
  extraMembers: MemberView[] = [];
  /** Whether a read of this level needs no confirmation. */
  readsNow: (level: Consistency, boundMs: number) => boolean = (level) => level === "session";
  lacksOwnTerm = false;
  /** Called when a write arrives. */
  onSubmit: () => void = () => undefined;
  /** Called after each apply round. */
  onRoundDone: () => void = () => undefined;

  constructor(table: CommandTable) {
    this.#apply = new FakeApply(table, this.keyspace);
  }

  submit(buffer: Buffer, start: number, end: number, client: WriteClient): string | null {
    if (this.refusal !== null) return this.refusal;
    this.pending.push({ bytes: Buffer.from(buffer.subarray(start, end)), client });
    if (this.autoCommit) setImmediate(() => this.commit());
    this.onSubmit();
    return null;
  }

  resubmit(...[record, client]: Parameters<WritePath["resubmit"]>): string | null {
    return this.submitRecord(record, 0, record.length, client);
  }

  submitRecord(buffer: Buffer, start: number, end: number, client: WriteClient): string | null {
    return this.submit(buffer, start, end, client);
  }

  shareBytes(): number {
    return Infinity;
  }

  coldReads: WritePath["coldReads"] = () => null;

  expectLongWrite(): void {
    this.longWrites++;
  }

  /** The source of the key change events that applied writes report. */
  get changes(): KeyChanges {
    return this.#apply.changes;
  }

  /** Sets the cluster's feature level, and the level at which writes are applied. */
  runAtLevel(level: number): void {
    this.membership.level = this.#apply.members.level = level;
  }

  get scripts(): Scripts {
    return this.#apply.scripts;
  }

  searchIndexBytes(): number {
    return this.indexBytes;
  }

  keyChanges(): number {
    return this.changes.stamps.count;
  }

  /** The fake never blocks a client: a blocking command that finds nothing gets its reply at once. */
  submitBlocking(
    ...[{ buffer, start, end }, client]: Parameters<WritePath["submitBlocking"]>
  ): ReturnType<WritePath["submitBlocking"]> {
    const refusal = this.submit(buffer, start, end, client);
    return (
      refusal ?? {
        leave: () => undefined,
        unblock: (_how, done) => done(false),
        withdraw: () => undefined,
      }
    );
  }

  runBlocking(...[command, argv, client]: Parameters<WritePath["runBlocking"]>): null {
    this.runRead(command, argv, client.replyForWrite());
    client.readAnswered();
    return null;
  }

  /** Applies the oldest `count` writes in one round. */
  commit(count: number = this.pending.length): void {
    for (const { bytes, client } of this.pending.splice(0, count)) {
      this.index++;
      this.#apply.run(bytes, client, this.nowMs);
      client.writeApplied(this.index);
    }
    this.onRoundDone();
  }

  /** Fails the oldest `count` writes with this error. */
  fail(errorText: string, count: number = this.pending.length): void {
    for (const write of this.pending.splice(0, count)) write.client.writeFailed(errorText);
    this.onRoundDone();
  }

  mayReadNow(level: Consistency, boundMs: number): boolean {
    return this.readsNow(level, boundMs);
  }

  isNewLeader(): boolean {
    return this.lacksOwnTerm;
  }

  leases(): ReturnType<ReplicaView["leases"]> {
    return { holders: [], suspended: [], suspensionCount: 0 };
  }

  confirmRead(done: (errorText: string | null) => void): void {
    this.confirmations.push(done);
  }

  agreedTimeMs(): number {
    return this.agreedMs ?? this.nowMs;
  }

  confirmTime(done: (errorText: string | null) => void): void {
    this.timeConfirmations.push(done);
  }

  confirm(errorText: string | null = null): void {
    for (const done of this.confirmations.splice(0)) done(errorText);
  }

  runRead(
    command: ReadRun,
    argv: Argv,
    reply: Reply,
    { database }: Reader = ANY_READER,
    nowMs: number = this.nowMs,
  ): void {
    const before = this.keyspace.database;
    this.keyspace.database = database;
    const mark = reply.mark?.() ?? 0;
    try {
      command.run({
        argv,
        reply,
        keyspace: this.keyspace,
        nowMs,
        nowMicroseconds: () => nowMs * 1000,
        random: () => 0,
        searchIndexes: this.#apply.searchIndexes,
        elements: this.elements,
      });
    } catch (error) {
      if (!isColdUnreadable(error)) throw error;
      reply.truncate?.(mark);
      if (error !== AWAITED_VALUES) reply.error(COLD_UNREADABLE);
    }
    this.keyspace.database = before;
  }

  readRefusal(): string | null {
    return this.staleness;
  }

  /** The server asks access control for the users (test-access.ts), not the replica. */
  get access(): AccessState {
    throw new Error("the users of a test are in TestAccess");
  }
  get anchors(): AuditAnchors {
    throw new Error("a test without a cluster anchors nothing");
  }
  role(): Role {
    return this.roleNow;
  }
  term(): number {
    return 3;
  }
  leaderId(): NodeId | null {
    return this.members().find((member) => member.isLeader)?.id ?? null;
  }
  commitIndex(): number {
    return this.index;
  }
  appliedIndex(): number {
    return this.index;
  }
  lastIndex(): number {
    return this.index + this.pending.length;
  }
  firstIndex(): number {
    return 5;
  }
  snapshotIndex(): number {
    return 4;
  }
  logBytes(): number {
    return 4096;
  }
  members(): readonly MemberView[] {
    const self: MemberView = {
      id: this.nodeId,
      name: this.nodeName,
      peerAddress: "127.0.0.1:16379",
      clientAddress: "127.0.0.1:6379",
      learner: false,
      isSelf: true,
      isLeader: this.roleNow === "leader",
      connected: true,
      matchIndex: this.index,
    };
    return [self, ...this.extraMembers];
  }
  expiresActively = true;
  /** Callbacks of saves that wait for `saved`. */
  saving: ((errorText: string | null) => void)[] = [];
  readonly saves: ReplicaView["saves"] = this.#newSaves();

  #newSaves(): ReplicaView["saves"] {
    const isSaving = (): boolean => this.saving.length > 0;
    return {
      get isSaving() {
        return isSaving();
      },
      save: (done) => this.saving.push(done),
      facts: () => ({
        written: 2,
        hasFailed: false,
        savedAgoMs: 5_000,
        lastTookMs: 1_500,
        takesMs: null,
      }),
    };
  }

  saved(errorText: string | null = null): void {
    for (const done of this.saving.splice(0)) done(errorText);
  }

  snapshotInProgress(): boolean {
    return false;
  }
  logBytesRead(): number {
    return 2048;
  }

  readonly tiering = (): typeof TIERING_OFF => TIERING_OFF;

  snapshotBytesSent(): number {
    return 4096;
  }
  clockOffsetMs(): number {
    return 0;
  }

  logicalNowMs(): number {
    return this.nowMs;
  }
  awaitedKeyCount(): number {
    return 0;
  }
  isCatchingUp(): boolean {
    return false;
  }
  readonly settings: ReplicaView["settings"] = {
    current: defaultAgreedSettings(),
    quotas: new MemoryQuotas(this.keyspace),
    defaultConsistency: "lease",
    propose: (_changes, _actorId, done) => done(null),
  };
  readonly checks: FakeStateChecks = new FakeStateChecks();
  readonly source: ReplicaView["source"] = {
    sync: (request) => request.answer("ERR there are no snapshots here"),
    acknowledge: () => undefined,
    replicaCount: 0,
    awaitReplicas: () => () => undefined,
    facts: () => ({
      stream: null,
      replicas: [],
      backlogBytes: 0,
      backlogBytesMax: 0,
      fullSyncs: 0,
      partialSyncs: 0,
      skipped: 0,
    }),
  };
  readonly backups: ReplicaView["backups"] = {
    markStored: () => "ERR there are no snapshots here",
    markArchived: () => "ERR there are no snapshots here",
    begin: (_name, _how, done) => done("ERR there are no snapshots here"),
    read: (_name, _range, done) => done("ERR there are no snapshots here"),
    end: () => undefined,
    follow: () => "ERR there is no log here",
    log: (_name, _after, done) => done("ERR there is no log here"),
    holdExisting: () => null,
    confirm: (done) => done(null),
  };

  disk(): DiskFacts {
    return { stalledMs: null, stalls: 0, damages: 0, missingUpTo: null };
  }

  aclStalenessMs(): number {
    return 0;
  }

  leaderSilenceMs(): number {
    return this.roleNow === "leader" ? 0 : 1500;
  }
  writeRefusal(): string | null {
    return this.refusal;
  }

  countCopies(): number {
    return this.copies;
  }

  waitForDisk(
    request: Parameters<ReplicaView["waitForDisk"]>[0],
    done: (count: number) => void,
  ): () => void {
    done(Math.min(1, request.wanted));
    return () => undefined;
  }

  waitForCopies(
    request: { readonly index: number; readonly wanted: number; readonly timeoutMs: number },
    done: (count: number) => void,
  ): () => void {
    if (request.wanted <= this.copies) {
      done(this.copies);
      return () => undefined;
    }
    const waiting = { ...request, done };
    this.waits.push(waiting);
    return () => {
      this.waitsGivenUp++;
      this.waits = this.waits.filter((one) => one !== waiting);
    };
  }
}
