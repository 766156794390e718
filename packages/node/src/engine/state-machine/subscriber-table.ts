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

/** Every snapshot header holds the table. Names beyond either limit are left out. */
export const SUBSCRIBER_TABLE_BYTES_MAX: number = 8 * 1024 * 1024;
export const COUNTED_NAME_BYTES_MAX: number = 64 * 1024;
const ENTRY_BYTES = 16;
const KINDS: readonly SubscriptionKind[] = ["channel", "pattern", "shard"];
const LOOKUP_NS = 100;

/** For each source, the words of the write that creates it. */
export type SubscribersRecord = readonly (readonly string[])[];

interface Source {
  version: string;
  bytes: number;
  patternBytes: number;
  readonly names: Record<SubscriptionKind, NameMap<{ count: number; glob: Glob | null }>>;
}

export function isOfOtherShard(source: string): boolean {
  return source.includes("/");
}

export class SubscriberTable implements SubscribersView {
  readonly #sources: Map<string, Source> = new Map();
  #bytes = 0;

  sources(): readonly string[] {
    return [...this.#sources.keys()];
  }

  /** Empty if the source has no subscribers. */
  versionOf(source: string): string {
    return this.#sources.get(source)?.version ?? "";
  }

  /** Applies the words of a write after its name. Returns the number of names that were left out, or an error. */
  apply(words: readonly string[]): number | string {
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
      if (!this.#set(source, kind, words[at + 1], Number(words[at + 2]))) leftOut++;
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
    for (const [source, { names }] of this.#sources) {
      if (source === except) continue;
      receivers += names[isShard ? "shard" : "channel"].get(name)?.count ?? 0;
      if (isShard) continue;
      for (const { count, glob } of names.pattern.values()) {
        if (glob!.matches(channel, 0, channel.length)) receivers += count;
      }
    }
    return receivers;
  }

  names(kind: SubscriptionKind, pattern: string | null, except?: string): readonly string[] {
    const glob = pattern === null ? null : new Glob(Buffer.from(pattern, "latin1"));
    const found = new NameSet();
    for (const { names } of this.#ofThisShard(except)) {
      for (const name of names[kind].keys()) {
        if (glob?.matches(Buffer.from(name, "latin1"), 0, name.length) !== false) found.add(name);
      }
    }
    // The order of insertion differs on a node that has loaded a snapshot.
    return [...found].toSorted(byBytes);
  }

  count(kind: SubscriptionKind, name: string, except?: string): number {
    let count = 0;
    for (const { names } of this.#ofThisShard(except)) count += names[kind].get(name)?.count ?? 0;
    return count;
  }

  lookupNs(nameBytes: number): number {
    return this.#sources.size * (LOOKUP_NS + nameBytes);
  }

  matchingNs(channelBytes: number): number {
    let patternBytes = 0;
    for (const source of this.#sources.values()) patternBytes += source.patternBytes;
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
        const { version, names } = this.#sources.get(source)!;
        const counts = KINDS.flatMap((kind) =>
          [...names[kind]]
            .toSorted(([one], [other]) => byBytes(one, other))
            .flatMap(([name, { count }]) => [kind, name, String(count)]),
        );
        return [source, "", version].concat(counts);
      });
  }

  digest(sha1: Sha1): string | null {
    const record = this.record();
    return record === null ? null : sha1(Buffer.from(JSON.stringify(record))).toString("hex");
  }

  /** @throws RangeError if the record is malformed */
  restore(record: SubscribersRecord | null): void {
    this.#sources.clear();
    this.#bytes = 0;
    for (const words of record ?? []) {
      if (this.apply(words) !== 0) throw new RangeError("malformed subscriber counts");
    }
  }

  *#ofThisShard(except: string | undefined): Iterable<Source> {
    for (const [name, source] of this.#sources) {
      if (name !== except && !isOfOtherShard(name)) yield source;
    }
  }

  /** Returns false if the name does not fit. */
  #set(source: Source, kind: SubscriptionKind, name: string, count: number): boolean {
    const names = source.names[kind];
    const before = names.get(name);
    const bytes = (Number(count > 0) - Number(before !== undefined)) * (ENTRY_BYTES + name.length);
    if (this.#bytes + bytes > SUBSCRIBER_TABLE_BYTES_MAX) return false;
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
  return { version: "", bytes: 0, patternBytes: 0, names };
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
