/** Copies the current value of keys from the source to the cluster. */
import { isKnownValue } from "@ferrite/node/rdb";
import type { Requester } from "../../connection/node-session.ts";
import { RespError, type RespValue, type Word } from "../../connection/resp-value.ts";
import type { ValueKind } from "../../rdb/object-types.ts";
import { keyText } from "../../terminal/key-text.ts";
import { convertAutomaticIds } from "../automatic-ids.ts";
import type { ImportReport } from "../import-report.ts";
import {
  isWrittenWhole,
  keyRequest,
  refusedKey,
  writeInParts,
  type Writable,
} from "../key-request.ts";
import {
  toBytes,
  FOOTER_BYTES,
  firstKeys,
  keyId,
  KEYS_AT_ONCE,
  type DatabaseKey,
} from "../keys.ts";
import { ChannelWriter, type ImportChannel } from "../replay/import-channel.ts";
import { accepted } from "../source/source-topology.ts";
import { hasSlot, slotOf } from "@ferrite/node/slots";
import type { Sides } from "../compare/comparison.ts";
import type { CopyState, Replayer } from "../replay/replayer.ts";
import { unreachable } from "../../errors.ts";
import type { ChangeFeed } from "./change-feed.ts";

/** How often the keys of a migrating slot are tried again. */
const RETRY_INTERVAL_MS = 1000;

/** The value includes all writes up to the offset `from`, and none after `until`. */
interface Copy {
  readonly feed: ChangeFeed;
  readonly replicationId: string;
  readonly from: number;
  readonly until: number;
}

export interface UncertainKeysOptions {
  readonly sides: Sides;
  readonly channel: ImportChannel;
  readonly replayer: Replayer;
  readonly report: ImportReport;
  readonly onCopied: (key: DatabaseKey) => void;
}

/**
 * Copies the keys whose writes could not be replayed. A value is read between two replication offsets, which say which
 * writes it includes, so that the replay of a busy key can continue afterwards.
 */
export class UncertainKeys {
  /** The IDs of keys that have left their primary in a slot migration that has not finished. */
  readonly migrating: Set<string> = new Set();
  readonly #options: UncertainKeysOptions;
  /** The copies that are newer than the replayed stream. */
  readonly #ahead = new Map<string, Copy & { readonly key: DatabaseKey }>();
  #retryAtMs = 0;

  constructor(options: UncertainKeysOptions) {
    this.#options = options;
  }

  get hasCopiesAhead(): boolean {
    return this.#ahead.size > 0;
  }

  /** The state of the key for a write of `feed` that ends at `offset`. */
  stateOf(key: DatabaseKey, feed: ChangeFeed, offset: number): CopyState {
    if (this.#ahead.size === 0 && this.migrating.size === 0) return "before";
    const id = keyId(key);
    if (this.migrating.has(id)) return "unknown";
    const copy = this.#ahead.get(id);
    if (copy === undefined) return "before";
    if (copy.feed !== feed || copy.replicationId !== feed.id) return "unknown";
    if (offset <= copy.from) return "after";
    return offset > copy.until ? "before" : "unknown";
  }

  /** Forgets the copies that the replay has reached. After a failover, the others may hold writes that the source has lost. */
  review(): void {
    for (const [id, { key, feed, replicationId, until }] of this.#ahead) {
      const isLost = feed.isRetired || feed.id !== replicationId;
      if (isLost) this.#options.replayer.doubt(key, "a failover");
      if (isLost || feed.offset >= until) this.#ahead.delete(id);
    }
    if (performance.now() > this.#retryAtMs) this.retryMigrating();
  }

  retryMigrating(): void {
    this.#retryAtMs = performance.now() + RETRY_INTERVAL_MS;
    for (const key of firstKeys(this.migrating, Infinity)) {
      this.#options.replayer.doubt(key, "a slot migration");
    }
  }

  /** Copies the oldest uncertain keys. Returns false if none could be read. @throws CliError */
  async copySome(feeds: readonly ChangeFeed[]): Promise<boolean> {
    const { uncertain } = this.#options.replayer;
    const keys = firstKeys(uncertain, KEYS_AT_ONCE);
    const { size } = uncertain;
    const owners = Map.groupBy(keys, ({ name }) => {
      const slot = slotOf(toBytes(name));
      return feeds.find(({ slots }) => hasSlot(slots, slot));
    });
    for (const [feed, own] of owners) {
      if (feed === undefined) for (const key of own) this.#postpone(key);
      // The snapshot would overwrite the copy with an older value.
      if (feed === undefined || !feed.isLoaded) continue;
      for (const [database, group] of Map.groupBy(own, (key) => key.database)) {
        await this.#copy(feed, database, group);
      }
    }
    return uncertain.size < size;
  }

  async #copy(feed: ChangeFeed, database: number, keys: readonly DatabaseKey[]): Promise<void> {
    const { sides, channel, report, replayer, onCopied } = this.#options;
    let copy: Copy;
    const observer: CopyObserver = {
      read(before, after) {
        const [from, until] = [before, after].map((info) => positionIn(info));
        copy = { feed, replicationId: feed.id, from: from.offset, until: until.offset };
        // Another history may belong to a server that has lost its keys, which must not be copied as deletions.
        return from.id === feed.id && until.id === feed.id && from.offset >= feed.offset;
      },
      moved: (name) => this.#postpone({ database, name }),
      copied: (name) => {
        const key = { database, name };
        replayer.uncertain.delete(keyId(key));
        this.migrating.delete(keyId(key));
        this.#ahead.set(keyId(key), { ...copy, key });
        onCopied(key);
      },
    };
    const source = sides.source.at(feed.primary, database);
    const cluster = new ChannelWriter(channel, database);
    const copier = new KeyCopier({ ...sides, source, cluster, report, observer });
    // The keys stay uncertain if the source is unreachable, which the check of the links reports.
    await copier.copy(keys.map(({ name }) => name)).catch((error: unknown) => {
      if (!unreachable(error).message.startsWith(source.where)) throw error;
    });
  }

  #postpone(key: DatabaseKey): void {
    this.#options.replayer.uncertain.delete(keyId(key));
    this.migrating.add(keyId(key));
  }
}

function positionIn(info: string): { readonly id: string | undefined; readonly offset: number } {
  const id = /^master_replid:(\w+)/m.exec(info)?.[1];
  return { id, offset: Number(/^master_repl_offset:(\d+)/m.exec(info)?.[1]) };
}

/** The limit on values held in memory at a time, except for a single larger value. */
const VALUES_BYTES_MAX = 4 * 1024 * 1024;

/** The assumed size of a value whose size the source does not report. */
const ASSUMED_BYTES: number = 64 * 1024;

const REPLICATION = ["INFO", "replication"];
/** The replies for each key: its type, expiry time and value. */
const REPLIES_PER_KEY = 3;

interface Facts {
  readonly name: string;
  readonly type: RespValue;
  readonly lengthBytes: number;
}

/** Follows the copy of keys that the cluster has already. A key for which it gets no call was not copied. */
export interface CopyObserver {
  /** Receives INFO from just before and after the next values were read. They are written only if it returns true. */
  read(before: string, after: string): boolean;
  /** The key is not at this server. */
  moved(name: string): void;
  copied(name: string): void;
}

export interface KeyCopierOptions {
  /** Both sessions must decode strings as latin1. */
  readonly source: Requester;
  readonly cluster: Requester;
  readonly report: ImportReport;
  /** Without it, the keys count as copied for the first time. */
  readonly observer?: CopyObserver;
  /** Redis before 7 has only PTTL, which is off by the latency of the reply. */
  readonly hasExpireTime: boolean;
}

export class KeyCopier {
  /** Counts values only. */
  copiedBytes = 0;
  readonly #options: KeyCopierOptions;

  constructor(options: KeyCopierOptions) {
    this.#options = options;
  }

  /** The names are latin1. @throws CliError if either side refused a command */
  async copy(names: readonly string[]): Promise<void> {
    for (let left = names; left.length > 0;) {
      const changed: string[] = [];
      for (const group of groupBySize(await this.#readFacts(left))) {
        changed.push(...(await this.#copyValues(group)));
      }
      left = changed;
    }
  }

  async #readFacts(names: readonly string[]): Promise<readonly Facts[]> {
    const types = await this.#read(names.map((name) => ["TYPE", toBytes(name)]));
    const lengths = await this.#read(
      names.map((name, at) =>
        types[at] === "string" ? ["STRLEN", toBytes(name)] : ["MEMORY", "USAGE", toBytes(name)],
      ),
    );
    return names.map((name, at) => {
      const length = types[at] === "none" ? 0 : lengths[at];
      const lengthBytes = typeof length === "number" ? length : ASSUMED_BYTES;
      return { name, type: types[at], lengthBytes };
    });
  }

  /** Returns the keys that have changed their type since it was read. */
  async #copyValues(group: readonly Facts[]): Promise<readonly string[]> {
    const { observer, hasExpireTime } = this.#options;
    const reads = group.flatMap(({ name, type }) => [
      ["TYPE", toBytes(name)],
      [hasExpireTime ? "PEXPIRETIME" : "PTTL", toBytes(name)],
      [type === "string" ? "GET" : "DUMP", toBytes(name)],
    ]);
    // One pipeline leaves other clients little time to write between the two offsets.
    const all = await this.#read(
      observer === undefined ? reads : [REPLICATION, ...reads, REPLICATION],
    );
    if (observer?.read(all[0] as string, all.at(-1) as string) === false) return [];
    const replies = observer === undefined ? all : all.slice(1, -1);
    const originMs = hasExpireTime ? 0 : Date.now();
    const changed: string[] = [];
    const copied: string[] = [];
    const requests: (readonly Word[])[] = [];
    for (const [at, { name, type }] of group.entries()) {
      const own = replies.slice(REPLIES_PER_KEY * at, REPLIES_PER_KEY * (at + 1));
      const [typeNow, time, value] = own;
      if (own.some((reply) => reply instanceof RespError && isRedirect(reply)))
        observer?.moved(name);
      else if (typeNow !== type) changed.push(name);
      else {
        const key = {
          name: toBytes(name),
          kind: type as ValueKind,
          expireAtMs: expiry(time, originMs),
        };
        requests.push(...(await this.#requestsFor(key, value)));
        copied.push(name);
      }
    }
    const written = await this.#options.cluster.ask(requests);
    for (const [at, reply] of written.entries()) {
      if (reply instanceof RespError) throw refusedKey(requests[at][1] as Buffer, reply);
    }
    for (const name of copied) observer?.copied(name);
    return changed;
  }

  /** Returns what is left to write. A large value is written at once. */
  async #requestsFor(facts: KeyFacts, value: RespValue): Promise<readonly (readonly Word[])[]> {
    const { cluster, report, observer } = this.#options;
    const isFirst = observer === undefined;
    const key = typeof value === "string" ? asWritable(facts, toBytes(value)) : null;
    if (key === null) {
      // A string without a value has just been deleted or replaced. Any other value has a type that cannot be copied.
      const isGone = value === null || facts.kind === "string";
      if (!isGone) report.leaveOutOnce(isFirst ? "type" : "changed", facts.name, facts.kind);
      return isFirst && isGone ? [] : [["UNLINK", facts.name]];
    }
    if (key.kind === "stream") await convertAutomaticIds(key);
    if (isFirst) report.written++;
    else report.changed++;
    this.copiedBytes += (key.value ?? key.encoded!).length;
    if (isWrittenWhole(key)) return [keyRequest(key, "replace")!];
    if (cluster instanceof ChannelWriter) await cluster.replaceInParts(key);
    else await writeInParts(cluster, key, { mayBeThere: true });
    return [];
  }

  /** @throws CliError if the source refuses a command, which must not be mistaken for a missing key or expiry */
  async #read(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]> {
    const { source } = this.#options;
    const replies = await source.ask(requests);
    for (const [at, reply] of replies.entries()) {
      const [command, name] = requests[at];
      if (!(reply instanceof RespError) || isRedirect(reply) || isHarmless(command, reply))
        continue;
      accepted(source, `${command.toString()} of ${keyText(Buffer.from(name))}`, reply);
    }
    return replies;
  }
}

export function isRedirect({ text }: RespError): boolean {
  return /^(?:MOVED|ASK|TRYAGAIN) /.test(text);
}

/** The length is optional, and a key may have changed its type or have one that the source cannot DUMP. */
function isHarmless(command: Word, { text }: RespError): boolean {
  if (command === "STRLEN" || command === "MEMORY") return true;
  return command === "DUMP"
    ? !/^(?:NOPERM|LOADING|BUSY|CLUSTERDOWN|MASTERDOWN)|unknown command/i.test(text)
    : text.startsWith("WRONGTYPE");
}

type KeyFacts = Pick<Writable, "name" | "kind" | "expireAtMs">;

/** Returns null for a type that Ferrite does not support. */
function asWritable(key: KeyFacts, bytes: Buffer): Writable | null {
  if (key.kind === "string") return { ...key, value: bytes, encoded: null };
  const encoded = bytes.subarray(0, -FOOTER_BYTES);
  return isKnownValue(encoded) ? { ...key, value: null, encoded } : null;
}

function* groupBySize(keys: readonly Facts[]): Generator<readonly Facts[]> {
  let group: Facts[] = [];
  let bytes = 0;
  for (const key of keys) {
    if (group.length > 0 && bytes + key.lengthBytes > VALUES_BYTES_MAX) {
      yield group;
      group = [];
      bytes = 0;
    }
    group.push(key);
    bytes += key.lengthBytes;
  }
  if (group.length > 0) yield group;
}

/** A negative time means that the key has no expiry or no longer exists. */
function expiry(time: RespValue | undefined, originMs: number): number | null {
  return typeof time === "number" && time >= 0 ? originMs + time : null;
}
