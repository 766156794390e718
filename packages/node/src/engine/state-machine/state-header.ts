/** The replicated state outside the keyspace's records, in its snapshot form and as a hash. */
import type { UserTable, UserTableRecord } from "@ferrite/acl";
import type { ColdRecord, Keyspace } from "@ferrite/storage";
import type { ComputationRecord, Computations } from "../commands/computations.ts";
import type { MembersSnapshot } from "../membership/member-schema.ts";
import type { MembersTable } from "../membership/members-table.ts";
import type { AnchorRecord, Anchors } from "./anchors.ts";
import { canonicalJson } from "./canonical-json.ts";
import type { ChangeStampsRecord } from "./change-stamps.ts";
import type { ClusterSettings, ClusterSettingsRecord } from "./cluster-settings.ts";
import { ReplicaError } from "./errors.ts";
import { ChangeFeed, type FeedRecord } from "./feed/change-feed.ts";
import type { ImportTable, RunningImport } from "./import-table.ts";
import type { KeyChanges } from "./key-changes.ts";
import { checkLevel } from "./members-in-apply.ts";
import type { Scripts, ScriptsRecord } from "./scripts/scripts.ts";
import type { Sessions } from "./sessions.ts";
import type { SubscribersRecord } from "./subscriber-table.ts";
import type { WaitingClientsRecord } from "./waiting-clients.ts";
import type { WaitingService } from "./waiting-service.ts";
import type { SearchIndexes, SearchIndexesRecord } from "../commands/search-indexes.ts";
import type { ShardRecord, ShardState } from "../shards/shard-state.ts";
import { tracksChanges } from "../replay/level-rules.ts";

export interface StateHeader {
  readonly sessions: ReturnType<Sessions["records"]>;
  readonly timeMs: number;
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
  /** Absent if no import is running. */
  readonly imports?: readonly RunningImport[];
  /** Absent in an unsharded cluster. */
  readonly shard?: ShardRecord;
  /** The segments of cold values. Absent until tiering is used. */
  readonly cold?: ColdRecord;
  /** The position of the stream for Redis replicas. Absent while there is none. */
  readonly feed?: FeedRecord;
  /** When keys changed last, for WATCH. Absent in snapshots of the first release. */
  readonly changes?: ChangeStampsRecord;
}

export interface StateParts {
  readonly keyspace: Keyspace;
  readonly sessions: Sessions;
  readonly users: UserTable;
  readonly anchors: Anchors;
  readonly members: MembersTable;
  readonly settings: ClusterSettings;
  readonly changes: KeyChanges;
  readonly waiting: WaitingService;
  readonly scripts: Scripts;
  readonly computations: Computations;
  readonly searchIndexes: SearchIndexes;
  readonly imports: ImportTable;
  readonly shards: ShardState;
  readonly supportedLevel: number;
  readonly timeMs: number;
}

export function headerOf(parts: StateParts): StateHeader {
  const settings = parts.settings.record();
  const waiting = parts.waiting.clients.record();
  const scripts = parts.scripts.record();
  const subscribers = parts.scripts.subscribers.record();
  const computations = parts.computations.record();
  const searchIndexes = parts.searchIndexes.record();
  const imports = parts.imports.record();
  const cold = parts.keyspace.cold.segments.record();
  const feed = parts.changes.feed?.record();
  return {
    sessions: parts.sessions.records(),
    timeMs: parts.timeMs,
    users: parts.users.record(),
    anchors: parts.anchors.records(),
    ...(parts.anchors.nameKey === undefined ? {} : { auditNameKey: parts.anchors.nameKey }),
    members: parts.members.record(),
    ...(settings === null ? {} : { settings }),
    ...(waiting === null ? {} : { waiting }),
    ...(scripts === null ? {} : { scripts }),
    ...(subscribers === null ? {} : { subscribers }),
    ...(computations === null ? {} : { computations }),
    ...(searchIndexes === null ? {} : { searchIndexes }),
    ...(imports === null ? {} : { imports }),
    ...(parts.shards.record === null ? {} : { shard: parts.shards.record }),
    ...(cold === null ? {} : { cold }),
    ...(feed === undefined ? {} : { feed }),
    hashSeed: parts.keyspace.hashSeed,
    changes: parts.changes.stamps.record(),
  };
}

/**
 * Restores everything in the header except the time.
 * @throws ReplicaError BAD_SNAPSHOT if a part is unreadable or needs a higher feature level
 */
export function restoreParts(parts: StateParts, header: StateHeader): void {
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
  checkLevel({ level, version, supportedLevel: parts.supportedLevel }, "BAD_SNAPSHOT");
  if (header.hashSeed !== undefined) parts.keyspace.hashSeed = header.hashSeed;
  parts.sessions.restore(header.sessions);
  parts.anchors.restore(header.anchors);
  parts.anchors.nameKey = header.auditNameKey;
}

export function partsHash(parts: StateParts): string {
  const settings = parts.settings.record();
  const waiting = parts.waiting.clients.record();
  const scripts = parts.scripts.digest();
  const subscribers = parts.scripts.subscribersDigest();
  const computations = parts.computations.record();
  const searchIndexes = parts.searchIndexes.digest();
  const imports = parts.imports.record();
  const cold = parts.keyspace.cold.segments.digest();
  const small = canonicalJson([
    parts.sessions.records(),
    parts.anchors.records(),
    parts.members.record(),
    // Empty parts are omitted, so that the hash matches that of versions without them.
    ...(settings === null ? [] : [settings]),
    ...(tracksChanges(parts.members.level) ? [parts.changes.stamps.digest()] : []),
    ...(waiting === null ? [] : [waiting]),
    ...(scripts === null ? [] : [scripts]),
    ...(subscribers === null ? [] : [{ subscribers }]),
    ...(computations === null ? [] : [computations]),
    ...(searchIndexes === null ? [] : [{ searchIndexes }]),
    ...(imports === null ? [] : [{ imports }]),
    ...(parts.shards.record === null ? [] : [{ shard: parts.shards.record }]),
    ...(cold === null ? [] : [{ cold }]),
    ...(parts.changes.feed === null ? [] : [{ feed: parts.changes.feed.record() }]),
  ]);
  return `${parts.timeMs}-${parts.users.stateHash()}-${small}`;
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
