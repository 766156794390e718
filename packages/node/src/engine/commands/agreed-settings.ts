/**
 * Cluster-wide settings. Writes depend on them, for example for collection encodings and eviction, so they are part of
 * the replicated state (engine/state-machine/cluster-settings.ts).
 */
import { defaultCollectionLimits, type CollectionLimits } from "@ferrite/storage/collection-limits";
import { LEVEL_0_1, LEVEL_0_2, LEVEL_0_3, LEVEL_0_4 } from "../feature-level.ts";
import type { DefaultConsistency } from "./arguments/consistency-levels.ts";
import { hasWorkLimitSetting } from "../replay/level-rules.ts";

/** In the order in which Redis lists them. */
export const EVICTION_POLICIES = [
  "volatile-lru",
  "volatile-lfu",
  "volatile-random",
  "volatile-ttl",
  "allkeys-lru",
  "allkeys-lfu",
  "allkeys-random",
  "noeviction",
] as const;
export type EvictionPolicy = (typeof EVICTION_POLICIES)[number];

/** The values of `acl-isolated-shards` (engine/shards/majority.ts). */
export const ISOLATION_RULES = ["majority", "serve"] as const;

export interface AgreedSettings extends Readonly<CollectionLimits> {
  /** Stored and reported only: lists are never compressed. */
  readonly listCompressDepth: number;
  readonly maxMemoryPolicy: EvictionPolicy;
  /** The limit on the total length of the values on disk. With 0, no value moves there. */
  readonly maxDiskBytes: number;
  /** For tests. Unless it is 0, every write moves its eligible values of at least this length to disk at once. */
  readonly debugSpillBytes: number;
  /**
   * Nodes read this through `ClusterSettingsView.defaultConsistency`, which also covers a cluster that is still
   * forming.
   */
  readonly defaultReadConsistency: DefaultConsistency;
  /** The state holds `majority` under its former name `refuse`, or as `unset`. Read it with `isolationRule`. */
  readonly isolatedShards: (typeof ISOLATION_RULES)[number] | "refuse" | "unset";
  /** The dialect of a search query that has no DIALECT option. */
  readonly searchDialect: number;
  /** The limit for one script, in steps of the Lua engine. */
  readonly scriptStepsMax: number;
  /** The limit for the estimated work of one request. Read it with `workLimitMs`. */
  readonly workMsMax: number;
  /** Redis's setting, which can raise the work limit; see `workLimitMs`. */
  readonly busyReplyThresholdMs: number;
  /** The limit for the temporary memory of one request. */
  readonly requestMemoryBytesMax: number;
  /** The bits of `KEYSPACE_EVENTS`, once the cluster has a value. */
  readonly keyspaceEvents?: number;
  /** No command shows or sets this. It is the slow hash of the last edited configuration that a starting node has applied. */
  readonly appliedEdit?: string;
}
export type AgreedField = Exclude<keyof AgreedSettings, (typeof OPTIONAL_FIELDS)[number]>;

/** The fields that have no default. */
export const OPTIONAL_FIELDS = ["keyspaceEvents", "appliedEdit"] as const;

/** Unlike the other settings, each node follows its own configuration for this one until CONFIG SET gives the cluster a value. */
export const KEYSPACE_EVENTS = "notify-keyspace-events";

export const SCRIPT_STEPS_MAX = 5_000_000;
const WORK_MS_MAX = 5000;
const REQUEST_MEMORY_BYTES_MAX = 384 * 1024 * 1024;

/**
 * In Redis, `busy-reply-threshold` never stops a request, so a low value must not lower the limit. A high value shows that long
 * scripts are expected, and raises it. In release 0.2.0, every positive value was the limit.
 */
export function workLimitMs(settings: AgreedSettings, featureLevel: number): number {
  const { workMsMax, busyReplyThresholdMs: thresholdMs } = settings;
  if (!hasWorkLimitSetting(featureLevel)) return thresholdMs > 0 ? thresholdMs : WORK_MS_MAX;
  return thresholdMs > WORK_MS_MAX ? Math.max(thresholdMs, workMsMax) : workMsMax;
}

export function defaultAgreedSettings(): AgreedSettings {
  return {
    ...defaultCollectionLimits(),
    listCompressDepth: 0,
    maxMemoryPolicy: "noeviction",
    maxDiskBytes: 0,
    debugSpillBytes: 0,
    defaultReadConsistency: "lease",
    isolatedShards: "majority",
    searchDialect: 1,
    scriptStepsMax: SCRIPT_STEPS_MAX,
    workMsMax: WORK_MS_MAX,
    busyReplyThresholdMs: WORK_MS_MAX,
    requestMemoryBytesMax: REQUEST_MEMORY_BYTES_MAX,
  };
}

/** Each setting's name, and its name in earlier Redis versions. These names are stored in the log. */
const NAMES: Readonly<Record<AgreedField, readonly [name: string, former?: string]>> = {
  hashPackedEntriesMax: ["hash-max-listpack-entries", "hash-max-ziplist-entries"],
  hashPackedValueBytesMax: ["hash-max-listpack-value", "hash-max-ziplist-value"],
  setIntegersMax: ["set-max-intset-entries"],
  setPackedEntriesMax: ["set-max-listpack-entries"],
  setPackedValueBytesMax: ["set-max-listpack-value"],
  sortedSetPackedEntriesMax: ["zset-max-listpack-entries", "zset-max-ziplist-entries"],
  sortedSetPackedValueBytesMax: ["zset-max-listpack-value", "zset-max-ziplist-value"],
  listPackedSize: ["list-max-listpack-size", "list-max-ziplist-size"],
  listCompressDepth: ["list-compress-depth"],
  streamNodeBytesMax: ["stream-node-max-bytes"],
  streamNodeEntriesMax: ["stream-node-max-entries"],
  hllSparseBytesMax: ["hll-sparse-max-bytes"],
  maxMemoryPolicy: ["maxmemory-policy"],
  maxDiskBytes: ["maxdisk"],
  debugSpillBytes: ["debug-spill-bytes"],
  defaultReadConsistency: ["default-read-consistency"],
  isolatedShards: ["acl-isolated-shards"],
  searchDialect: ["search-default-dialect"],
  scriptStepsMax: ["lua-step-limit"],
  workMsMax: ["request-work-limit"],
  busyReplyThresholdMs: ["busy-reply-threshold", "lua-time-limit"],
  requestMemoryBytesMax: ["request-memory-limit"],
};
export const AGREED_FIELDS: readonly AgreedField[] = Object.keys(NAMES) as AgreedField[];

/** The shards have shared these since feature level 11. They share the others once all are at level 12 (`SlotMap.sharedSettings`). */
export const SHARED_FIELDS: readonly AgreedField[] = [
  "defaultReadConsistency",
  "isolatedShards",
  "searchDialect",
];

export function isSharedSetting(name: string): boolean {
  return SHARED_FIELDS.some((field) => field === agreedField(name));
}

const FIELD_BY_NAME: ReadonlyMap<string, AgreedField> = new Map(
  AGREED_FIELDS.flatMap((field) => NAMES[field].map((name) => [name!, field] as const)),
);

export function agreedName(field: keyof AgreedSettings): string {
  if (field === "appliedEdit") return "applied-edit";
  return field === "keyspaceEvents" ? KEYSPACE_EVENTS : NAMES[field][0];
}

/** Returns the feature level that the cluster needs to replicate this setting. */
export function levelOfField(field: keyof AgreedSettings): number {
  if (field === "appliedEdit") return LEVEL_0_4;
  if (field === "keyspaceEvents") return LEVEL_0_2;
  if (field === "defaultReadConsistency") return LEVEL_0_3;
  if (field === "isolatedShards") return LEVEL_0_3;
  if (field === "searchDialect") return LEVEL_0_3;
  if (field === "maxDiskBytes" || field === "debugSpillBytes") return LEVEL_0_3;
  if (field === "workMsMax") return LEVEL_0_3;
  if (field === "busyReplyThresholdMs" || field === "requestMemoryBytesMax") return LEVEL_0_2;
  if (field === "setPackedEntriesMax" || field === "setPackedValueBytesMax") return LEVEL_0_2;
  return field === "scriptStepsMax" ? LEVEL_0_1 : LEVEL_0_1;
}

export function formerNames(field: AgreedField): readonly string[] {
  return NAMES[field].slice(1) as string[];
}

/** Looks a setting up by either name, ignoring case. Returns undefined if it is not cluster-wide. */
export function agreedField(name: string): AgreedField | undefined {
  return FIELD_BY_NAME.get(name.toLowerCase());
}
