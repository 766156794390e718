/**
 * This node's clients in the replicated wait queues (engine/state-machine/waiting-service.ts). This class tracks what
 * only this node knows: whether they are still connected, and when they time out.
 * Apply "offers" an available element to a waiter. The waiter's node then writes a "claim" to confirm that the client
 * is still connected.
 *
 *   submit ─▶ in flight ──▶ queued ───offered──▶ claim in flight ─▶ served
 *                 │            └──timeout, CLIENT UNBLOCK, withdrawn, disconnect──▶ cancel in flight ─▶ ended, unless served first
 *                 └──▶ served
 */
import { type Entry, EntryKind } from "@ferrite/raft";
import {
  inDatabase,
  commandStart,
  databaseOfRecord,
  readCommandRecord,
} from "../../../engine/state-machine/command-record.ts";
import { BatchKind, BatchReader, uuidText } from "../../../engine/state-machine/batch.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import type { Waiter, WaitingQueue } from "../../../engine/state-machine/waiting-clients.ts";
import type { WaitingListener } from "../../../engine/state-machine/apply-listener.ts";
import {
  CLAIM_STANDS_MS,
  encodeCancel,
  encodeClaim,
  encodeDrop,
} from "../../../engine/state-machine/waiting-service.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import type { BlockedWriteRequest } from "../write-path.ts";
import { nameIn } from "../../../engine/commands/arguments/database.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { ElementRequeue } from "./element-requeue.ts";
import { BlockedWrite, type BlockedWriteOwner } from "./blocked-write.ts";
import { ReplicaPart } from "../context/context.ts";
import { departing } from "../../../engine/membership/member.ts";

/** The interval between scans for orphaned waiters of this node. */
const REVIEW_MS = 1000;

const ABSENCE_CHECK_MS = 50;
const STOPPING = "CLUSTERDOWN this node is stopping; the client was not served";
const MAY_BE_SERVED =
  "UNKNOWNOUTCOME this node is stopping while the client is being served; an element may have " +
  "been popped";

export class BlockedWrites extends ReplicaPart implements WaitingListener, BlockedWriteOwner {
  readonly requeue = new ElementRequeue(this.replica);
  readonly #coming: UncommittedPushes = new UncommittedPushes();
  /** The queued writes, by waiter ID. */
  readonly #inLine = new ReleasingMap<number, BlockedWrite>();
  /** Failed submissions to retry at the next tick. */
  #again: (() => void)[] = [];
  #reviewAtMs = 0;
  /** The absent nodes for which a drop is in flight. */
  readonly #droppedNodes = new Set<string>();
  #absenceCheckAtMs = 0;
  /** A lower bound of the earliest timeout. */
  dueAtMs: number = Infinity;

  /** No retries are pending, and no elements popped for disconnected clients wait to be put back. */
  get isIdle(): boolean {
    return this.#again.length === 0 && this.requeue.isIdle;
  }

  submit(
    bytes: Buffer,
    client: WriteClient,
    from: { readonly userId: number; readonly timeoutMs: number; readonly database: number },
  ): BlockedWriteRequest | string {
    const { userId, timeoutMs, database } = from;
    const deadlineMs = this.replica.monotonicMs() + timeoutMs;
    const write = new BlockedWrite(this, client, { deadlineMs, database });
    if (!this.#isDeparting()) {
      return this.replica.resubmit(inDatabase(database, bytes), write, { userId }) ?? write;
    }
    const aclRevision = this.replica.machine.users.revision;
    this.#standWhenAble(write, { request: Buffer.from(bytes), userId, aclRevision, database });
    return write;
  }

  tick(): void {
    const nowMs = this.replica.monotonicMs();
    const again = this.#again;
    this.#again = [];
    for (const run of again) run();
    this.requeue.tick();
    if (nowMs >= this.dueAtMs) this.#timeOut(nowMs);
    // Orphaned waiters can be recognized only once everything from before the restart is applied.
    if (nowMs >= this.#reviewAtMs && !this.replica.service.isLoading) this.#review(nowMs);
  }

  /**
   * Fails all queued writes. `isWriting` means that this node has writes in flight. Apply takes those as proof that the
   * node's clients are still connected, and may serve them.
   */
  stop(isWriting: boolean): void {
    const writes = [...this.#inLine];
    this.#inLine.clear();
    this.#again = [];
    const { timeMs, waiting } = this.replica.machine;
    for (const [id, write] of writes) {
      // Entries that this node has not applied yet may still count the client as present, and serve it.
      const presentAtMs = waiting.clients.get(id)?.presentAtMs ?? timeMs;
      const mayBeServed = isWriting || timeMs - presentAtMs <= CLAIM_STANDS_MS;
      write.waiterId = null;
      write.writeFailed(mayBeServed ? MAY_BE_SERVED : STOPPING);
    }
  }

  // ---- From apply ---------------------------------------------------------------------------------------------

  joined(write: BlockedWrite, waiterId: number): void {
    write.waiterId = waiterId;
    this.#inLine.set(waiterId, write);
    const waiter = this.replica.machine.waiting.clients.get(waiterId);
    write.retryAtMs = this.replica.monotonicMs() + (waiter?.place.retryAfterMs ?? Infinity);
    if (write.ending !== null) this.end(write);
    else this.dueAtMs = Math.min(this.dueAtMs, write.deadlineMs, write.retryAtMs);
  }

  beginAnswer(waiter: Waiter): Reply | null {
    const write = this.#writeOf(waiter);
    return write === undefined ? null : write.replyForWrite();
  }

  endAnswer(waiter: Waiter, index: number): void {
    const write = this.#takeOut(waiter);
    if (write === undefined) return;
    if (write.taken !== null) this.requeue.add(waiter.request, write.taken, waiter.database);
    write.writeApplied(index);
  }

  offered(waiter: Waiter, index: number): void {
    const write = this.#writeOf(waiter);
    if (write !== undefined) this.#claim(write, waiter, index);
    // The waiter belongs to this node but has no client any more.
    else if (waiter.node === this.replica.ownKey) this.#reviewAtMs = 0;
  }

  /** This node was unreachable or is departing. The client resubmits its command and joins the tail of the queue. */
  dropped(waiter: Waiter): void {
    const write = this.#takeOut(waiter);
    if (write === undefined) return;
    if (write.ending === null) this.#standWhenAble(write, waiter);
    else write.ended(this.replica.machine.appliedIndex);
  }

  /** A snapshot has replaced the state. */
  stateReplaced(): void {
    const { clients } = this.replica.machine.waiting;
    for (const [id, write] of this.#inLine) {
      const waiter = clients.get(id);
      if (waiter !== undefined) {
        this.#claim(write, waiter, 0);
        continue;
      }
      this.#inLine.delete(id);
      write.waiterId = null;
      write.writeFailed(
        "UNKNOWNOUTCOME the client may have been served, but this node caught up by a snapshot that does not hold its reply",
      );
    }
    this.#reviewAtMs = 0;
  }

  /** Undefined if the waiter belongs to another node or its client is gone. */
  #writeOf(waiter: Waiter): BlockedWrite | undefined {
    if (waiter.node === this.replica.ownKey) return this.#inLine.get(waiter.id);
    // The clients of that node are affected, so it must learn of the commit at once.
    if (this.replica.leads()) this.replica.core.pushCommit(uuidText(waiter.node));
    return undefined;
  }

  #takeOut(waiter: Waiter): BlockedWrite | undefined {
    if (waiter.node !== this.replica.ownKey) return undefined;
    const write = this.#inLine.get(waiter.id);
    this.#inLine.delete(waiter.id);
    if (write !== undefined) write.waiterId = null;
    return write;
  }

  #standWhenAble(
    write: BlockedWrite,
    asked: Pick<Waiter, "request" | "userId" | "aclRevision" | "database">,
  ): void {
    const { request, userId, aclRevision, database } = asked;
    const isTaken =
      !this.#isDeparting() &&
      this.replica.resubmit(inDatabase(database, request), write, { userId, aclRevision }) === null;
    if (isTaken) return;
    this.#again.push(() => {
      if (write.deadlineMs <= this.replica.monotonicMs()) write.end("timeout", () => undefined);
      if (write.ending === null) this.#standWhenAble(write, asked);
      else write.ended(this.replica.machine.appliedIndex);
    });
  }

  /** Called when entries reach the local log. Claims early for local clients at the head of the queues that those entries feed. */
  foresee(entries: readonly Entry[]): void {
    if (this.#inLine.size === 0) return;
    const { clients } = this.replica.machine.waiting;
    const counts = new Map<WaitingQueue, number>();
    this.#coming.visit(entries, this.replica.ownKey, (key) => {
      for (const queue of clients.queuesOf(key)?.values() ?? []) {
        counts.set(queue, (counts.get(queue) ?? 0) + 1);
      }
    });
    for (const [queue, count] of counts) this.#claimForNext(queue, count);
  }

  /** Claims for the first `count` waiters without a claim in flight, and stops at a waiter of another node. */
  #claimForNext(queue: WaitingQueue, count: number): void {
    let left = count;
    for (let place = queue.first; place !== null && left > 0; place = place.next) {
      const write = this.#inLine.get(place.waiter.id);
      if (write === undefined) return;
      if (write.isClaiming) continue;
      this.#claim(write, place.waiter, 0);
      left--;
    }
  }

  // ---- Claims and cancellations -------------------------------------------------------------------------------

  #claim(write: BlockedWrite, waiter: Waiter, index: number): void {
    if (write.ending !== null) return;
    if (write.isClaiming) {
      write.offeredIndex = index;
      return;
    }
    write.isClaiming = true;
    this.replica.propose(encodeClaim(waiter, index), (outcome) => {
      write.isClaiming = false;
      const next = outcome.ok ? write.offeredIndex : index;
      write.offeredIndex = null;
      if (next === null || write.waiterId !== waiter.id) return;
      if (outcome.ok) this.#claim(write, waiter, next);
      else this.#again.push(() => this.#claim(write, waiter, next));
    });
  }

  end(write: BlockedWrite): void {
    const id = write.waiterId;
    // The command is still in flight, and `joined` will cancel it.
    if (id === null) return;
    this.replica.propose(encodeCancel(id), (outcome) => {
      if (write.waiterId !== id) return;
      if (outcome.ok) {
        // A served write has no ID, so this cancellation, or an earlier one with an unknown outcome, has removed it.
        this.#inLine.delete(id);
        write.waiterId = null;
        write.ended(outcome.index);
        return;
      }
      if (!write.hasLeft) write.endFailed(this.#unendedText(id, outcome.errorText));
      this.#again.push(() => this.end(write));
    });
  }

  /** The error for a client that remains queued and may still be served. "Not applied" is true only if its elements are put back. */
  #unendedText(waiterId: number, errorText: string): string {
    const waiter = this.replica.machine.waiting.clients.get(waiterId);
    const goesBack = waiter !== undefined && this.requeue.undoes(waiter.request);
    const [code] = errorText.split(" ", 1);
    if (goesBack || code === "UNKNOWNOUTCOME") return errorText;
    return (
      `UNKNOWNOUTCOME the client could not be removed from the wait queue (${code}); an ` +
      "element may be popped for it"
    );
  }

  /** This node is being removed and might never learn what its clients are served, so they wait outside the queues. */
  #isDeparting(): boolean {
    return departing(this.replica.machine.members.change) === this.replica.nodeId;
  }

  #timeOut(nowMs: number): void {
    this.dueAtMs = Infinity;
    for (const write of this.#inLine.values()) {
      if (write.ending !== null) continue;
      if (write.retryAtMs <= nowMs && write.deadlineMs > nowMs) this.#retry(write);
      if (write.deadlineMs <= nowMs) write.end("timeout", () => undefined);
      else this.dueAtMs = Math.min(this.dueAtMs, write.deadlineMs, write.retryAtMs);
    }
  }

  /** Takes a client out of the queue and submits its command again, unless it is served first. */
  #retry(write: BlockedWrite): void {
    write.retryAtMs = Infinity;
    const waiter = this.replica.machine.waiting.clients.get(write.waiterId!);
    if (waiter === undefined) return;
    const cancel = (): void => {
      this.replica.propose(encodeCancel(waiter.id), ({ ok }) => {
        if (ok) this.dropped(waiter);
        else if (write.waiterId === waiter.id) this.#again.push(cancel);
      });
    };
    cancel();
  }

  /** Cancels orphaned waiters, left by an earlier process of this node or by a write with an unknown outcome. */
  #review(nowMs: number): void {
    this.#reviewAtMs = nowMs + REVIEW_MS;
    const { clients } = this.replica.machine.waiting;
    const ownKey = this.replica.ownKey;
    if (clients.countOf(ownKey) === this.#inLine.size) return;
    for (const { id, node } of clients.all()) {
      if (node === ownKey && !this.#inLine.has(id))
        this.replica.propose(encodeCancel(id), () => undefined);
    }
  }

  /**
   * Leader only, because only it knows which nodes are alive. Removes the clients of unreachable or departing nodes from the wait queues,
   * so that later clients get the available elements. A returning node queues its clients again.
   */
  dropAbsentNodes(): void {
    const { clients } = this.replica.machine.waiting;
    const nowMs = this.replica.monotonicMs();
    if (clients.count === 0 || nowMs < this.#absenceCheckAtMs) return;
    this.#absenceCheckAtMs = nowMs + ABSENCE_CHECK_MS;
    const { progress } = this.replica.core.status();
    const departingId = departing(this.replica.machine.members.change);
    for (const node of clients.nodes()) {
      const id = uuidText(node);
      const isThere = progress.get(id)?.active === true && this.replica.connected(id);
      const stays = (isThere || id === this.replica.nodeId) && id !== departingId;
      if (stays || this.#droppedNodes.has(node)) continue;
      this.#droppedNodes.add(node);
      this.replica.propose(encodeDrop(node, clients.lastId), () => this.#droppedNodes.delete(node));
    }
  }
}

/** Other writes, such as transactions, scripts and LMOVE, are noticed only when they are applied. */
const GIVING: ReadonlySet<string> = new Set(["lpush", "rpush", "zadd", "zincrby", "xadd"]);
/** Parsing a longer record costs more time than it saves. */
const RECORD_BYTES_MAX = 4096;

/**
 * Finds the keys to which uncommitted entries in the local log add elements, so that a blocked client can claim without waiting for the
 * commit. This is safe because the claim follows the entry in the log, and finds nothing if the entry is discarded.
 */
export class UncommittedPushes {
  readonly #reader: BatchReader = new BatchReader();
  readonly #argv: Argv = new Argv();

  /** Calls `found` with each key name (`nameIn`). Skips batches from `ownKey`, which serve this node's clients without a claim. */
  visit(entries: readonly Entry[], ownKey: string, found: (key: string) => void): void {
    const reader = this.#reader;
    for (const { kind, data } of entries) {
      if (kind !== EntryKind.Normal || !reader.open(data)) continue;
      if (reader.kind !== BatchKind.Commands || reader.originKey === ownKey) continue;
      while (reader.next()) this.#look(found);
    }
  }

  #look(found: (key: string) => void): void {
    const { buffer, recordStart, recordEnd } = this.#reader;
    const argv = this.#argv;
    if (recordEnd - recordStart > RECORD_BYTES_MAX) return;
    const start = commandStart(buffer, recordStart, recordEnd);
    if (!readCommandRecord(buffer, start, recordEnd, argv) || argv.count < 2) return;
    if (!GIVING.has(argv.latin1(0).toLowerCase())) return;
    found(nameIn(databaseOfRecord(buffer, recordStart, recordEnd), argv.latin1(1)));
  }
}
