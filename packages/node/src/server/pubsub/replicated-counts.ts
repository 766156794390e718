/**
 * Replicates this node's subscriber counts to the log of every shard, and commits those of other shards' nodes to this one. A leader also
 * removes the counts of nodes that are gone. A node that was removed by mistake notices that and sends them again.
 */
import type { SubscriptionKind } from "../../engine/commands/views/pubsub-view.ts";
import type { CallHandler, ShardsView } from "../../cluster/shards/shards-view.ts";
import { joinedShards } from "../../engine/shards/slot-map.ts";
import {
  isOfOtherShard,
  COUNTED_NAME_BYTES_MAX,
} from "../../engine/state-machine/subscriber-table.ts";
import * as limits from "./limits.ts";
import type { NodeRequests, PubSubTransport } from "./peer-questions.ts";
import type { Subscriptions } from "./subscriptions.ts";
import { NameSet } from "../../engine/commands/registry/name-map.ts";

export interface CountFeedPorts {
  readonly subscriptions: Subscriptions;
  /** The kinds of subscriptions that the shard's messages reach here. */
  readonly kinds: readonly SubscriptionKind[];
  /** Makes the versions of this run differ from those of all others. */
  readonly run: string;
  soon(run: () => void): void;
  /** Commits a write, whose words start with the base version. */
  write(words: readonly string[], done: (isApplied: boolean) => void): void;
}

/**
 * Keeps this node's subscriber counts up to date in the log of one shard (engine/state-machine/subscriber-table.ts).
 * One update is in flight at a time. After any failure, the next one replaces all counts.
 */
export class CountFeed {
  readonly #ports: CountFeedPorts;
  readonly #changed: Record<SubscriptionKind, NameSet> = {
    channel: new NameSet(),
    pattern: new NameSet(),
    shard: new NameSet(),
  };
  /** What the shard has, as far as this node knows. */
  #version = "";
  #updates = 0;
  #state: "idle" | "planned" | "writing" | "failed" = "idle";
  /** The ticks since the last update was sent. */
  #ticks = 0;
  /** The callbacks that wait for the update in flight, and for later ones. */
  #waitingNow: (() => void)[] = [];
  #waitingNext: (() => void)[] = [];

  constructor(ports: CountFeedPorts) {
    this.#ports = ports;
  }

  changed(kind: SubscriptionKind, name: string): void {
    if (!this.#ports.kinds.includes(kind) || name.length > COUNTED_NAME_BYTES_MAX) return;
    if (this.#state === "failed") return;
    this.#changed[kind].add(name);
    this.#plan();
  }

  /** Calls `done` when the shard has all changes so far. It does not wait for a shard that is failing or slow. */
  whenCurrent(done: () => void): void {
    const isSlow = this.#state === "writing" && this.#ticks >= limits.COUNT_WAIT_TICKS;
    if (this.#state === "idle" || this.#state === "failed" || isSlow) done();
    else this.#waitingNext.push(done);
  }

  stopWaiting(): void {
    this.#release(true);
  }

  /** Sends all counts again. */
  restart(): void {
    this.#version = "";
    this.#state = "idle";
    for (const kind of this.#ports.kinds) {
      this.#changed[kind] = new NameSet();
      for (const name of this.#ports.subscriptions.names(kind, null)) this.changed(kind, name);
    }
  }

  /** `known` is the version that the shard has, or null if only a request can tell. */
  tick(known: string | null): void {
    this.#ticks++;
    const isDue = this.#ticks >= limits.COUNT_CHECK_TICKS;
    if (this.#state === "writing" && this.#ticks >= limits.COUNT_WAIT_TICKS) this.stopWaiting();
    else if (this.#state === "failed" && isDue) this.restart();
    else if (this.#state === "idle" && known !== null && known !== this.#version) {
      this.restart();
      this.#plan();
    } else if (this.#state === "idle" && known === null && isDue && this.#version !== "") {
      this.#write([this.#version, this.#version]);
    }
  }

  #plan(): void {
    if (this.#state !== "idle") return;
    this.#state = "planned";
    this.#ports.soon(() => this.#update());
  }

  #update(): void {
    const { kinds, subscriptions, run } = this.#ports;
    const words = [this.#version, ""];
    let bytes = 0;
    for (const kind of kinds) {
      for (const name of this.#changed[kind]) {
        if (bytes >= limits.COUNT_UPDATE_BYTES) break;
        this.#changed[kind].delete(name);
        words.push(kind, name, String(subscriptions.count(kind, name)));
        bytes += kind.length + name.length;
      }
    }
    if (kinds.some((kind) => subscriptions.size(kind) > 0)) words[1] = `${run}.${++this.#updates}`;
    if (!this.#hasChanges()) this.#waitingNow = this.#waitingNext.splice(0);
    this.#write(words);
  }

  #write(words: readonly string[]): void {
    this.#state = "writing";
    this.#ticks = 0;
    this.#ports.write(words, (isApplied) => {
      this.#version = words[1];
      this.#state = isApplied ? "idle" : "failed";
      const goesOn = isApplied && this.#hasChanges();
      if (goesOn) this.#plan();
      this.#release(!goesOn);
    });
  }

  #hasChanges(): boolean {
    return this.#ports.kinds.some((kind) => this.#changed[kind].size > 0);
  }

  #release(isAll: boolean): void {
    const waiting = this.#waitingNow.splice(0).concat(isAll ? this.#waitingNext.splice(0) : []);
    for (const done of waiting) done();
  }
}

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
  /** By shard ID, with null for this node's own. Empty until the cluster accepts writes. */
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

  /** Whether the subscriber counts are replicated, which begins when the cluster accepts writes. */
  get isOn(): boolean {
    return this.#ports.post.subscribers() !== null;
  }

  changed(kind: SubscriptionKind, name: string): void {
    if (this.#feeds.size === 0) this.#followShards();
    for (const feed of this.#feeds.values()) feed.changed(kind, name);
  }

  /** Calls `done`, possibly synchronously, when scripts everywhere count the subscriptions as they are now, or after about a second. */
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
      const call = { kind: CALL, body: words, timeoutMs: limits.SHARD_BATCH_TIMEOUT_MS };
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
    if (foreign.length === 0 || this.#ticks++ % limits.POSITION_POLL_TICKS !== 0) return;
    const before = this.#missedPolls;
    this.#missedPolls = new Map(foreign.map((source) => [source, (before.get(source) ?? 0) + 1]));
    for (const [source, polls] of this.#missedPolls)
      if (polls > limits.COUNT_POLLS_MAX) this.#drop(source);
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
