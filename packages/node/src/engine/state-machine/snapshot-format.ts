/**
 * The body of a snapshot (the store adds checksum and file header):
 *
 *   u32 length of the header   header, msgpack   records of the keyspace (storage/keyspace), to the end
 */
import { decodeMessagePack, encodeMessagePack, type ColdRecord } from "@ferrite/storage";
import { isAnchor, type AnchorRecord } from "./anchors.ts";
import { ReplicaError, checkLevel } from "./errors.ts";
import type { UserTableRecord } from "@ferrite/acl";
import type { ComputationRecord } from "../commands/computations.ts";
import type { MembersSnapshot } from "../membership/member-writes.ts";
import type { ChangeStampsRecord } from "./change-stamps.ts";
import type { ClusterSettingsRecord } from "./cluster-settings.ts";
import { ChangeFeed, type FeedRecord } from "./feed/change-feed.ts";
import type { ImportRecord } from "./import-table.ts";
import type { MessageCounts } from "./key-changes.ts";
import type { ScriptsRecord } from "./scripts/scripts.ts";
import type { Sessions } from "./sessions.ts";
import type { SubscribersRecord } from "./subscriber-table.ts";
import type { WaitingClientsRecord } from "./waiting-clients.ts";
import type { SearchIndexesRecord } from "../commands/search-indexes.ts";
import type { ShardRecord } from "../shards/shard-state.ts";
import { tracksChanges } from "../replay/level-rules.ts";
import type { ReplicatedState } from "./replicated-state.ts";

/** The format of the first versions, which is still written while the cluster is at feature level 0. */
const FORMAT = 2;
/** The same layout. The number differs so that the first versions reject it instead of ignoring its members. */
const FORMAT_WITH_MEMBERS = 3;
/**
 * A header holds a few records per node, up to 8 MiB of users (AclLimits.tableBytesMax, at most 16 MiB encoded), 20 MiB of scripts and
 * functions (scripts/), the subscriber counts (at most 160 MiB encoded), 9 MiB of index definitions and aliases (at most 18 MiB encoded), and the open segment of up to 16 MiB
 * of cold values with the table of the sealed ones. A larger header is invalid.
 */
export const SNAPSHOT_HEADER_BYTES_MAX: number = 256 * 1024 * 1024;

export function encodeHeader(header: StateHeader): Buffer {
  const isPlain = (header.members?.level ?? 0) === 0;
  const body = encodeMessagePack({ format: isPlain ? FORMAT : FORMAT_WITH_MEMBERS, ...header });
  const bytes = Buffer.allocUnsafeSlow(4 + body.length);
  bytes.writeUInt32LE(body.length, 0);
  body.copy(bytes, 4);
  return bytes;
}

/** Parses the header from the first chunks of a snapshot's body, which may be split anywhere. */
export class SnapshotHeaderReader {
  #pieces: Buffer[] = [];
  #bytes = 0;
  #wantedBytes = 4;

  /** Returns null until the header is complete, and then also the bytes behind it. @throws ReplicaError BAD_SNAPSHOT */
  write(bytes: Uint8Array): { readonly header: StateHeader; readonly rest: Buffer } | null {
    this.#pieces.push(Buffer.from(bytes));
    this.#bytes += bytes.length;
    if (this.#bytes < this.#wantedBytes) return null;
    const head = Buffer.concat(this.#pieces);
    this.#pieces = [head];
    const length = head.readUInt32LE(0);
    if (length > SNAPSHOT_HEADER_BYTES_MAX) throw badHeader(`claims ${length} bytes`);
    this.#wantedBytes = 4 + length;
    if (head.length < this.#wantedBytes) return null;
    const header = checkHeader(decodeMessagePack(head.subarray(4, 4 + length)));
    return { header, rest: head.subarray(4 + length) };
  }
}

export interface RecordSink {
  write(bytes: Uint8Array): void;
  end(): void;
}

/** Parses a snapshot's body from arbitrarily split chunks: first the header, then the keyspace's records. */
export class SnapshotReader {
  readonly #restore: RecordSink;
  readonly #onHeader: (header: StateHeader) => void;
  /** Null once the header has been read. */
  #head: SnapshotHeaderReader | null = new SnapshotHeaderReader();

  /** `restore` is usually the result of `Keyspace.restore`. */
  constructor(restore: RecordSink, onHeader: (header: StateHeader) => void) {
    this.#restore = restore;
    this.#onHeader = onHeader;
  }

  /** Throws ReplicaError BAD_SNAPSHOT, or the keyspace's own error for its records. */
  write(bytes: Uint8Array): void {
    if (this.#head === null) return this.#restore.write(bytes);
    const read = this.#head.write(bytes);
    if (read === null) return;
    this.#head = null;
    this.#onHeader(read.header);
    if (read.rest.length > 0) this.#restore.write(read.rest);
  }

  end(): void {
    if (this.#head !== null)
      throw new ReplicaError("BAD_SNAPSHOT", "the snapshot ends inside its header");
    this.#restore.end();
  }
}

/** Each of these is validated by the module that uses it (`restoreParts`). */
const OPTIONAL_PARTS = (
  "members settings waiting scripts subscribers computations searchIndexes imports shard cold " +
  "feed hashSeed changes requestMicroseconds messageCounts blessedKeys"
).split(" ") as (keyof StateHeader)[];

function checkHeader(value: unknown): StateHeader {
  const header = value as Partial<StateHeader & { format: number }> | null;
  const format = typeof header === "object" ? header?.format : undefined;
  if (header === null || (format !== FORMAT && format !== FORMAT_WITH_MEMBERS)) {
    throw badHeader("has a format this version does not know; run the version that wrote it");
  }
  const { sessions, timeMs, users, anchors, hashSeed, auditNameKey } = header;
  if (!Array.isArray(sessions) || typeof timeMs !== "number" || !Number.isFinite(timeMs))
    throw badHeader("lacks sessions or time");
  if (!sessions.every(isSessionRecord)) throw badHeader("holds a session that is none");
  if (typeof users !== "object" || users === null) throw badHeader("lacks the users");
  if (hashSeed !== undefined && !(Number.isSafeInteger(hashSeed) && hashSeed >= 0))
    throw badHeader("holds a seed that is none");
  if (!Number.isSafeInteger(header.requestMicroseconds ?? 0))
    throw badHeader("holds an invalid time of a request");
  if (!Object.values(header.messageCounts ?? {}).every(Number.isSafeInteger))
    throw badHeader("holds an invalid number of messages");
  if (!Array.isArray(anchors) || !anchors.every(isAnchorRecord))
    throw badHeader("holds an anchor that is none");
  const optional = OPTIONAL_PARTS.filter((name) => header[name] !== undefined);
  return {
    sessions,
    timeMs,
    users,
    anchors,
    ...(typeof auditNameKey === "string" ? { auditNameKey } : {}),
    ...Object.fromEntries(optional.map((name) => [name, header[name]])),
  };
}

function isSessionRecord(record: unknown): boolean {
  if (!Array.isArray(record) || typeof record[0] !== "string") return false;
  return Number.isSafeInteger(record[1]) && Number.isSafeInteger(record[2]);
}

function isAnchorRecord(record: unknown): boolean {
  if (!Array.isArray(record) || record.length !== 3) return false;
  const [nodeId, sequence, head] = record as [unknown, number, string];
  return typeof nodeId === "string" && isAnchor({ sequence, head });
}

function badHeader(fault: string): ReplicaError {
  return new ReplicaError("BAD_SNAPSHOT", `the snapshot's header ${fault}`);
}

// The replicated state outside the keyspace's records, in its snapshot form and as a hash.

export interface StateHeader {
  readonly sessions: ReturnType<Sessions["records"]>;
  readonly timeMs: number;
  /** See `RequestTimes.latest`. Absent until a script has called TIME. */
  readonly requestMicroseconds?: number;
  /** Absent until a script or transaction has published. */
  readonly messageCounts?: MessageCounts;
  readonly users: UserTableRecord;
  readonly anchors: readonly AnchorRecord[];
  /** See `Anchors.nameKey`. */
  readonly auditNameKey?: string;
  /** Absent in snapshots of versions without a members table. */
  readonly members?: MembersSnapshot;
  /** Absent until settings are committed. */
  readonly settings?: ClusterSettingsRecord;
  /** Blocked clients. Absent until the first client has blocked. */
  readonly waiting?: WaitingClientsRecord;
  /** Absent if there are no scripts or functions. */
  readonly scripts?: ScriptsRecord;
  /** Absent if no node has subscribers. */
  readonly subscribers?: SubscribersRecord;
  /** The keyspace's hash seed, which determines the order of large collections. Absent in snapshots of earlier versions. */
  readonly hashSeed?: number;
  /** Locks of clients that are computing a missing cache value. Absent if there are none. */
  readonly computations?: readonly ComputationRecord[];
  /** Absent if there are no indexes. */
  readonly searchIndexes?: SearchIndexesRecord;
  /** The number of blessed keys, whose names are among the pages. Absent if there are none. */
  readonly blessedKeys?: number;
  /** Absent if no import is running. */
  readonly imports?: readonly ImportRecord[];
  /** Absent in an unsharded cluster. */
  readonly shard?: ShardRecord;
  /** The segments of cold values. Absent until tiering is used. */
  readonly cold?: ColdRecord;
  /** The position of the stream for Redis replicas. Absent while there is none. */
  readonly feed?: FeedRecord;
  /** When keys changed last, for WATCH. Absent in snapshots of the first release. */
  readonly changes?: ChangeStampsRecord;
}

export function headerOf(parts: ReplicatedState): StateHeader {
  const header: { [Part in keyof StateHeader]: StateHeader[Part] | null | undefined } = {
    sessions: parts.sessions.records(),
    timeMs: parts.timeMs,
    requestMicroseconds: parts.requestTimes.latest || null,
    messageCounts: messageCountsOf(parts),
    users: parts.users.record(),
    anchors: parts.anchors.records(),
    auditNameKey: parts.anchors.nameKey,
    members: parts.members.record(),
    settings: parts.settings.record(),
    waiting: parts.waiting.clients.record(),
    scripts: parts.scripts.record(),
    subscribers: parts.scripts.subscribers.record(),
    computations: parts.computations.record(),
    searchIndexes: parts.searchIndexes.record(),
    imports: parts.imports.record(),
    shard: parts.shards.record,
    cold: parts.keyspace.cold.segments.record(),
    feed: parts.changes.feed?.record(),
    hashSeed: parts.keyspace.hashSeed,
    changes: parts.changes.stamps.record(),
  };
  const present = Object.entries(header).filter(([, part]) => part !== null && part !== undefined);
  return Object.fromEntries(present) as unknown as StateHeader;
}

/**
 * Restores everything in the header except the time.
 * @throws ReplicaError BAD_SNAPSHOT if a part is unreadable or needs a higher feature level
 */
export function restoreParts(parts: ReplicatedState, header: StateHeader): void {
  readable("users", () => parts.users.restore(header.users));
  readable("members", () => parts.members.restore(header.members));
  readable("settings", () => parts.settings.restore(header.settings ?? null));
  readable("changes", () => parts.changes.stamps.restore(header.changes ?? null));
  readable("waiting clients", () => parts.waiting.clients.restore(header.waiting ?? null));
  readable("scripts", () => parts.scripts.restore(header.scripts ?? null));
  readable("subscribers", () => parts.scripts.subscribers.restore(header.subscribers ?? null));
  readable("computations", () => parts.computations.restore(header.computations ?? null));
  readable("search indexes", () => parts.searchIndexes.restore(header.searchIndexes ?? null));
  readable("imports", () => parts.imports.restore(header.imports ?? null));
  readable("slots", () => parts.shards.restore(header.shard ?? null));
  readable("cold segments", () => parts.keyspace.cold.segments.restore(header.cold ?? null));
  readable("position of the replication stream", () => {
    const { feed } = header;
    parts.changes.feed = feed
      ? new ChangeFeed(feed, parts.keyspace, parts.scripts.libraries)
      : null;
  });
  const { level, levelVersion: version } = parts.members;
  checkLevel({ level, version }, parts.supportedLevel, "BAD_SNAPSHOT");
  if (header.hashSeed !== undefined) parts.keyspace.hashSeed = header.hashSeed;
  parts.sessions.restore(header.sessions);
  parts.anchors.restore(header.anchors);
  parts.anchors.nameKey = header.auditNameKey;
}

export function partsHash(parts: ReplicatedState): string {
  const named = (name: string, part: unknown): unknown => (part === null ? null : { [name]: part });
  const all = [
    parts.sessions.records(),
    parts.anchors.records(),
    parts.members.record(),
    parts.settings.record(),
    tracksChanges(parts.members.level) ? parts.changes.stamps.digest() : null,
    parts.waiting.clients.record(),
    parts.scripts.digest(),
    named("subscribers", parts.scripts.subscribers.digest()),
    parts.computations.record(),
    named("searchIndexes", parts.searchIndexes.digest()),
    named("imports", parts.imports.record()),
    named("shard", parts.shards.record),
    named("cold", parts.keyspace.cold.segments.digest()),
    named("feed", parts.changes.feed?.record() ?? null),
    named("requestMicroseconds", parts.requestTimes.latest || null),
    named("messageCounts", messageCountsOf(parts)),
  ];
  // Empty parts are omitted, so that the hash matches that of versions without them.
  const small = canonicalJson(all.filter((part) => part !== null));
  return `${parts.timeMs}-${parts.users.stateHash()}-${small}`;
}

function messageCountsOf({ changes }: ReplicatedState): MessageCounts | null {
  const { plain, shard } = changes.messageCounts;
  return plain + shard === 0 ? null : { plain, shard };
}

/** @throws ReplicaError BAD_SNAPSHOT, wrapping any error from `restore` */
function readable(what: string, restore: () => void): void {
  try {
    restore();
  } catch (error) {
    const reason = (error as Error).message;
    throw new ReplicaError("BAD_SNAPSHOT", `the ${what} in the snapshot: ${reason}`, {
      cause: error,
    });
  }
}

/**
 * JSON with object fields sorted by name, so that equal values give equal text. The insertion order may differ between a node that applied
 * the log and one that restored a snapshot.
 */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_name, part: unknown) => {
    if (part === null || typeof part !== "object" || Array.isArray(part)) return part;
    const fields = Object.entries(part);
    return Object.fromEntries(fields.sort(([left], [right]) => (left < right ? -1 : 1)));
  });
}
