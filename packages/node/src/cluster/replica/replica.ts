/**
 * Drives one Raft group on one node. This class has the entry points for clients, peers and timers. components.ts builds the parts to which
 * they lead, and rounds/ carries out the core's Ready output on the disk, network and state machine.
 *
 *   clients ─▶ proposals ─▶ core ─▶ log worker ─┐
 *      ▲                     │  └─▶ peers       │ durable
 *      └────── apply ◀── committed ◀────────────┘
 *
 * Work happens in rounds. Requests, messages, disk completions and ticks are recorded as they arrive, and one round soon afterwards
 * processes them together. That yields batching, group commit and coalesced socket writes.
 */
import type { Message, NodeId, Role } from "@ferrite/raft";
import type { KeyspaceApi } from "@ferrite/storage";
import type { ReadRun } from "../../engine/commands/command.ts";
import type { Consistency } from "../../engine/commands/arguments/consistency-levels.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import type { Reply } from "../../engine/resp/reply.ts";
import { ReplicaError } from "../../engine/state-machine/errors.ts";
import { isInternalWrite } from "../../engine/state-machine/internal-writes.ts";
import { NO_CHANGE } from "../../engine/state-machine/waiting-service.ts";
import type { WriteClient } from "../../engine/state-machine/write-client.ts";
import { InternalClient } from "./context/internal-client.ts";
import { isPubSubMessage } from "./peers/pubsub-relay.ts";
import { LOADING } from "../../engine/commands/error-texts.ts";
import type { PeerPayload, TransportEvents } from "./transport.ts";
import { ANY_READER, type BlockedRequest, type Reader, type WritePath } from "./write-path.ts";
import { ReplicaComponents, type ReplicaPorts } from "./components.ts";
import { Ticks } from "./rounds/ticks.ts";
import { NODE_AUTHOR, type Author } from "./context/context.ts";
import { NO_HARD_STATE, type ReplicaOptions } from "./options.ts";
import { routeMessage } from "./peers/message-router.ts";
import { rarelyNeedsRound, Rounds } from "./rounds/rounds.ts";

const COMMAND_START = 0x2a;
const NOT_A_COMMAND = "ERR Protocol error: this is not a command";
const TIME_UNCONFIRMED =
  "CLUSTERDOWN a key of this read has just expired, and this node cannot write to the log to " +
  "confirm the expiry";

export class Replica extends ReplicaComponents implements WritePath, TransportEvents {
  readonly ticks: Ticks = new Ticks(this);
  readonly #rounds: Rounds;

  constructor(options: ReplicaOptions, ports: ReplicaPorts) {
    super(options, ports);
    this.#rounds = new Rounds(this, options.recovered.hardState ?? NO_HARD_STATE);
    if (ports.cold?.shortage) this.spaceChanged();
    this.#catchUp();
    this.plan();
  }

  protected runRound(): void {
    this.#rounds.run();
  }

  // ---- Write path -------------------------------------------------------------------------------------------

  submit(
    buffer: Buffer,
    start: number,
    end: number,
    client: WriteClient,
    userId: number,
  ): string | null {
    // A client's request must be a plain RESP array. Other first bytes denote internal writes or prefixes that only the
    // server may add.
    if (buffer[start] !== COMMAND_START) return NOT_A_COMMAND;
    return this.#submit(buffer, { start, end }, client, { userId });
  }

  submitRecord(...request: Parameters<WritePath["submitRecord"]>): string | null {
    const [buffer, start, end, client, userId] = request;
    if (isInternalWrite(buffer, start, end)) return NOT_A_COMMAND;
    return this.#submit(buffer, { start, end }, client, { userId });
  }

  resubmit(record: Buffer, client: WriteClient, from: Author): string | null {
    return this.#submit(record, { start: 0, end: record.length }, client, from);
  }

  expectLongWrite(): void {
    this.proposals.expectLongWrite();
  }

  shareBytes(): number {
    return this.proposals.shareBytes;
  }

  submitBlocking(
    ...[{ buffer, start, end }, client, from]: Parameters<WritePath["submitBlocking"]>
  ): ReturnType<WritePath["submitBlocking"]> {
    if (buffer[start] !== COMMAND_START) return NOT_A_COMMAND;
    return this.blockedWrites.submit(buffer.subarray(start, end), client, from);
  }

  #submit(
    buffer: Buffer,
    range: { readonly start: number; readonly end: number },
    client: WriteClient,
    from: Author,
  ): string | null {
    const refusal = this.service.writeRefusal();
    if (refusal !== null) return refusal;
    const error = this.proposals.submit(buffer, range.start, range.end, {
      client,
      clock: this.ports.clock,
      userId: from.userId,
      aclRevision: from.aclRevision ?? this.machine.users.revision,
    });
    if (error === null) this.plan();
    return error;
  }

  // ---- Read path --------------------------------------------------------------------------------------------

  confirmRead(done: (errorText: string | null) => void, level?: Consistency): void {
    if (this.service.isStopped) return done("CLUSTERDOWN this node is stopping");
    const index = level === "lease" ? this.leasedReadIndex() : Infinity;
    if (index === Infinity) this.reads.add(done, this.monotonicMs());
    else this.reads.addLeased(done, index, this.monotonicMs());
    this.plan();
  }

  coldReads(): ReturnType<WritePath["coldReads"]> {
    return this.tiering?.isInUse === true ? this.tiering : null;
  }

  isNewLeader(): boolean {
    return this.machine.appliedTerm < this.core.term() && this.core.role() === "leader";
  }

  agreedTimeMs(): number {
    return this.machine.timeMs;
  }

  confirmTime(done: (errorText: string | null) => void): void {
    const client = new InternalClient(({ ok }) => done(ok ? null : TIME_UNCONFIRMED));
    const range = { start: 0, end: NO_CHANGE.length };
    const refusal = this.#submit(NO_CHANGE, range, client, NODE_AUTHOR);
    // `confirmRead` defers the callback, so that it does not run inside the caller.
    if (refusal !== null) this.confirmRead(() => done(TIME_UNCONFIRMED));
  }

  mayReadNow(level: Consistency, boundMs: number): boolean {
    if (level === "lease") return this.leasedReadIndex() <= this.machine.appliedIndex;
    if (level !== "bounded" || this.isNewLeader()) return false;
    return this.leases.isWithinBound(this.reads.freshAsOfMs + boundMs);
  }

  runRead(
    command: ReadRun,
    argv: Argv,
    reply: Reply,
    reader: Reader = ANY_READER,
    atMs: number = this.clock.nowMs(),
  ): void {
    // The read was admitted earlier, and the keys have since been dropped to free memory for a received snapshot.
    if (this.service.lacksKeys) return reply.error(LOADING);
    this.busy.commandBegins();
    this.readRunner.run(command, argv, reply, reader, atMs);
  }

  runBlocking(...request: Parameters<WritePath["runBlocking"]>): BlockedRequest | null {
    this.busy.commandBegins();
    return this.blockedReads.run(...request);
  }

  readRefusal(): string | null {
    return this.service.readRefusal();
  }

  // ---- Accessors --------------------------------------------------------------------------------------------

  get keyspace(): KeyspaceApi {
    return this.machine.keyspace;
  }

  role(): Role {
    return this.core.role();
  }

  /** The node's view of the leader's clock. */
  logicalNowMs(): number {
    return this.clock.nowMs();
  }

  // ---- Ticks and lifecycle ----------------------------------------------------------------------------------

  /** Advances time by `count` ticks of `limits.tickMs`. `count` must not exceed `ticks.untilDue()`. */
  tick(count = 1): void {
    if (!this.service.isStopped) this.ticks.run(count);
  }

  /** Starts a leadership transfer if this node leads. Returns whether it started. */
  handOver(): boolean {
    const started = this.core.transferLeadership();
    this.plan();
    return started;
  }

  /** Whether elements popped for disconnected clients may still have to be put back. */
  get mayOweElements(): boolean {
    return this.blockedWrites.requeue.mayOwe;
  }

  /** Rejects new requests and completes the pending ones. The log's owner closes the log. */
  stop(): void {
    if (this.service.isStopped) return;
    try {
      // The clients of a partly applied entry get their replies only if the entry is finished.
      this.applied.endEntry();
    } catch (error) {
      return this.fail(error as Error);
    }
    this.service.isStopped = true;
    this.snapshots.cancel();
    this.tiering?.tier.files.close();
    this.blockedWrites.stop(!this.proposals.isIdle);
    this.proposals.failAll();
    this.blockedReads.stop();
    this.access.stop();
    this.members.stop();
    this.leadership.stop();
    this.reads.failAll("CLUSTERDOWN this node is stopping");
    this.ports.events.roundDone();
  }

  // ---- From the peers ---------------------------------------------------------------------------------------

  onPayload(from: NodeId, payload: PeerPayload, senderTimeMs: number): void {
    if (this.service.isStopped) return;
    this.busy.peerHeard(from);
    // Pub/Sub messages need no round.
    if (isPubSubMessage(payload)) return this.messages.receiver?.received(from, payload);
    if (payload.kind === "raft") this.#receiveMessage(from, payload.message, senderTimeMs);
    else routeMessage(this, from, payload);
    const needsRound = !rarelyNeedsRound(payload) || !this.copies.isIdle;
    if (needsRound || !this.#rounds.answer()) this.plan();
  }

  #receiveMessage(from: NodeId, message: Message, senderTimeMs: number): void {
    if (this.stepDowns.isRefused(message)) return;
    if (message.kind === "voteRequest") this.majorityClock.notify(from);
    this.core.step(message);
    if (message.kind === "appendResponse") this.leaseGrants.progressed();
    if (from !== this.core.leader() || message.term !== this.core.term()) return;
    this.clock.heard(senderTimeMs);
    this.service.leaderHeard();
  }

  onConnected(peer: NodeId): void {
    // Batches sent over the old link may be lost. Apply drops any duplicates.
    if (peer === this.core.leader()) this.proposals.sendAllAgain();
    this.plan();
  }

  onDisconnected(peer: NodeId): void {
    this.core.peerUnreachable(peer);
    this.snapshots.disconnected(peer);
    this.messages.receiver?.disconnected(peer);
    this.plan();
  }

  /**
   * The failure detector has found that no member reaches the leader. This node stops rejecting votes on the leader's behalf and campaigns.
   * Each other voter decides by its own observations, so no election results while they still hear the leader.
   */
  leaderSuspected(leader: NodeId): void {
    if (this.service.isStopped) return;
    this.core.peerUnreachable(leader);
    this.plan();
  }

  /**
   * A busy notice from the failure detector: `peer`, which is or follows `leader`, has been running commands for `busyMs`.
   * Returns whether that explains its silence.
   */
  peerBusy(peer: NodeId, leader: NodeId, busyMs: number): boolean {
    if (leader !== this.core.leader() || !this.busy.peerBusy(peer, busyMs)) return false;
    this.core.peerBusy(peer);
    if (peer === leader) this.service.leaderHeard();
    return true;
  }

  /**
   * After a restart, the node applies its log again as far as a leader reports it committed. The previous process may have applied entries
   * that are not even in the local log, so only a read index proves that this one has caught up. Until then, reads could go back in time.
   */
  #catchUp(): void {
    const done = (errorText: string | null): void => {
      if (errorText === null) this.service.isCaughtUp = true;
      else if (!this.service.isStopped) this.#catchUp();
    };
    this.reads.add(done, this.monotonicMs());
  }

  fail(cause: Error): void {
    this.stop();
    const isOwn = cause instanceof ReplicaError;
    this.ports.events.failed(isOwn ? cause : new ReplicaError("DEFECT", cause.message, { cause }));
  }
}
