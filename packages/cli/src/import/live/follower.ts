/**
 * Loads the snapshots, replays the streams and copies uncertain keys. It does one step at a time, so an older value never
 * overwrites a newer one.
 */
import { isDeepStrictEqual } from "node:util";
import { hasSlot, joinSlots, slotOf, type SlotRanges } from "@ferrite/node/slots";
import { CliError, unreachable } from "../../errors.ts";
import { keyText } from "../../terminal/key-text.ts";
import { bytesText } from "../../terminal/progress-line.ts";
import type { Sides } from "../compare/comparison.ts";
import { copyFile, withoutReport } from "../copy-file.ts";
import { counted } from "../import-report.ts";
import { toBytes, DATABASES, KEYS_AT_ONCE, type DatabaseKey } from "../keys.ts";
import { runLibraryCommand } from "../libraries.ts";
import { unpackFerriteWrites } from "../replay/ferrite-stream.ts";
import type { ImportChannel } from "../import-channel.ts";
import { KeySet } from "../replay/key-set.ts";
import {
  optionOf,
  INDEX_COMMAND,
  isWrite,
  Replayer,
  SWEEPING,
  sweepsSelection,
} from "../replay/replayer.ts";
import type { WriteOrigin, ReplayerOptions } from "../replay/replayer.ts";
import type { StreamCommand, Unit } from "../replay/stream-reader.ts";
import type { IndexCopier } from "../search/index-copier.ts";
import { keyCount } from "../sessions.ts";
import type { ChangeFeed } from "./change-feed.ts";
import type { CommandKeys } from "./changed-keys.ts";
import { isRedirect } from "../key-reads.ts";
import { ProgressSignal, SourceLinks, type LinkState } from "./source-links.ts";
import type { StatusLine } from "./status-line.ts";
import { UncertainKeys } from "./uncertain-keys.ts";

export interface FollowerOptions extends ReplayerOptions {
  readonly sides: Sides;
  readonly channel: ImportChannel;
  readonly commandKeys: CommandKeys;
  readonly indexes: IndexCopier | null;
  readonly status: StatusLine;
}

export class StreamFollower {
  /** The number of writes that the primaries have reported. */
  writeCount = 0;
  /** If set, it is called for every key that has been written in the cluster. */
  onWritten: ((key: DatabaseKey) => void) | null = null;
  /** If set, writes are no longer replayed, and it receives the keys of each. */
  onSlipped: ((keys: readonly Buffer[]) => void) | null = null;
  readonly links: SourceLinks;
  readonly #options: FollowerOptions;
  readonly #progress = new ProgressSignal();
  readonly #replayer: Replayer;
  readonly #uncertain: UncertainKeys;
  #staleKeys: {
    readonly generation: number;
    readonly batches: AsyncGenerator<readonly DatabaseKey[]>;
  } | null = null;
  #lastLibraryCommand: readonly Buffer[] = [];
  /** How often the search indexes have changed, and how many of these changes are copied. */
  readonly #indexChanges = { seen: 0, copied: 0 };
  #isStopped = false;

  /** `psync` is the name of a renamed PSYNC. */
  constructor(options: FollowerOptions, psync: string | undefined) {
    const { sides, status } = options;
    this.#options = options;
    this.links = new SourceLinks({
      ...sides,
      psync,
      progress: this.#progress,
      notify: status.notify,
    });
    const replayer = new Replayer(options);
    this.#replayer = replayer;
    const onCopied = (key: DatabaseKey): void => this.onWritten?.(key);
    this.#uncertain = new UncertainKeys({ ...options, replayer, onCopied });
  }

  /** The lag is the age of the oldest write that is known and not yet replayed. */
  get status(): string {
    const { links } = this;
    const lagSeconds = Math.max(0, performance.now() - links.unreadSinceMs) / 1000;
    return [
      `lag ${lagSeconds.toFixed(1)} s`,
      ...(links.isLinked ? [] : ["waiting for a primary"]),
      ...(links.feeds.some((feed) => feed.isSuccessor && !feed.isLoaded)
        ? ["loading a new snapshot"]
        : []),
      `${counted(this.#replayer.uncertain.size + this.#uncertain.migrating.size)} queued`,
      `${bytesText(links.unreadBytes)} unread`,
      `${this.#options.report.changed} changes copied`,
    ].join(", ");
  }

  /** Whether keys have left their primary and could not be read at another one yet. */
  get hasMigratingKeys(): boolean {
    return this.#uncertain.migrating.size > 0;
  }

  /** Receives the snapshots, which `run` loads. @throws CliError */
  async start(): Promise<void> {
    const { sides, status, report, selection } = this.#options;
    const total = selection.hasPatterns
      ? ""
      : ` of ${counted(keyCount(await sides.source.sizes()))}`;
    status.show(() => `receiving the snapshot: ${bytesText(this.links.snapshotBytes)}`);
    await Promise.race([this.links.start(), this.links.failure]);
    status.log(() => `copying: ${report.written}${total}, ${this.status}`);
  }

  /** Works until `stop` is called. @throws CliError */
  async run(): Promise<void> {
    const progress = this.#progress;
    while (!this.#isStopped) {
      const { next } = progress;
      if (await this.#step()) progress.signal();
      else await next;
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#progress.signal();
  }

  /** Resolves when the cluster has all writes that the source has acknowledged until now. */
  async catchUp(): Promise<readonly LinkState[]> {
    const { links } = this;
    const progress = this.#progress;
    const replayer = this.#replayer;
    for (;;) {
      const states = await links.check();
      const { generation } = links;
      const isCurrent = (): boolean =>
        links.generation === generation && states.every(({ feed }) => feed.isLinked);
      const hasArrived = ({ feed, offset }: LinkState): boolean =>
        feed.isLoaded && feed.offset >= offset;
      await progress.until(
        () => !isCurrent() || (links.staleSlots.length === 0 && states.every(hasArrived)),
      );
      // Keys that become uncertain from now on are not waited for, because a busy source never runs out of them.
      this.#uncertain.review();
      const { uncertainCount } = replayer;
      const { seen } = this.#indexChanges;
      const isCopied = (): boolean =>
        (replayer.uncertain.values().next().value ?? Infinity) > uncertainCount &&
        this.#indexChanges.copied >= seen;
      progress.signal();
      await progress.until(() => !isCurrent() || isCopied());
      if (isCurrent()) return states;
    }
  }

  /** Returns false if there was nothing to do. */
  async #step(): Promise<boolean> {
    const { links } = this;
    let hasWorked = await this.#loadSnapshots();
    this.#uncertain.review();
    for (const feed of links.feeds.filter(({ isLoaded }) => isLoaded)) {
      if (await feed.consume((units) => this.#replay(feed, units))) hasWorked = true;
    }
    // A server without a link may have lost its keys, which must not be copied as deletions.
    if (!links.isLinked) return hasWorked;
    if (await this.#doubtStaleKeys()) hasWorked = true;
    if (await this.#uncertain.copySome(links.feeds)) hasWorked = true;
    const changes = this.#indexChanges;
    const { seen } = changes;
    if (changes.copied === seen) return hasWorked;
    await this.#options.indexes?.copy();
    changes.copied = seen;
    return true;
  }

  /** All snapshots are checked before any is written. */
  async #loadSnapshots(): Promise<boolean> {
    const options = this.#options;
    const { channel, report, ownKeys } = options;
    const loads = this.links.feeds.flatMap((feed) => {
      const file = feed.snapshot;
      feed.snapshot = null;
      return file === null ? [] : [{ feed, file, keys: feed.isSuccessor ? new KeySet() : null }];
    });
    try {
      for (const { file, keys } of loads) {
        await copyFile(withoutReport(options), file, null, { onKey: (key) => keys?.add(key) });
      }
      for (const { feed, file, keys } of loads) {
        const { written } = report;
        // A replica passes on the stream of its primary, which does not begin with SELECT.
        const onFacts = (facts: ReadonlyMap<string, string>): void =>
          feed.select(Number(facts.get("repl-stream-db") ?? 0));
        await copyFile(options, file, channel, { onKey: (key) => ownKeys.delete(key), onFacts });
        if (keys !== null) {
          const removed = await this.#removeOthers(feed.slots, keys);
          report.written = Math.max(written - removed, keys.size);
        }
        this.#indexChanges.seen++;
        feed.isLoaded = true;
      }
      if (loads.length > 0) options.status.show(() => `following: ${this.status}`);
    } finally {
      for (const { file } of loads) file[Symbol.dispose]();
    }
    return loads.length > 0;
  }

  /** Removes the imported keys of `slots` that the source no longer has, and returns their number. */
  async #removeOthers(slots: SlotRanges, kept: KeySet): Promise<number> {
    let removed = 0;
    for await (const keys of this.#importedKeys(slots)) {
      const others = keys.filter((key) => !kept.has(key));
      await this.#options.channel.remove(others);
      removed += others.length;
    }
    return removed;
  }

  async *#importedKeys(slots: SlotRanges): AsyncGenerator<readonly DatabaseKey[]> {
    const { channel, ownKeys } = this.#options;
    for await (const keys of channel.scan()) {
      yield keys.filter((key) => isInSlots(key.name, slots) && !ownKeys.has(key));
    }
  }

  async #replay(feed: ChangeFeed, units: readonly Unit[]): Promise<void> {
    const { links } = this;
    const isCluster = this.#options.sides.source.topology.kind === "cluster";
    const gone =
      isCluster && this.onSlipped === null ? await this.#migratedKeys(feed, units) : null;
    const isUnowned = (name: string): boolean =>
      gone !== null &&
      (gone.has(name) || !isInSlots(name, feed.slots) || isInSlots(name, links.staleSlots));
    for (const { commands, offset } of units) {
      const origin: WriteOrigin = {
        atMs: feed.arrivalMs(offset),
        unit: offset,
        stateOf: (key) =>
          isUnowned(key.name) ? "unknown" : this.#uncertain.stateOf(key, feed, offset),
      };
      const writes = feed.isFerrite ? unpackFerriteWrites(commands) : commands;
      for (const command of writes.filter(isWrite)) {
        feed.lastWriteOffset = offset;
        this.writeCount++;
        if (this.onSlipped !== null) this.onSlipped(this.#namedKeys(command));
        else if (!this.#add(command, origin)) await this.#takeOther(command, origin);
      }
    }
    await this.#flush();
  }

  async #flush(): Promise<void> {
    for (const key of await this.#replayer.flush()) this.onWritten?.(key);
  }

  #add(command: StreamCommand, origin: WriteOrigin): boolean {
    // SORT may read any key, also one whose copy is newer than this write.
    const isUnknown = command.name === "sort" && this.#uncertain.hasCopiesAhead;
    return this.#replayer.add(
      command,
      isUnknown ? { ...origin, stateOf: () => "unknown" } : origin,
    );
  }

  #namedKeys({ words }: StreamCommand): readonly Buffer[] {
    const keys = this.#options.factsOf(words)?.keys ?? [];
    return keys.filter(({ isWritten }) => isWritten).map(({ index }) => words[index]);
  }

  /** MIGRATE is replicated as DEL, so the primary is asked which of the deleted keys have moved to another node. */
  async #migratedKeys(feed: ChangeFeed, units: readonly Unit[]): Promise<ReadonlySet<string>> {
    const keys = units
      .flatMap(({ commands }) => commands)
      .flatMap(({ name, words }) => (name === "del" || name === "unlink" ? words.slice(1) : []));
    if (keys.length === 0) return new Set();
    const server = this.#options.sides.source.at(feed.primary);
    const replies = await server.ask(keys.map((key) => ["TYPE", key])).catch(unreachable);
    // A key that has moved after all is copied when its slot has a new owner.
    if (replies instanceof CliError) return new Set();
    const moved = keys.filter((_, at) => isRedirect(replies[at]));
    return new Set(moved.map((key) => key.toString("latin1")));
  }

  /** Handles a write of which Ferrite knows no key. @throws CliError if its effect cannot be followed */
  async #takeOther(command: StreamCommand, origin: WriteOrigin): Promise<void> {
    const { channel, selection, report, indexes, commandKeys } = this.#options;
    const { name, words, database } = command;
    const slots = flushedSlots(command);
    if (slots !== null) return this.links.markStale(slots);
    if (name === "function") {
      // A library is loaded on every primary of a cluster, and each one reports it.
      if (isDeepStrictEqual(words, this.#lastLibraryCommand)) return;
      this.#lastLibraryCommand = words;
      if (await runLibraryCommand(channel, words, report)) report.changed++;
      return;
    }
    if (INDEX_COMMAND.test(name)) {
      if (name.includes("alias")) indexes?.aliasNames.add(words[1].toString());
      this.#indexChanges.seen++;
      return;
    }
    if (name === "flushdb" && (selection.databaseOf(database) ?? 0) >= DATABASES) return;
    if (SWEEPING.has(name) && !sweepsSelection(command, selection)) return;
    await this.#flush();
    if (SWEEPING.has(name)) throw cannotFollow(`${name.toUpperCase()}, which replaced its keys`);
    const original = await commandKeys.originalName(name);
    if (original !== null && original !== name) {
      const restored = { name: original, words: words.with(0, toBytes(original)), database };
      if (isWrite(restored) && !this.#add(restored, origin))
        await this.#takeOther(restored, origin);
      return;
    }
    const keys = (await commandKeys.of(words)).map((key) => ({ database, name: key }));
    for (const key of selection.pick(keys)) this.#replayer.doubt(key, name);
    if (keys.length > 0) return;
    // A name that the source does not list may be the secret name of a renamed command.
    throw cannotFollow(
      `${original === null ? "a command" : keyText(words[0])}, which names no key`,
    );
  }

  /** Makes the next keys of the stale slots uncertain. Returns false if there is nothing to do now. */
  async #doubtStaleKeys(): Promise<boolean> {
    const { links } = this;
    const { generation, staleSlots } = links;
    if (staleSlots.length === 0 || this.#replayer.uncertain.size > KEYS_AT_ONCE) return false;
    if (this.#staleKeys?.generation !== generation) {
      await this.#staleKeys?.batches.return(undefined);
      this.#staleKeys = { generation, batches: this.#keysOfBothSides(staleSlots) };
    }
    const { done, value } = await this.#staleKeys.batches.next();
    if (done !== true) for (const key of value) this.#replayer.doubt(key, "a stale slot");
    else if (links.generation === generation) {
      this.#uncertain.retryMigrating();
      links.staleSlots = [];
    }
    return true;
  }

  async *#keysOfBothSides(slots: SlotRanges): AsyncGenerator<readonly DatabaseKey[]> {
    for await (const { database, names } of this.#options.sides.source.scan(slots)) {
      yield names.filter((name) => isInSlots(name, slots)).map((name) => ({ database, name }));
    }
    yield* this.#importedKeys(slots);
  }
}

function isInSlots(name: string, slots: SlotRanges): boolean {
  return slots.length > 0 && hasSlot(slots, slotOf(toBytes(name)));
}

/** The slots whose keys the command has deleted, or null if it is not a command on slots. */
function flushedSlots({ name, words }: StreamCommand): SlotRanges | null {
  const numbers = (from: number): number[] =>
    words
      .slice(from)
      .map((word) => Number(word.toString()))
      .filter((each) => Number.isInteger(each));
  const ranges = (ends: readonly number[]): SlotRanges =>
    ends.reduce<SlotRanges>(
      (all, end, at) => (at % 2 === 0 ? all : joinSlots(all, [[ends[at - 1], end]])),
      [],
    );
  if (name === "sflush") return ranges(numbers(1));
  // TRIMSLOTS RANGES count first last ...
  if (name === "trimslots") return ranges(numbers(3));
  const subcommand = name === "cluster" && words.length > 1 ? optionOf(words[1]) : "";
  if (subcommand === "flushslot") return numbers(2).map((slot) => [slot, slot]);
  // Valkey replicates the state of a slot migration with these.
  return subcommand === "syncslots" || subcommand === "setslot" ? [] : null;
}

function cannotFollow(what: string): CliError {
  return new CliError("refused", `the source ran ${what}: start over with an empty cluster`);
}
