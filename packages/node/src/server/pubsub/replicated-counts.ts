/**
 * Replicates this node's subscriber counts to the log of every shard, and commits those of other shards' nodes to this one. A leader also
 * removes the counts of nodes that are gone. A node that was removed by mistake notices that and sends them again.
 */
import type { SubscriptionKind } from "../../engine/commands/views/pubsub-view.ts";
import type { CallHandler, ShardsView } from "../../cluster/shards/shards-view.ts";
import { joinedShards } from "../../engine/shards/slot-map.ts";
import { isOfOtherShard } from "../../engine/state-machine/subscriber-table.ts";
import { CountFeed, type CountFeedPorts } from "./count-feed.ts";
import { COUNT_POLLS_MAX, POSITION_POLL_TICKS, SHARD_BATCH_TIMEOUT_MS } from "./limits.ts";
import type { NodeRequests } from "./node-requests.ts";
import type { Subscriptions } from "./subscriptions.ts";
import type { PubSubTransport } from "./transport.ts";

const CALL = "subscribers";
const POLL = "hasSubscribers";

export interface ReplicatedCountsPorts {
  readonly post: PubSubTransport;
  readonly shards: ShardsView;
  readonly requests: NodeRequests;
  readonly subscriptions: Subscriptions;
  /** The table is full, so some names are not counted. */
  overflowed(): void;
}

export class ReplicatedCounts {
  readonly #ports: ReplicatedCountsPorts;
  /** By shard ID, with null for this node's own. Empty until the feature level has the table. */
  readonly #feeds = new Map<number | null, CountFeed>();
  /** On the leader, for how many polls a node of another shard has shown no subscribers. */
  #missedPolls = new Map<string, number>();
  readonly #dropping = new Set<string>();
  #ticks = 0;

  constructor(ports: ReplicatedCountsPorts) {
    this.#ports = ports;
    ports.shards.calls.serve(CALL, (...call) => this.#commitForeign(...call));
    ports.requests.serve(POLL, () => !ports.subscriptions.isEmpty);
  }

  get isOn(): boolean {
    return this.#ports.post.subscribers() !== null;
  }

  changed(kind: SubscriptionKind, name: string): void {
    if (this.#feeds.size === 0) this.#followShards();
    for (const feed of this.#feeds.values()) feed.changed(kind, name);
  }

  /** See CountFeed.whenCurrent. */
  whenCurrent(done: () => void): void {
    let open = this.#feeds.size + 1;
    const ended = (): void => {
      if (--open === 0) done();
    };
    for (const feed of this.#feeds.values()) feed.whenCurrent(ended);
    ended();
  }

  tick(): void {
    const { post } = this.#ports;
    const table = post.subscribers();
    if (table === null) return;
    this.#followShards();
    for (const [shardId, feed] of this.#feeds) {
      feed.tick(shardId === null ? table.versionOf(post.nodeId) : null);
    }
    if (post.leads()) this.#dropAbsent(table.sources());
    else this.#missedPolls.clear();
  }

  #followShards(): void {
    if (!this.isOn) return;
    const { record } = this.#ports.shards.slots;
    const joined = record === null ? [] : joinedShards(record.map).map(({ id }) => id);
    const ids = [null, ...joined.filter((id) => id !== record!.id)];
    for (const [id, feed] of this.#feeds) {
      if (ids.includes(id)) continue;
      this.#feeds.delete(id);
      feed.stopWaiting();
    }
    for (const id of ids) {
      if (this.#feeds.has(id)) continue;
      const feed = this.#feedOf(id);
      this.#feeds.set(id, feed);
      feed.restart();
    }
  }

  #feedOf(shardId: number | null): CountFeed {
    const { post, shards, subscriptions } = this.#ports;
    const write: CountFeedPorts["write"] = (words, done) => {
      if (shardId === null) return this.#commit([post.nodeId, ...words], done);
      const call = { kind: CALL, body: words, timeoutMs: SHARD_BATCH_TIMEOUT_MS };
      return shards.calls.call(shardId, call, ({ ok }) => done(ok));
    };
    return new CountFeed({
      subscriptions,
      kinds: shardId === null ? ["channel", "pattern", "shard"] : ["channel", "pattern"],
      run: String(post.incarnation),
      soon: (run) => post.soon(run),
      write,
    });
  }

  #commit(words: readonly string[], done: (isApplied: boolean) => void): void {
    this.#ports.post.writeSubscribers(words, (result) => {
      if (typeof result === "number" && result > 0) this.#ports.overflowed();
      done(typeof result === "number");
    });
  }

  #commitForeign(...[body, reply, from]: Parameters<CallHandler>): void {
    const table = this.#ports.post.subscribers();
    const done = (isApplied: boolean): void => {
      if (isApplied) reply({ ok: true, body: null });
      else reply({ ok: false, errorText: "ERR the subscriber counts were refused", isSent: true });
    };
    if (table === null || !areByteStrings(body)) return done(false);
    const source = `${from.shardId}/${from.name}`;
    // The periodic check needs no log entry.
    const isCheck = body.length === 2 && body[0] === body[1];
    if (isCheck && body[0] === table.versionOf(source)) return done(true);
    return this.#commit([source, ...body], done);
  }

  #dropAbsent(sources: readonly string[]): void {
    if (sources.length === 0) return;
    const { post, requests } = this.#ports;
    const present = new Set([post.nodeId, ...post.peers()]);
    for (const source of sources) {
      if (!isOfOtherShard(source) && !present.has(source)) this.#drop(source);
    }
    const foreign = sources.filter(isOfOtherShard);
    if (foreign.length === 0 || this.#ticks++ % POSITION_POLL_TICKS !== 0) return;
    const before = this.#missedPolls;
    this.#missedPolls = new Map(foreign.map((source) => [source, (before.get(source) ?? 0) + 1]));
    for (const [source, polls] of this.#missedPolls)
      if (polls > COUNT_POLLS_MAX) this.#drop(source);
    requests.ask({
      name: POLL,
      body: null,
      to: requests.peers().filter(({ shardId, name }) => foreign.includes(`${shardId}/${name}`)),
      answered: ({ shardId, name }, hasSubscribers) => {
        if (hasSubscribers === true) this.#missedPolls.delete(`${shardId}/${name}`);
      },
      over: () => undefined,
    });
  }

  /** A failed write is repeated at a later tick. */
  #drop(source: string): void {
    if (this.#dropping.has(source)) return;
    this.#dropping.add(source);
    this.#missedPolls.delete(source);
    this.#commit([source, "", ""], () => this.#dropping.delete(source));
  }
}

function areByteStrings(body: unknown): body is string[] {
  const isByteString = (word: unknown): boolean =>
    typeof word === "string" && Buffer.from(word, "latin1").toString("latin1") === word;
  return Array.isArray(body) && body.every(isByteString);
}
