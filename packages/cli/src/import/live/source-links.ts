/** Keeps one replication link to every primary of the source, across broken connections, failovers and moved slots. */
import { isDeepStrictEqual } from "node:util";
import { formatHostPort } from "@ferrite/node/config";
import { commonSlots, joinSlots, withoutSlots, type SlotRanges } from "@ferrite/node/slots";
import { CliError, unreachable } from "../../errors.ts";
import { pause, untilStopped } from "../../stop-signal.ts";
import {
  OUTAGE_TIMEOUT_MS,
  readInfo,
  reconnecting,
  runAt,
  type Address,
  type Primary,
} from "../sessions.ts";
import { lostData } from "../source/source-checks.ts";
import type { Source } from "../source/source-topology.ts";
import { ChangeFeed, receiveSnapshot } from "./change-feed.ts";
import { ReplicaLink } from "./replica-link.ts";

/** Lets the parts of an import wait for one another: for received bytes, for applied writes and for checked links. */
export class ProgressSignal {
  #step = Promise.withResolvers<void>();

  /** Resolves at the next `signal`. */
  get next(): Promise<void> {
    return this.#step.promise;
  }

  signal(): void {
    const step = this.#step;
    this.#step = Promise.withResolvers();
    step.resolve();
  }

  async until(isDone: () => boolean): Promise<void> {
    while (!isDone()) await this.next;
  }
}

/** The limit on the wait for the last bytes of the stream. */
const DRAIN_TIMEOUT_MS = 10_000;
const CHECK_INTERVAL_MS = 1000;

export interface SourceLinksOptions {
  readonly progress: ProgressSignal;
  readonly source: Source;
  readonly psync?: string | undefined;
  readonly notify: (text: string) => void;
}

interface Followed {
  readonly feed: ChangeFeed;
  /** Identifies the process of the server. */
  readonly runId: string | undefined;
  /** When the server last passed a check. */
  checkedAtMs: number;
  /** The primary's offset at the latest check. */
  writtenOffset: number;
  /** The oldest check whose offset the feed may not have reached. */
  mark: { readonly offset: number; readonly atMs: number };
}

/** The state of one primary at a check. */
export interface PrimaryState {
  readonly isPrimary: boolean;
  readonly replicas: number;
}

export interface LinkState extends PrimaryState {
  readonly feed: ChangeFeed;
  readonly offset: number;
}

export class SourceLinks {
  /** Slots that have changed their owner or were flushed, so that their keys must be copied. The consumer resets it. */
  staleSlots: SlotRanges = [];
  /** Rises with every failover and new snapshot, and whenever slots become stale. */
  generation = 0;
  snapshotBytes = 0;
  isClosed = false;
  /** Rejects with the error that ends the import. */
  readonly failure: Promise<never>;
  readonly #fail: (error: unknown) => void;
  readonly #options: SourceLinksOptions;
  /** By address. It includes the feeds without a link, which a new link may continue. */
  readonly #followed = new Map<string, Followed>();
  readonly #opening = new Set<{ close(): void }>();
  #nextCheck = Promise.withResolvers<readonly LinkState[]>();
  #wake = new AbortController();
  #outageSinceMs = Infinity;
  /** The slots that any feed has had. */
  #followedSlots: SlotRanges = [];
  #checking: Promise<void> = Promise.resolve();
  #isChecking = false;

  constructor(options: SourceLinksOptions) {
    this.#options = options;
    const { promise, reject } = Promise.withResolvers<never>();
    this.failure = promise;
    this.#fail = reject;
  }

  get feeds(): readonly ChangeFeed[] {
    return Array.from(this.#followed.values(), ({ feed }) => feed);
  }

  /** Whether every primary has a working link. */
  get isLinked(): boolean {
    const { primaries } = this.#options.source.topology;
    return primaries.every((one) => this.#at(one)?.feed.isLinked === true);
  }

  /** The bytes that the primaries had written at the latest check and that have not been replayed. */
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

  /** Links to every primary, receives the snapshots, and starts to check the links. @throws CliError */
  async start(): Promise<void> {
    const { source, notify } = this.#options;
    await Promise.all(
      source.topology.primaries.map(async (primary) => {
        try {
          await this.#link(primary, undefined, await readInfo(source.at(primary), "server"));
        } catch (error) {
          if (source.topology.kind === "server") throw error;
          // The next check links to this primary or its successor.
          notify(`${unreachable(error).message}; trying again`);
        }
      }),
    );
    this.#isChecking = !this.isClosed;
    this.#checking = this.#supervise().catch(this.#fail);
  }

  /** Resolves after the next check that begins from now on and finds every primary linked. */
  check(): Promise<readonly LinkState[]> {
    if (this.#outageSinceMs === Infinity) this.#wake.abort();
    return this.#nextCheck.promise;
  }

  /** The links stay open, but from now on no link is replaced. */
  async stopChecking(): Promise<void> {
    this.#isChecking = false;
    this.#wake.abort();
    await untilStopped(this.#checking, AbortSignal.timeout(CHECK_INTERVAL_MS));
  }

  /** Reads the stream as far as `facts`, from the server's INFO, say that it is written. Returns why a write may have gone unnoticed. */
  async drain(address: Address, facts: ReadonlyMap<string, string>): Promise<string | null> {
    const { feed } = this.#at(address)!;
    const where = formatHostPort(address);
    if ((facts.get("master_replid") ?? feed.id) !== feed.id) return `${where} has restarted`;
    const offset = Number(facts.get("master_repl_offset"));
    const timeout = AbortSignal.timeout(DRAIN_TIMEOUT_MS);
    const isReading = (): boolean => feed.offset < offset && (feed.isLinked || !feed.isDrained);
    while (isReading() && !timeout.aborted) await pause(10, timeout);
    return feed.offset < offset ? `the replication link to ${where} broke` : null;
  }

  close(): void {
    this.isClosed = true;
    this.#isChecking = false;
    this.#wake.abort();
    for (const each of this.#opening) each.close();
    for (const feed of this.feeds) feed.retire();
  }

  markStale(slots: SlotRanges): void {
    if (slots.length === 0) return;
    this.staleSlots = joinSlots(this.staleSlots, slots);
    this.generation++;
  }

  #at(primary: Address): Followed | undefined {
    return this.#followed.get(formatHostPort(primary));
  }

  async #supervise(): Promise<void> {
    while (this.#isChecking) {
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
      this.#options.progress.signal();
      await pause(CHECK_INTERVAL_MS, this.#wake.signal);
    }
  }

  #noteOutage({ message }: CliError): void {
    if (this.#outageSinceMs !== Infinity || this.isClosed) return;
    this.#outageSinceMs = performance.now();
    this.#options.notify(`${message}; trying again`);
  }

  async #checkAll(): Promise<readonly LinkState[]> {
    const { topology } = this.#options.source;
    await topology.refresh();
    if (!this.#isChecking) return [];
    const { primaries } = topology;
    const current = new Set(primaries.map((primary) => formatHostPort(primary)));
    const former = [...this.#followed].filter(([address]) => !current.has(address));
    for (const [, { feed }] of former) feed.unlink();
    const states: LinkState[] = [];
    for (const primary of primaries) states.push(await this.#check(primary));
    // No primary has continued these feeds, so their slots have moved.
    for (const [address, { feed }] of this.#followed) {
      if (current.has(address)) continue;
      this.#followed.delete(address);
      feed.retire();
    }
    return states;
  }

  async #check(primary: Primary, mayLink = true): Promise<LinkState> {
    const { source } = this.#options;
    const server = source.at(primary);
    // After a read, a Ferrite follower has applied every write that any node has acknowledged.
    if (this.#at(primary)?.feed.isFerrite === true) await runAt(server, "DBSIZE");
    const facts = await reconnecting(() => readInfo(server, "replication"));
    const isPrimary = facts.get("role") === "master";
    if (!isPrimary && source.topology.kind !== "server") {
      throw new CliError("unreachable", `${server.where} is no longer a primary`);
    }
    if (this.#at(primary)?.feed.isLinked !== true) {
      if (!mayLink) throw new CliError("unreachable", `${server.where} closed the new link`);
      await this.#relink(primary, facts);
      // A full synchronization may have started a new history, so the offset is read again.
      return this.#check(primary, false);
    }
    const followed = this.#at(primary)!;
    const { feed } = followed;
    if (facts.get("master_replid") !== feed.id) {
      feed.unlink();
      throw new CliError("unreachable", `${server.where} has a new replication ID`);
    }
    this.#takeSlots(feed, primary);
    const offset = Number(facts.get("master_repl_offset"));
    if (Number.isNaN(offset)) {
      throw new CliError("refused", `${server.where}: INFO does not report a replication offset`);
    }
    followed.checkedAtMs = performance.now();
    followed.writtenOffset = offset;
    if (feed.offset >= followed.mark.offset) followed.mark = { offset, atMs: performance.now() };
    return { feed, offset, isPrimary, replicas: Number(facts.get("connected_slaves")) };
  }

  #takeSlots(feed: ChangeFeed, primary: Primary): void {
    this.markStale(withoutSlots(primary.slots, feed.slots));
    this.#followedSlots = joinSlots(this.#followedSlots, primary.slots);
    feed.primary = primary;
  }

  /** Continues the stream that the primary shares its history with, or starts a new one. */
  async #relink(primary: Primary, facts: ReadonlyMap<string, string>): Promise<void> {
    const { source, notify } = this.#options;
    const address = formatHostPort(primary);
    const history = [facts.get("master_replid"), facts.get("master_replid2")];
    const unlinked = [...this.#followed.values()].filter(({ feed }) => !feed.isLinked);
    const server = await readInfo(source.at(primary), "server");
    // A running Ferrite node loses no write, but starts a new stream after a change that only a full copy can express.
    const isRestartedStream = ({ feed, runId }: Followed): boolean =>
      feed.isFerrite && runId === server.get("run_id");
    const before = unlinked.find((one) => history.includes(one.feed.id) || isRestartedStream(one));
    const hasSameSlots = ({ feed }: Followed): boolean =>
      isDeepStrictEqual(feed.slots, primary.slots);
    if (before === undefined && unlinked.some(hasSameSlots)) {
      await this.#drain(unlinked);
      throw lostData(
        `${address} does not continue the data that was copied, as after a restart without an RDB file, so it may have lost writes`,
      );
    }
    // A server with a new replication ID has the former history up to this offset.
    const sharedOffset = Number(facts.get("second_repl_offset")) - 1;
    const id = before?.feed.id;
    const isBehind =
      before !== undefined &&
      !before.feed.isFerrite &&
      id !== history[0] &&
      sharedOffset < before.feed.receivedOffset;
    if (isBehind && hasRestarted(before, primary, server)) {
      await this.#drain([before]);
      if (sharedOffset < before.feed.lastWriteOffset) {
        throw lostData(
          `${address} has restarted from an older snapshot and lacks writes that were copied`,
        );
      }
    }
    const followedSlots = this.#followedSlots;
    const feed = await this.#link(primary, before, server);
    if (before === undefined) this.markStale(commonSlots(primary.slots, followedSlots));
    if (feed === before?.feed && feed.id === id) return;
    this.generation++;
    const how = feed === before?.feed ? "continuing" : "replicating again";
    const loss = isBehind
      ? "; it lacks the last writes of its predecessor, which are taken back"
      : "";
    notify(`${how} from the primary ${address}${loss}`);
  }

  /** Waits until the cluster has all that these feeds have received, because that may be the only copy. */
  #drain(followed: readonly Followed[]): Promise<void> {
    return this.#options.progress.until(() => followed.every(({ feed }) => feed.isDrained));
  }

  async #link(
    primary: Primary,
    before: Followed | undefined,
    server: ReadonlyMap<string, string>,
  ): Promise<ChangeFeed> {
    const address = formatHostPort(primary);
    const session = await this.#options.source.topology.connect(primary);
    this.#opening.add(session);
    let link: ReplicaLink;
    let feed = before?.feed;
    try {
      if (this.isClosed) session.close();
      link = await ReplicaLink.open(session, {
        from: feed === undefined ? null : { id: feed.id, offset: feed.receivedOffset },
        isFerrite: server.has("ferrite_version"),
        psync: this.#options.psync,
      });
      if (feed === undefined || !link.isContinued) {
        const onBytes = (count: number): void => void (this.snapshotBytes += count);
        const snapshot = await receiveSnapshot(link, `the snapshot of ${address}`, onBytes);
        await link.findPosition(this.#options.source.at(primary));
        feed = new ChangeFeed(link, before?.feed.primary ?? primary, snapshot, this.#isChecking);
      }
    } catch (error) {
      session.close();
      throw error;
    } finally {
      this.#opening.delete(session);
    }
    const replaced = [before?.feed, this.#at(primary)?.feed].filter((old) => old !== feed);
    if (before !== undefined) this.#followed.delete(formatHostPort(before.feed.primary));
    this.#takeSlots(feed, primary);
    const atMs = performance.now();
    const mark = before?.feed === feed ? before.mark : { offset: feed.offset, atMs };
    this.#followed.set(address, {
      feed,
      runId: server.get("run_id"),
      checkedAtMs: atMs,
      writtenOffset: 0,
      mark,
    });
    this.#follow(feed, link).catch(this.#fail);
    for (const old of this.isClosed ? [...replaced, feed] : replaced) old?.retire();
    return feed;
  }

  async #follow(feed: ChangeFeed, link: ReplicaLink): Promise<void> {
    const { progress } = this.#options;
    const problem = await feed.receive(link, () => progress.signal()).catch(unreachable);
    if (problem !== undefined && this.#isChecking) this.#noteOutage(problem);
    progress.signal();
  }
}

/** A replica that takes over was running while its primary was, which a restarted server was not. */
function hasRestarted(
  before: Followed,
  primary: Primary,
  server: ReadonlyMap<string, string>,
): boolean {
  if (formatHostPort(before.feed.primary) === formatHostPort(primary))
    return server.get("run_id") !== before.runId;
  const uptimeMsMax = (Number(server.get("uptime_in_seconds")) + 1) * 1000;
  return performance.now() - uptimeMsMax > before.checkedAtMs;
}
