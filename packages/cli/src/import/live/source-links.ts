/** Keeps one replication link to every primary of the source, across broken connections, failovers and moved slots. */
import { isDeepStrictEqual } from "node:util";
import { formatHostPort } from "@ferrite/node/config";
import { joinSlots, withoutSlots, type SlotRanges } from "@ferrite/node/slots";
import { CliError } from "../../errors.ts";
import { pause } from "../../stop-signal.ts";
import type { SourceSessions } from "../source/source-sessions.ts";
import { readInfo, reconnecting, unreachable, type Primary } from "../source/source-topology.ts";
import { ChangeFeed, type ChangeFeedOptions } from "./change-feed.ts";
import { ReplicaLink } from "./replica-link.ts";

/** A longer outage needs an operator. */
export const OUTAGE_TIMEOUT_MS = 600_000;
const CHECK_INTERVAL_MS = 1000;

export interface SourceLinksOptions extends ChangeFeedOptions {
  readonly source: SourceSessions;
  readonly notify: (text: string) => void;
}

interface Followed {
  primary: Primary;
  readonly feed: ChangeFeed;
  /** The primary's offset at the latest check. */
  writtenOffset: number;
  /** The oldest check whose offset the feed may not have reached. */
  mark: { readonly offset: number; readonly atMs: number };
}

/** The state of one primary at a check. */
export interface PrimaryState {
  readonly primary: Primary;
  readonly feed: ChangeFeed;
  readonly offset: number;
  readonly isPrimary: boolean;
  readonly replicas: number;
}

export class SourceLinks {
  /** Slots in which the streams may have missed changes or reported lost ones. The consumer resets it. */
  staleSlots: SlotRanges = [];
  /** Rises whenever slots become stale. */
  generation = 0;
  /** Rejects with the error that ends the import. */
  readonly failure: Promise<never>;
  readonly #fail: (error: unknown) => void;
  readonly #options: SourceLinksOptions;
  /** By address. It includes the closed feeds that a new link may continue. */
  readonly #followed = new Map<string, Followed>();
  readonly #opening = new Set<{ close(): void }>();
  #nextCheck = Promise.withResolvers<readonly PrimaryState[]>();
  #wake = new AbortController();
  #outageSinceMs = Infinity;
  #isClosed = false;

  constructor(options: SourceLinksOptions) {
    this.#options = options;
    const { promise, reject } = Promise.withResolvers<never>();
    this.failure = promise;
    this.#fail = reject;
  }

  /** Whether every primary has a working link. */
  get isLinked(): boolean {
    const { primaries } = this.#options.source.topology;
    return primaries.every((one) => this.#at(one)?.feed.isClosed === false);
  }

  /** The bytes that the primaries had written at the latest check and that have not been read. */
  get unreadBytes(): number {
    return [...this.#followed.values()].reduce(
      (sum, { feed, writtenOffset }) => sum + Math.max(0, writtenOffset - feed.offset),
      0,
    );
  }

  /** Since when a write may be unread, or Infinity. */
  get unreadSinceMs(): number {
    const behind = [...this.#followed.values()].filter(
      ({ feed, mark }) => feed.offset < mark.offset,
    );
    return Math.min(this.#outageSinceMs, ...behind.map(({ mark }) => mark.atMs));
  }

  /**
   * Links to every primary, passes the links to `receive`, which must read their snapshots, and starts to follow.
   * @throws CliError
   */
  async start(receive: (link: ReplicaLink, primary: Primary) => Promise<void>): Promise<void> {
    const { source, notify } = this.#options;
    await Promise.all(
      source.topology.primaries.map(async (primary) => {
        try {
          await this.#link(primary, null, (link) => receive(link, primary));
        } catch (error) {
          if (source.topology.kind === "server") throw error;
          // The next check links to this primary or its successor, and its keys are copied one by one.
          notify(`${unreachable(error).message}; trying again`);
        }
      }),
    );
    this.#supervise().catch(this.#fail);
  }

  /** Resolves after the next check that begins from now on and finds every primary linked. */
  check(): Promise<readonly PrimaryState[]> {
    if (this.#outageSinceMs === Infinity) this.#wake.abort();
    return this.#nextCheck.promise;
  }

  close(): void {
    this.#isClosed = true;
    this.#wake.abort();
    for (const each of this.#opening) each.close();
    for (const { feed } of this.#followed.values()) feed.close();
  }

  #at(primary: Primary): Followed | undefined {
    return this.#followed.get(formatHostPort(primary));
  }

  async #supervise(): Promise<void> {
    while (!this.#isClosed) {
      const check = this.#nextCheck;
      this.#nextCheck = Promise.withResolvers();
      this.#wake = new AbortController();
      const outcome = await this.#checkAll().catch(unreachable);
      if (outcome instanceof CliError) {
        check.resolve(this.#nextCheck.promise);
        this.#noteOutage(outcome);
        if (performance.now() - this.#outageSinceMs > OUTAGE_TIMEOUT_MS) throw outcome;
      } else {
        this.#outageSinceMs = Infinity;
        check.resolve(outcome);
      }
      this.#options.queue.signal();
      await pause(CHECK_INTERVAL_MS, this.#wake.signal);
    }
  }

  #noteOutage({ message }: CliError): void {
    if (this.#outageSinceMs !== Infinity || this.#isClosed) return;
    this.#outageSinceMs = performance.now();
    this.#options.notify(`${message}; trying again`);
  }

  async #checkAll(): Promise<readonly PrimaryState[]> {
    const { topology } = this.#options.source;
    await topology.refresh();
    const { primaries } = topology;
    const current = new Set(primaries.map((primary) => formatHostPort(primary)));
    const former = [...this.#followed].filter(([address]) => !current.has(address));
    for (const [, { feed }] of former) feed.close();
    const states: PrimaryState[] = [];
    for (const primary of primaries) states.push(await this.#check(primary));
    for (const [address] of former) this.#followed.delete(address);
    return states;
  }

  async #check(primary: Primary, mayLink = true): Promise<PrimaryState> {
    const { source } = this.#options;
    const server = source.at(primary);
    const facts = await reconnecting(() => readInfo(server, "replication"));
    const isPrimary = facts.get("role") === "master";
    if (!isPrimary && source.topology.kind !== "server") {
      throw new CliError("unreachable", `${server.where} is no longer a primary`);
    }
    if (this.#at(primary)?.feed.isClosed !== false) {
      if (!mayLink) throw new CliError("unreachable", `${server.where} closed the new link`);
      await this.#relink(primary, facts);
      // A full synchronization may have started a new history, so the offset is read again.
      return this.#check(primary, false);
    }
    const followed = this.#at(primary)!;
    const { feed } = followed;
    if (facts.get("master_replid") !== feed.id) {
      feed.close();
      throw new CliError("unreachable", `${server.where} has a new replication ID`);
    }
    this.#markStale(withoutSlots(primary.slots, followed.primary.slots));
    const offset = Number(facts.get("master_repl_offset"));
    if (Number.isNaN(offset)) {
      throw new CliError("refused", `${server.where}: INFO does not report a replication offset`);
    }
    followed.primary = primary;
    followed.writtenOffset = offset;
    if (feed.offset >= followed.mark.offset) followed.mark = { offset, atMs: performance.now() };
    return { primary, feed, offset, isPrimary, replicas: Number(facts.get("connected_slaves")) };
  }

  /** Continues the stream that the primary shares its history with, or starts a new one for a new shard. */
  async #relink(primary: Primary, facts: ReadonlyMap<string, string>): Promise<void> {
    const address = formatHostPort(primary);
    const history = [facts.get("master_replid"), facts.get("master_replid2")];
    const closed = [...this.#followed.values()].filter(({ feed }) => feed.isClosed);
    const before = closed.find(({ feed }) => history.includes(feed.id));
    const hasSameSlots = (one: Followed): boolean =>
      isDeepStrictEqual(one.primary.slots, primary.slots);
    if (before === undefined && closed.some(hasSameSlots)) {
      // Following a server that has lost its data would delete what may be the last copy.
      throw new CliError(
        "refused",
        `${address} does not continue the data that was copied, as after a restart without ` +
          "persistence. The cluster keeps its keys; to copy the source as it is now, start over " +
          "with an empty cluster",
      );
    }
    // The snapshot is not needed, because only the keys that differ are copied.
    const link = await this.#link(primary, before?.feed ?? null, (full) =>
      full.receiveSnapshot(null, () => undefined),
    );
    if (link.isContinued && link.id === before?.feed.id) {
      this.#markStale(withoutSlots(primary.slots, before.primary.slots));
      return;
    }
    // Even a continued stream is not enough after a failover: values are read from the primary, so they may be newer
    // than the stream, and the new primary may never have received them.
    this.#markStale(primary.slots);
    const how = link.isContinued ? "continuing" : "replicating again";
    this.#options.notify(`${how} from the primary ${address}; its keys are checked again`);
  }

  async #link(
    primary: Primary,
    from: ChangeFeed | null,
    receive: (link: ReplicaLink) => Promise<void>,
  ): Promise<ReplicaLink> {
    const session = await this.#options.source.topology.connect(primary);
    this.#opening.add(session);
    let link: ReplicaLink;
    try {
      if (this.#isClosed) session.close();
      link = await ReplicaLink.open(session, from);
      if (!link.isContinued) await receive(link);
    } catch (error) {
      session.close();
      throw error;
    } finally {
      this.#opening.delete(session);
    }
    const feed = new ChangeFeed(link, from?.database ?? 0, this.#options);
    const mark = { offset: feed.offset, atMs: performance.now() };
    this.#followed.set(formatHostPort(primary), { primary, feed, writtenOffset: 0, mark });
    if (this.#isClosed) feed.close();
    this.#follow(feed).catch(this.#fail);
    return link;
  }

  async #follow(feed: ChangeFeed): Promise<void> {
    const problem = await feed.run().catch(unreachable);
    if (problem !== undefined && !feed.isClosed) this.#noteOutage(problem);
    feed.close();
    this.#options.queue.signal();
  }

  #markStale(slots: SlotRanges): void {
    if (slots.length === 0) return;
    this.staleSlots = joinSlots(this.staleSlots, slots);
    this.generation++;
  }
}
