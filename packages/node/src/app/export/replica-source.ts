/** Serves SYNC and PSYNC: an RDB file, and then the replication stream. engine/state-machine/feed/DESIGN.md has the design. */
import { randomBytes } from "node:crypto";
import { InternalClient } from "../../cluster/replica/context/internal-client.ts";
import type { Replica } from "../../cluster/replica/replica.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { splitAddress } from "../../engine/commands/arguments/host-and-port.ts";
import type {
  ConnectedReplica,
  FeedFacts,
  ReplicaHandshake,
  ReplicaSourceView,
  SyncRequest,
} from "../../cluster/replica/replica-view.ts";
import { ANY_REDIS, canRead, type FormReaders } from "../../engine/rdb/file-writer.ts";
import { hasCompleteFeed } from "../../engine/replay/level-rules.ts";
import { NODE_ACTOR_ID } from "../../engine/state-machine/batch.ts";
import type { FeedListener } from "../../engine/state-machine/feed/change-feed.ts";
import {
  encodeInternalWrite,
  FEED_GETACK,
  InternalWrite,
} from "../../engine/state-machine/internal-writes.ts";
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import { OmissionCounts } from "./omissions.ts";
import {
  drained,
  IncompleteCopy,
  RdbSender,
  SyncRefused,
  targetOf,
  type RdbDownloadPorts,
} from "./rdb-download.ts";

export const BACKLOG_BLOCK_BYTES = 256 * 1024;

/** The most recent bytes of the replication stream, which all replicas of this node share. */
export class FeedBacklog {
  /** Null while it is empty. */
  id: string | null = null;
  /** It holds the stream's bytes `[start, end)`. */
  start = 0;
  end = 0;
  /** All but the last are full. Bytes never change once they are written, so views of them can be sent. */
  #blocks: Buffer[] = [];

  /** `offset` is the end of the previous call's bytes, unless `clear` was called since. */
  append(id: string, offset: number, bytes: Buffer): void {
    if (this.id === null) [this.id, this.start, this.end] = [id, offset, offset];
    for (let at = 0; at < bytes.length;) {
      const used = (this.end - this.start) % BACKLOG_BLOCK_BYTES;
      if (used === 0) this.#blocks.push(Buffer.allocUnsafeSlow(BACKLOG_BLOCK_BYTES));
      const copied = bytes.copy(this.#blocks.at(-1)!, used, at);
      at += copied;
      this.end += copied;
    }
  }

  has(id: string, offset: number): boolean {
    return id === this.id && offset >= this.start && offset <= this.end;
  }

  /** Returns some of the bytes from `offset`, which is below `end`. */
  read(offset: number): Buffer {
    const at = (offset - this.start) % BACKLOG_BLOCK_BYTES;
    const block = this.#blocks[Math.floor((offset - this.start) / BACKLOG_BLOCK_BYTES)];
    return block.subarray(at, at + this.end - offset);
  }

  /** Frees the blocks that end before `offset`. */
  trim(offset: number): void {
    for (; this.start + BACKLOG_BLOCK_BYTES <= offset; this.start += BACKLOG_BLOCK_BYTES)
      this.#blocks.shift();
  }

  clear(): void {
    this.id = null;
    this.start = this.end = 0;
    this.#blocks = [];
  }
}

const TICK_MS = 1000;
/** Redis gives up on a source that is silent for 60 seconds (`repl-timeout`). */
const TICKS_PER_PING = 10;
const ID_BYTES = 20;
const LINE_FEED = Buffer.from("\n");
const LOG_INTERVAL_MS = 10_000;
const NO_OFFSETS =
  "this node cannot ask Redis replicas for their offsets, so WAIT counts them only after a retry";
/** A refused replica retries every second, and each check of its copy would take a snapshot. */
const REFUSAL_KEPT_MS = 30_000;
const NOT_UPGRADED = "this cluster can send every type only when all its members run release 0.5.0";
const STREAM_ENDED = "the replication stream was interrupted, so the replica needs a new copy";

export interface ReplicaSourcePorts extends RdbDownloadPorts {
  readonly replica: Pick<Replica, "machine" | "resubmit">;
  readonly config: () => Pick<NodeConfig, "replBacklogBytes" | "otherOutputBufferLimits">;
}

interface Link {
  readonly request: SyncRequest;
  state: ConnectedReplica["state"];
  /** The offset from which the stream must be kept for this client, or Infinity. */
  next: number;
  acknowledged: number;
  heardAtMs: number;
  /** Why the link must end, or null. */
  failure: Error | null;
}

export class ReplicaSource implements ReplicaSourceView, FeedListener {
  readonly #ports: ReplicaSourcePorts;
  readonly #files: RdbSender;
  readonly #backlog = new FeedBacklog();
  readonly #links = new Map<SyncRequest["client"], Link>();
  /** The kinds of skipped writes that were logged since the last replica came. */
  readonly #logged = new Set<string>();
  /** For each kind of write that not every server can store, the offset after the latest one in the backlog. */
  readonly #restrictions = new Map<string, { readers: FormReaders; offset: number }>();
  /** The latest refusal of a full copy in this stream, and the kind of server that got it. */
  #refusal: { error: IncompleteCopy; server: string; untilMs: number } | null = null;
  readonly #counts = { fullSyncs: 0, partialSyncs: 0, skipped: 0 };
  /** Each of these checks whether a WAIT can end. */
  readonly #waits = new Set<() => void>();
  readonly #logLimiter = new LogLimiter(LOG_INTERVAL_MS);
  #timer: NodeJS.Timeout | undefined;
  #sleepers: (() => void)[] = [];

  constructor(ports: ReplicaSourcePorts) {
    this.#ports = ports;
    this.#files = new RdbSender(ports);
    ports.replica.machine.changes.feedListener = this;
  }

  sync(request: SyncRequest): void {
    const link: Link = {
      request,
      state: "wait_bgsave",
      next: Infinity,
      acknowledged: 0,
      heardAtMs: performance.now(),
      failure: null,
    };
    if (this.#links.size === 0) {
      let ticks = 0;
      this.#timer = setInterval(() => this.#tick(++ticks), TICK_MS).unref();
    }
    this.#links.set(request.client, link);
    void this.#serve(link)
      .catch((error: unknown) => this.#giveUp(link, error))
      .finally(() => {
        this.#links.delete(request.client);
        if (this.#links.size === 0) clearInterval(this.#timer);
      });
  }

  acknowledge(client: SyncRequest["client"], offset: number): void {
    const link = this.#links.get(client);
    if (link === undefined) return;
    link.acknowledged = offset;
    link.heardAtMs = performance.now();
    this.#wake();
    for (const check of this.#waits) check();
  }

  get replicaCount(): number {
    return this.#links.size === 0 ? 0 : this.#replicas().length;
  }

  awaitReplicas(wanted: number, timeoutMs: number, done: (count: number) => void): () => void {
    const { replica } = this.#ports;
    let goal: { readonly id: string; readonly offset: number } | null = null;
    const count = (): number => {
      if (goal === null || goal.id !== this.#backlog.id) return 0;
      const { offset } = goal;
      return this.#replicas().filter(
        (link) => link.state === "online" && link.acknowledged >= offset,
      ).length;
    };
    const cancel = (): void => {
      clearTimeout(timer);
      this.#waits.delete(check);
    };
    const end = (): void => {
      cancel();
      done(count());
    };
    // The stream grows at the end of an entry, so the offset within this write's entry covers all earlier writes, but not GETACK itself.
    const noteGoal = (): void => void (goal = replica.machine.changes.feed?.record() ?? null);
    let isAsking = false;
    const ask = (): void => {
      isAsking = true;
      void this.#renew([FEED_GETACK], noteGoal)
        .catch((error: unknown) => {
          const passed = this.#logLimiter.pass(NO_OFFSETS, performance.now());
          if (passed !== null) this.#ports.logger.warn({ ...passed, err: error }, NO_OFFSETS);
        })
        .finally(() => void (isAsking = false));
    };
    // Replicas acknowledge every second, which repeats the request after a failed write or for a new stream.
    const check = (): void => {
      if (count() >= wanted) end();
      else if (!isAsking && goal?.id !== this.#backlog.id) ask();
    };
    const timer = timeoutMs === Infinity ? undefined : setTimeout(end, timeoutMs);
    this.#waits.add(check);
    ask();
    return cancel;
  }

  facts(): FeedFacts {
    const replicas = this.#replicas().map(({ request, state, acknowledged, heardAtMs }) => ({
      host: request.handshake.host ?? splitAddress(request.client.address).host,
      port: request.handshake.port,
      state,
      offset: acknowledged,
      silentMs: performance.now() - heardAtMs,
    }));
    const stream = this.#ports.replica.machine.changes.feed;
    const backlogBytes = this.#backlog.end - this.#backlog.start;
    const backlogBytesMax = this.#ports.config().replBacklogBytes;
    return { ...this.#counts, stream, backlogBytes, backlogBytesMax, replicas };
  }

  // ---- From apply ---------------------------------------------------------------------------------------------

  appended(id: string, offset: number, bytes: Buffer): void {
    const backlog = this.#backlog;
    const { replBacklogBytes, otherOutputBufferLimits } = this.#ports.config();
    const lagBytesMax = otherOutputBufferLimits?.replica?.hardBytes || Infinity;
    backlog.append(id, offset, bytes);
    let needed = backlog.end - replBacklogBytes;
    for (const link of this.#links.values()) {
      if (backlog.end - link.next > lagBytesMax) {
        const limit = `${lagBytesMax} bytes (client-output-buffer-limit replica)`;
        this.#fail(link, `the replica is behind by more than ${limit}`);
      }
      needed = Math.min(needed, link.next);
    }
    backlog.trim(needed);
    this.#wake();
  }

  restricted(nouns: string, readers: FormReaders): void {
    if (!canRead(ANY_REDIS, readers)) this.#counts.skipped++;
    // Writes of one kind, such as libraries, may differ in their readers.
    const kind = `${nouns} ${readers.redis} ${readers.valkey}`;
    this.#restrictions.set(kind, { readers, offset: this.#backlog.end });
    for (const link of this.#links.values()) {
      const { handshake } = link.request;
      if (link.next === Infinity || canStore(handshake, readers)) continue;
      // The link has not sent this entry yet, so its replica never reaches the node's offset.
      if (!this.#allowsOmissions) this.#fail(link, new IncompleteCopy(nouns, handshake).message);
      else if (!this.#logged.has(nouns)) {
        this.#logged.add(nouns);
        this.#ports.logger.warn(
          { lacking: nouns },
          `Redis replicas do not receive the writes to ${nouns}`,
        );
      }
    }
  }

  interrupted(): void {
    this.#backlog.clear();
    this.#restrictions.clear();
    this.#refusal = null;
    for (const link of this.#links.values())
      if (link.next < Infinity) this.#fail(link, STREAM_ENDED);
    this.#wake();
  }

  // ---- One client ---------------------------------------------------------------------------------------------

  async #serve(link: Link): Promise<void> {
    const { request } = link;
    const { client, handshake, position } = request;
    const backlog = this.#backlog;
    if (handshake.isFerrite && !hasCompleteFeed(this.#ports.replica.machine.members.level))
      throw new SyncRefused(NOT_UPGRADED);
    if (handshake.wantsStream) {
      // Once this write is applied, the node has everything that the replica may have got from another node.
      await this.#renew();
      if (backlog.id === null) await this.#sleep();
      if (backlog.id === null) throw new SyncRefused(STREAM_ENDED);
      this.#logged.clear();
    }
    if (handshake.wantsStream && position !== null && this.#canResume(handshake, position)) {
      this.#counts.partialSyncs++;
      link.next = link.acknowledged = position.offset;
      request.answer(null);
      client.push(Buffer.from(`+CONTINUE ${position.id}\r\n`));
    } else await this.#copy(link);
    if (!handshake.wantsStream) return client.close(true);
    link.state = "online";
    while (this.#continues(link)) {
      if (link.next === backlog.end) {
        await this.#sleep();
        continue;
      }
      const bytes = backlog.read(link.next);
      link.next += bytes.length;
      client.push(bytes);
      await drained(client, () => this.#continues(link), this.#ports);
    }
    client.close(false);
  }

  #canResume(
    handshake: ReplicaHandshake,
    { id, offset }: NonNullable<SyncRequest["position"]>,
  ): boolean {
    if (!this.#backlog.has(id, offset)) return false;
    const missed = [...this.#restrictions.values()].filter((each) => each.offset > offset);
    return this.#allowsOmissions || missed.every(({ readers }) => canStore(handshake, readers));
  }

  get #allowsOmissions(): boolean {
    return this.#ports.replica.machine.changes.feed?.allowsOmissions === true;
  }

  async #copy(link: Link): Promise<void> {
    const { request } = link;
    const { client, handshake, position } = request;
    const refusal = handshake.wantsStream && !handshake.isFerrite ? this.#refusal : null;
    if (
      refusal?.server === JSON.stringify(targetOf(handshake)) &&
      performance.now() < refusal.untilMs
    )
      throw refusal.error;
    if (handshake.wantsStream) link.next = this.#backlog.end;
    const omissions = new OmissionCounts();
    await this.#files.send({
      client,
      handshake,
      isWanted: () => this.#continues(link),
      onOmitted: (omission) => {
        this.#counts.skipped++;
        omissions.add(omission);
      },
      onStart: (feed) => {
        if (handshake.wantsStream) {
          if (feed === undefined || !this.#backlog.has(feed.id, feed.offset))
            throw new SyncRefused(STREAM_ENDED);
          link.next = feed.offset;
        }
        link.state = "send_bulk";
        request.answer(null);
        const { id = "0".repeat(2 * ID_BYTES), offset = 0 } = feed ?? {};
        if (position !== null) client.push(Buffer.from(`+FULLRESYNC ${id} ${offset}\r\n`));
      },
    });
    this.#counts.fullSyncs++;
    const lacking = omissions.text;
    if (lacking !== "")
      this.#ports.logger.warn(
        { client: client.address, lacking },
        `a Redis replica's copy lacks ${lacking}`,
      );
    // Redis recognizes the final mark only at the end of what it has read, so the stream waits for its acknowledgement.
    const sentAtMs = performance.now();
    while (
      handshake.wantsStream &&
      handshake.readsMark &&
      link.heardAtMs < sentAtMs &&
      this.#continues(link)
    )
      await this.#sleep();
  }

  /** False once the client has left or lost its permission. @throws the failure of the link */
  #continues({ request, failure }: Link): boolean {
    if (failure !== null) throw failure;
    return request.isWanted();
  }

  #fail(link: Link, reason: string): void {
    link.failure ??= new SyncRefused(reason);
    link.next = Infinity;
  }

  #giveUp({ request, state }: Link, error: unknown): void {
    const { client, handshake } = request;
    const isNewRefusal = error instanceof IncompleteCopy && error !== this.#refusal?.error;
    if (isNewRefusal && handshake.wantsStream && state !== "online") {
      const untilMs = performance.now() + REFUSAL_KEPT_MS;
      this.#refusal = { error, server: JSON.stringify(targetOf(handshake)), untilMs };
      const fields = { client: client.address, reason: error.message };
      this.#ports.logger.warn(
        fields,
        "a Redis replica was refused, because its copy would be incomplete",
      );
    }
    if (state === "wait_bgsave" && error instanceof SyncRefused) {
      // After any other error, Redis would forget its position and need a full copy.
      const text = handshake.wantsStream ? `NOMASTERLINK ${error.message}` : error.message;
      return request.answer(text);
    }
    const message = "a replica or an RDB download was disconnected";
    this.#ports.logger.warn({ client: client.address, err: error }, message);
    client.close(false);
  }

  // ---- All clients --------------------------------------------------------------------------------------------

  #replicas(): Link[] {
    return [...this.#links.values()].filter(({ request }) => request.handshake.wantsStream);
  }

  #tick(ticks: number): void {
    for (const { state, request } of this.#links.values()) {
      if (state === "wait_bgsave") request.client.push(LINE_FEED);
    }
    this.#wake();
    if (ticks % TICKS_PER_PING !== 0 || this.#replicas().length === 0) return;
    this.#renew().catch((error: unknown) => {
      this.#ports.logger.warn({ err: error }, "this node cannot send a ping to Redis replicas");
    });
  }

  /** Starts the stream on all nodes, or adds a ping to it. `onApplied` runs within the write's entry. @throws SyncRefused */
  #renew(moreWords: readonly string[] = [], onApplied?: () => void): Promise<void> {
    const write = encodeInternalWrite(InternalWrite.RenewFeed, [
      randomBytes(ID_BYTES).toString("hex"),
      ...moreWords,
    ]);
    const { replica } = this.#ports;
    const from = { userId: NODE_ACTOR_ID, aclRevision: replica.machine.users.revision };
    return new Promise((resolve, reject) => {
      const client = new InternalClient((outcome) => {
        if (!outcome.ok) return reject(new SyncRefused(outcome.errorText));
        onApplied?.();
        return resolve();
      });
      const refusal = replica.resubmit(write, client, from);
      if (refusal !== null) reject(new SyncRefused(refusal));
    });
  }

  /** Resolves when the stream grows or ends, a replica acknowledges, or the timer ticks. */
  #sleep(): Promise<void> {
    return new Promise((resolve) => void this.#sleepers.push(resolve));
  }

  #wake(): void {
    if (this.#sleepers.length > 0) for (const resolve of this.#sleepers.splice(0)) resolve();
  }
}

function canStore(handshake: ReplicaHandshake, readers: FormReaders): boolean {
  return handshake.isFerrite || canRead(targetOf(handshake), readers);
}
