/**
 * Clients of this node that stand in line for keys. The line itself is agreed (engine/state-machine/waiting-service.ts); here is what only this node knows:
 * whether they are still there, and when their time is up.
 *
 *   submit ─▶ on its way ─▶ in line ──offered──▶ claim on its way ─▶ served
 *                 │            └──timeout, CLIENT UNBLOCK, withdrawn, gone──▶ cancel on its way ─▶ ended, unless it was served first
 *                 └──▶ served
 */
import type { Entry } from "@ferrite/raft";
import { inDatabase } from "../../../engine/state-machine/command-record.ts";
import { NODE_ACTOR_ID } from "../../../engine/state-machine/batch.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { Waiter } from "../../../engine/state-machine/waiter.ts";
import type { WaitingListener } from "../../../engine/state-machine/waiting-listener.ts";
import { CLAIM_STANDS_MS } from "../../../engine/state-machine/waiting-service.ts";
import { encodeCancel, encodeClaim } from "../../../engine/state-machine/waiting-writes.ts";
import type { WaitingQueue } from "../../../engine/state-machine/waiting-queue.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { InternalClient, type InternalOutcome } from "../internal-client.ts";
import type { BlockedWriteRequest } from "../write-path.ts";
import { GiveBacks, type GiveBackPorts } from "./give-backs.ts";
import { ComingKeys } from "./coming-keys.ts";
import { BlockedWrite, type BlockedWriteOwner } from "./blocked-write.ts";

export interface BlockedWritesPorts extends GiveBackPorts {
  /** The node's UUID as 16 bytes, in a byte string. */
  ownKey(): string;
  machine(): StateMachine;
  /** What this node knows of its clients is all there is to know: it has applied what it had before its start. */
  isCaughtUp(): boolean;
  /** This node is being removed, and would not hear what its clients are given: they wait outside of the lines. */
  isDeparting(): boolean;
  /** Takes a write; an error text when it can not be taken. `aclRevision`: when it was checked; now when it is left out. */
  submit(bytes: Buffer, userId: number, client: WriteClient, aclRevision?: number): string | null;
  /** Something has been committed that clients of this other node wait for; it is named as by `ownKey`. */
  tellCommit(nodeKey: string): void;
}

/** How often it is looked whether the line has clients of this node that are not here. */
const REVIEW_MS = 1000;

const STOPPING = "CLUSTERDOWN this node is stopping; the client was not served";
const MAY_BE_SERVED =
  "UNKNOWNOUTCOME this node is stopping while the client is being served; an element may have " +
  "been popped";

export class BlockedWrites implements WaitingListener, BlockedWriteOwner {
  readonly giveBacks: GiveBacks;
  readonly #ports: BlockedWritesPorts;
  readonly #coming: ComingKeys = new ComingKeys();
  /** By their ids in line. */
  readonly #inLine = new ReleasingMap<number, BlockedWrite>();
  /** What could not be written, and is to be tried again. */
  #again: (() => void)[] = [];
  #reviewAtMs = 0;
  /** No client's time is up before. */
  dueAtMs: number = Infinity;

  constructor(ports: BlockedWritesPorts) {
    this.#ports = ports;
    this.giveBacks = new GiveBacks(ports, (bytes, done) => this.#write(bytes, done));
  }

  /** Nothing is left to be tried again. */
  get isIdle(): boolean {
    return this.#again.length === 0 && this.giveBacks.isIdle;
  }

  submit(
    bytes: Buffer,
    client: WriteClient,
    from: { readonly userId: number; readonly timeoutMs: number; readonly database: number },
  ): BlockedWriteRequest | string {
    const { userId, timeoutMs, database } = from;
    const deadlineMs = this.#ports.monotonicMs() + timeoutMs;
    const write = new BlockedWrite(this, client, { deadlineMs, database });
    if (!this.#ports.isDeparting()) {
      return this.#ports.submit(inDatabase(database, bytes), userId, write) ?? write;
    }
    const aclRevision = this.#ports.machine().users.revision;
    this.#standWhenAble(write, { request: Buffer.from(bytes), userId, aclRevision, database });
    return write;
  }

  tick(): void {
    const nowMs = this.#ports.monotonicMs();
    const again = this.#again;
    this.#again = [];
    for (const run of again) run();
    this.giveBacks.tick();
    if (nowMs >= this.dueAtMs) this.#timeOut(nowMs);
    if (nowMs >= this.#reviewAtMs && this.#ports.isCaughtUp()) this.#review(nowMs);
  }

  /** Nobody is served here any more. `isWriting`: writes of this node are on their way, which say that its clients are there. */
  stop(isWriting: boolean): void {
    const writes = [...this.#inLine];
    this.#inLine.clear();
    this.#again = [];
    const { timeMs, waiting } = this.#ports.machine();
    for (const [id, write] of writes) {
      // What is in the log and not applied here may still find it present.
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
    const waiter = this.#ports.machine().waiting.clients.get(waiterId);
    write.retryAtMs = this.#ports.monotonicMs() + (waiter?.place.retryAfterMs ?? Infinity);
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
    if (write.taken !== null) this.giveBacks.add(waiter.request, write.taken, waiter.database);
    write.writeApplied(index);
  }

  offered(waiter: Waiter, index: number): void {
    const write = this.#writeOf(waiter);
    if (write !== undefined) this.#claim(write, waiter, index);
    // A client of this node that is not here any more.
    else if (waiter.node === this.#ports.ownKey()) this.#reviewAtMs = 0;
  }

  /** The cluster had not heard of this node for a while, or it departs: its clients begin anew, at the end of the line. */
  dropped(waiter: Waiter): void {
    const write = this.#takeOut(waiter);
    if (write === undefined) return;
    if (write.ending === null) this.#standWhenAble(write, waiter);
    else write.ended(this.#ports.machine().appliedIndex);
  }

  /** A snapshot has taken the place of the state. */
  stateReplaced(): void {
    const { clients } = this.#ports.machine().waiting;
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

  /** Undefined: of another node, or not here any more. */
  #writeOf(waiter: Waiter): BlockedWrite | undefined {
    if (waiter.node === this.#ports.ownKey()) return this.#inLine.get(waiter.id);
    this.#ports.tellCommit(waiter.node);
    return undefined;
  }

  #takeOut(waiter: Waiter): BlockedWrite | undefined {
    if (waiter.node !== this.#ports.ownKey()) return undefined;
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
      !this.#ports.isDeparting() &&
      this.#ports.submit(inDatabase(database, request), userId, write, aclRevision) === null;
    if (isTaken) return;
    this.#again.push(() => {
      if (write.deadlineMs <= this.#ports.monotonicMs()) write.end("timeout", () => undefined);
      if (write.ending === null) this.#standWhenAble(write, asked);
      else write.ended(this.#ports.machine().appliedIndex);
    });
  }

  /** Entries have come to this node's log: whoever is first in line for what they bring is there, and says so at once. */
  foresee(entries: readonly Entry[]): void {
    if (this.#inLine.size === 0) return;
    const { clients } = this.#ports.machine().waiting;
    const counts = new Map<WaitingQueue, number>();
    this.#coming.visit(entries, this.#ports.ownKey(), (key) => {
      for (const queue of clients.queuesOf(key)?.values() ?? []) {
        counts.set(queue, (counts.get(queue) ?? 0) + 1);
      }
    });
    for (const [queue, count] of counts) this.#claimForNext(queue, count);
  }

  /** For so many of the first ones, or of those behind the ones for whom it is done already. */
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

  // ---- Claims and ends ----------------------------------------------------------------------------------------

  #claim(write: BlockedWrite, waiter: Waiter, index: number): void {
    if (write.ending !== null) return;
    if (write.isClaiming) {
      write.offeredIndex = index;
      return;
    }
    write.isClaiming = true;
    this.#write(encodeClaim(waiter, index), (outcome) => {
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
    // On its way: `joined` comes back to it.
    if (id === null) return;
    this.#write(encodeCancel(id), (outcome) => {
      if (write.waiterId !== id) return;
      if (outcome.ok) {
        // Nobody has served it, or it would have no id: this try has taken it out, or one whose outcome was not known.
        this.#inLine.delete(id);
        write.waiterId = null;
        write.ended(outcome.index);
        return;
      }
      if (!write.hasLeft) write.endFailed(this.#unendedText(id, outcome.errorText));
      this.#again.push(() => this.end(write));
    });
  }

  /** For a client that stays in line, and may be served there or have been: "not applied" is true only of what goes back. */
  #unendedText(waiterId: number, errorText: string): string {
    const waiter = this.#ports.machine().waiting.clients.get(waiterId);
    const goesBack = waiter !== undefined && this.giveBacks.undoes(waiter.request);
    const [code] = errorText.split(" ", 1);
    if (goesBack || code === "UNKNOWNOUTCOME") return errorText;
    return (
      `UNKNOWNOUTCOME the client could not be removed from the wait queue (${code}); an ` +
      "element may be popped for it"
    );
  }

  #write(bytes: Buffer, done: (outcome: InternalOutcome) => void): void {
    const errorText = this.#ports.submit(bytes, NODE_ACTOR_ID, new InternalClient(done));
    if (errorText !== null) done({ ok: false, errorText });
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
    const waiter = this.#ports.machine().waiting.clients.get(write.waiterId!);
    if (waiter === undefined) return;
    const cancel = (): void =>
      this.#write(encodeCancel(waiter.id), ({ ok }) => {
        if (ok) this.dropped(waiter);
        else if (write.waiterId === waiter.id) this.#again.push(cancel);
      });
    cancel();
  }

  /** What an earlier process of this node has left in line, or a write whose outcome was not known. */
  #review(nowMs: number): void {
    this.#reviewAtMs = nowMs + REVIEW_MS;
    const { clients } = this.#ports.machine().waiting;
    const ownKey = this.#ports.ownKey();
    if (clients.countOf(ownKey) === this.#inLine.size) return;
    for (const { id, node } of clients.all()) {
      if (node === ownKey && !this.#inLine.has(id)) this.#write(encodeCancel(id), () => undefined);
    }
  }
}
