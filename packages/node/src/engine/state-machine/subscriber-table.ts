/**
 * The subscriber counts of all nodes, so that PUBLISH and PUBSUB in a script have the same result everywhere. Only an internal write
 * changes them, so no rollback has to:
 *
 *   subscribers  source  base  version  (kind name count)...
 *
 * A source is the ID of a member, or `shard/name` for a node of another shard. The write applies only if the source has the version
 * `base`. An empty base replaces the source, and an empty version removes it.
 */
import { Glob, GLOB_BYTES_MAX } from "@ferrite/acl";
import { NameMap, NameSet } from "../commands/registry/name-map.ts";
import type {
  SubscriptionKind,
  Publication,
  SubscribersView,
} from "../commands/views/pubsub-view.ts";
import type { Sha1 } from "../commands/digest.ts";
import { FEATURE_LEVEL_MAX } from "../feature-level.ts";
import { countsAllChannels } from "../replay/level-rules.ts";

/**
 * Every snapshot header holds the table. Once its names have this size, further channels are stored as a hash. Patterns cannot be
 * hashed, so they may have this size by themselves.
 */
export const SUBSCRIBER_TABLE_BYTES_MAX: number = 8 * 1024 * 1024;
/** The subscriptions to this many channels take several gigabytes on their nodes. */
export const HASHED_CHANNELS_MAX: number = 8 * 1024 * 1024;
export const COUNTED_NAME_BYTES_MAX: number = 64 * 1024;
const ENTRY_BYTES = 16;
/** In a record, a hashed channel is its hash (f64) and its count (u32). */
const HASHED_ENTRY_BYTES = 12;
const HASHED = "hashed";
const HASHING_NS = 3000;
const KINDS: readonly SubscriptionKind[] = ["channel", "pattern", "shard"];
const LOOKUP_NS = 100;

/** For each source, the words of the write that creates it. Any hashed channels follow as `hashed` and their entries in Base64. */
export type SubscribersRecord = readonly (readonly string[])[];

interface Source {
  version: string;
  bytes: number;
  patternBytes: number;
  readonly names: Record<SubscriptionKind, NameMap<{ count: number; glob: Glob | null }>>;
  /** The counts of the channels that did not fit into `names`. A record keeps their order, so it is the same on all nodes. */
  readonly hashed: Map<number, number>;
}

/** Stores a count, or returns false if the name does not fit. */
type Setter = (source: Source, kind: SubscriptionKind, name: string, count: number) => boolean;

export function isOfOtherShard(source: string): boolean {
  return source.includes("/");
}

export class SubscriberTable implements SubscribersView {
  readonly #sources: Map<string, Source> = new Map();
  readonly #sha1: Sha1;
  readonly #hashedMax: number;
  #bytes = 0;

  constructor(sha1: Sha1, hashedMax: number = HASHED_CHANNELS_MAX) {
    this.#sha1 = sha1;
    this.#hashedMax = hashedMax;
  }

  sources(): readonly string[] {
    return [...this.#sources.keys()];
  }

  /** Empty if the source has no subscribers. */
  versionOf(source: string): string {
    return this.#sources.get(source)?.version ?? "";
  }

  /** Applies the words of a write after its name. Returns the number of names that were left out, or an error. */
  apply(words: readonly string[], level: number = FEATURE_LEVEL_MAX): number | string {
    return this.#update(words, (source, kind, name, count) => {
      if (countsAllChannels(level)) return this.#setOrHash(source, kind, name, count);
      const fits = this.#bytes + growth(source, kind, name, count) <= SUBSCRIBER_TABLE_BYTES_MAX;
      return fits && this.#set(source, kind, name, count);
    });
  }

  #update(words: readonly string[], set: Setter): number | string {
    if (!isWellFormed(words)) return "ERR malformed subscriber counts";
    const [name, base, version] = words;
    if (base !== "" && base !== this.versionOf(name))
      return "ERR the subscriber counts have changed";
    if (base === "" || version === "") this.drop(name);
    if (version === "") return 0;
    const source = this.#sources.getOrInsertComputed(name, newSource);
    source.version = version;
    let leftOut = 0;
    for (let at = 3; at < words.length; at += 3) {
      const kind = words[at] as SubscriptionKind;
      if (!set(source, kind, words[at + 1], Number(words[at + 2]))) leftOut++;
    }
    return leftOut;
  }

  drop(source: string): void {
    this.#bytes -= this.#sources.get(source)?.bytes ?? 0;
    this.#sources.delete(source);
  }

  receivers(
    { isShard, channel }: Pick<Publication, "isShard" | "channel">,
    except?: string,
  ): number {
    if (this.#sources.size === 0) return 0;
    const name = Buffer.from(channel.buffer, channel.byteOffset, channel.length).toString("latin1");
    let receivers = 0;
    for (const [id, source] of this.#sources) {
      if (id === except) continue;
      receivers += this.#countAt(source, isShard ? "shard" : "channel", name);
      if (isShard) continue;
      for (const { count, glob } of source.names.pattern.values()) {
        if (glob!.matches(channel, 0, channel.length)) receivers += count;
      }
    }
    return receivers;
  }

  names(kind: SubscriptionKind, pattern: string | null, except?: string): readonly string[] | null {
    const glob = pattern === null ? null : new Glob(Buffer.from(pattern, "latin1"));
    const found = new NameSet();
    for (const { names, hashed } of this.#ofThisShard(except)) {
      if (kind !== "pattern" && hashed.size > 0) return null;
      for (const name of names[kind].keys()) {
        if (glob?.matches(Buffer.from(name, "latin1"), 0, name.length) !== false) found.add(name);
      }
    }
    // The order of insertion differs on a node that has loaded a snapshot.
    return [...found].toSorted(byBytes);
  }

  count(kind: SubscriptionKind, name: string, except?: string): number {
    let count = 0;
    for (const source of this.#ofThisShard(except)) count += this.#countAt(source, kind, name);
    return count;
  }

  lookupNs(nameBytes: number): number {
    const hashingNs = this.#sum(({ hashed }) => (hashed.size > 0 ? HASHING_NS + 3 * nameBytes : 0));
    return this.#sources.size * (LOOKUP_NS + nameBytes) + hashingNs;
  }

  matchingNs(channelBytes: number): number {
    const patternBytes = this.#sum((source) => source.patternBytes);
    return this.lookupNs(channelBytes) + patternBytes * (1 + (channelBytes >>> 3));
  }

  listingNs(patternBytes: number): number {
    return this.#bytes * (50 + (patternBytes >>> 3));
  }

  /** Sorted, so that equal tables give equal bytes. Null if the table is empty. */
  record(): SubscribersRecord | null {
    if (this.#sources.size === 0) return null;
    return this.sources()
      .toSorted(byBytes)
      .map((source) => {
        const { version, names, hashed } = this.#sources.get(source)!;
        const counts = KINDS.flatMap((kind) =>
          [...names[kind]]
            .toSorted(([one], [other]) => byBytes(one, other))
            .flatMap(([name, { count }]) => [kind, name, String(count)]),
        );
        return [source, "", version].concat(
          counts,
          hashed.size > 0 ? [HASHED, encode(hashed)] : [],
        );
      });
  }

  digest(): string | null {
    const record = this.record();
    return record === null ? null : this.#sha1(Buffer.from(JSON.stringify(record))).toString("hex");
  }

  /** @throws RangeError if the record is malformed */
  restore(record: SubscribersRecord | null): void {
    this.#sources.clear();
    this.#bytes = 0;
    for (const words of record ?? []) {
      const hasHashed = words.length % 3 === 2 && words.at(-2) === HASHED;
      const write = hasHashed ? words.slice(0, -2) : words;
      if (this.#update(write, (...entry) => this.#set(...entry)) !== 0)
        throw new RangeError("malformed subscriber counts");
      if (hasHashed) decode(words.at(-1)!, this.#sources.get(words[0])!.hashed);
    }
  }

  *#ofThisShard(except: string | undefined): Iterable<Source> {
    for (const [name, source] of this.#sources) {
      if (name !== except && !isOfOtherShard(name)) yield source;
    }
  }

  #sum(of: (source: Source) => number): number {
    let sum = 0;
    for (const source of this.#sources.values()) sum += of(source);
    return sum;
  }

  #countAt({ names, hashed }: Source, kind: SubscriptionKind, name: string): number {
    const count = names[kind].get(name)?.count;
    return count ?? (hashed.size > 0 ? hashed.get(this.#hashOf(kind, name)) : 0) ?? 0;
  }

  /** The hash has 53 bits. Among a million hashed channels, a lookup finds the count of another one with a probability of 1e-10. */
  #hashOf(kind: SubscriptionKind, name: string): number {
    const digest = this.#sha1(Buffer.from(`${kind} ${name}`, "latin1"));
    return digest.readUIntLE(0, 6) * 32 + (digest[6] & 31);
  }

  #setOrHash(source: Source, kind: SubscriptionKind, name: string, count: number): boolean {
    const bytes = growth(source, kind, name, count);
    const usedBytes = kind === "pattern" ? this.#sum((each) => each.patternBytes) : this.#bytes;
    const fits = bytes <= 0 || usedBytes + bytes <= SUBSCRIBER_TABLE_BYTES_MAX;
    const { hashed } = source;
    const mayBeHashed = kind !== "pattern" && (!fits || hashed.size > 0);
    if (!mayBeHashed || source.names[kind].has(name))
      return fits && this.#set(source, kind, name, count);
    const hash = this.#hashOf(kind, name);
    if (!hashed.has(hash)) {
      if (fits) return this.#set(source, kind, name, count);
      if (this.#sum((each) => each.hashed.size) >= this.#hashedMax) return false;
    }
    if (count === 0) hashed.delete(hash);
    else hashed.set(hash, count);
    return true;
  }

  #set(source: Source, kind: SubscriptionKind, name: string, count: number): true {
    const names = source.names[kind];
    const before = names.get(name);
    const bytes = growth(source, kind, name, count);
    this.#bytes += bytes;
    source.bytes += bytes;
    if (kind === "pattern") source.patternBytes += bytes;
    if (count === 0) names.delete(name);
    else if (before !== undefined) before.count = count;
    else {
      const glob = kind === "pattern" ? new Glob(Buffer.from(name, "latin1")) : null;
      names.set(name, { count, glob });
    }
    return true;
  }
}

function newSource(): Source {
  const names: Source["names"] = {
    channel: new NameMap(),
    pattern: new NameMap(),
    shard: new NameMap(),
  };
  return { version: "", bytes: 0, patternBytes: 0, names, hashed: new Map() };
}

/** The change in size if the name gets this count. */
function growth(source: Source, kind: SubscriptionKind, name: string, count: number): number {
  return (Number(count > 0) - Number(source.names[kind].has(name))) * (ENTRY_BYTES + name.length);
}

function encode(hashed: ReadonlyMap<number, number>): string {
  const bytes = Buffer.alloc(hashed.size * HASHED_ENTRY_BYTES);
  let at = 0;
  for (const [hash, count] of hashed)
    at = bytes.writeUInt32LE(count, bytes.writeDoubleLE(hash, at));
  return bytes.toString("base64");
}

/** @throws RangeError if the last entry is incomplete */
function decode(text: string, hashed: Map<number, number>): void {
  const bytes = Buffer.from(text, "base64");
  for (let at = 0; at < bytes.length; at += HASHED_ENTRY_BYTES)
    hashed.set(bytes.readDoubleLE(at), bytes.readUInt32LE(at + 8));
}

function byBytes(one: string, other: string): number {
  return one < other ? -1 : 1;
}

function isWellFormed(words: readonly string[]): boolean {
  if (words.length === 0 || words.length % 3 !== 0) return false;
  if (!words.every((word) => typeof word === "string")) return false;
  for (let at = 3; at < words.length; at += 3) {
    const bytesMax = words[at] === "pattern" ? GLOB_BYTES_MAX : COUNTED_NAME_BYTES_MAX;
    if (!KINDS.includes(words[at] as SubscriptionKind) || words[at + 1].length > bytesMax)
      return false;
    if (!/^\d{1,9}$/.test(words[at + 2])) return false;
  }
  return true;
}
