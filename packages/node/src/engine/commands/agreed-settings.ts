/**
 * Cluster-wide settings. Writes depend on them, for example for collection encodings and eviction, so they are part of
 * the replicated state (engine/state-machine/cluster-settings.ts).
 */
import { LEVEL_0_2, LEVEL_0_4, LEVEL_0_5 } from "../feature-level.ts";
import { hasWorkLimitSetting } from "../replay/level-rules.ts";
import {
  SETTING_DECLARATIONS,
  WORK_MS_MAX,
  type DeclaredSettings,
  type SettingDeclaration,
} from "./setting-declarations.ts";

/** The settings that users can change. The state also holds the former `lua-step-limit`, which logs of earlier releases obey. */
export type AgreedField = Exclude<keyof DeclaredSettings, "scriptStepsMax">;

export interface AgreedSettings extends DeclaredSettings {
  /** The bits of `KEYSPACE_EVENTS`, once the cluster has a value. */
  readonly keyspaceEvents?: number;
  /** No command shows or sets this. It is the slow hash of the last edited configuration that a starting node has applied. */
  readonly appliedEdit?: string;
  /** `MAX_MEMORY`, once the cluster has a value. Apply never reads it, because each node lowers it to what its memory can hold. */
  readonly maxMemoryBytes?: number;
}

/** The fields that have no default. */
export const OPTIONAL_FIELDS = ["keyspaceEvents", "appliedEdit", "maxMemoryBytes"] as const;

/** Unlike the other settings, each node follows its own configuration for these two until CONFIG SET gives the cluster a value. */
export const KEYSPACE_EVENTS = "notify-keyspace-events";
export const MAX_MEMORY = "maxmemory";

/**
 * In Redis, `busy-reply-threshold` never stops a request, so a low value must not lower the limit. A high value shows that long
 * scripts are expected, and raises it. In release 0.2.0, every positive value was the limit.
 */
export function workLimitMs(settings: AgreedSettings, featureLevel: number): number {
  const { workMsMax, busyReplyThresholdMs: thresholdMs } = settings;
  if (!hasWorkLimitSetting(featureLevel)) return thresholdMs > 0 ? thresholdMs : WORK_MS_MAX;
  return thresholdMs > WORK_MS_MAX ? Math.max(thresholdMs, workMsMax) : workMsMax;
}

export const STORED_FIELDS = Object.keys(
  SETTING_DECLARATIONS,
) as readonly (keyof DeclaredSettings)[];
export const AGREED_FIELDS: readonly AgreedField[] = STORED_FIELDS.filter(
  (field) => field !== "scriptStepsMax",
);

export function declarationOf(field: keyof DeclaredSettings): SettingDeclaration<number | string> {
  return SETTING_DECLARATIONS[field];
}

function settingsOf(
  valueOf: (declared: SettingDeclaration<number | string>) => number | string,
): AgreedSettings {
  const entries = STORED_FIELDS.map((field) => [field, valueOf(declarationOf(field))]);
  return Object.fromEntries(entries) as AgreedSettings;
}

export function defaultAgreedSettings(): AgreedSettings {
  return settingsOf((declared) => declared.default);
}

/** What the replicated state holds until an entry changes it. */
export function initialAgreedSettings(): AgreedSettings {
  return settingsOf((declared) => declared.whenAbsent ?? declared.default);
}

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
  AGREED_FIELDS.flatMap((field) => {
    const { name, formerName = name } = declarationOf(field);
    return [name, formerName].map((each) => [each, field] as const);
  }),
);

export function agreedName(field: keyof AgreedSettings): string {
  if (field === "appliedEdit") return "applied-edit";
  if (field === "maxMemoryBytes") return MAX_MEMORY;
  return field === "keyspaceEvents" ? KEYSPACE_EVENTS : declarationOf(field).name;
}

/** The words of changed settings in an internal write. */
export function settingsWords(
  changes: readonly (readonly [keyof AgreedSettings, string])[],
): readonly string[] {
  return changes.flatMap(([field, text]) => [agreedName(field), text]);
}

/** Returns the feature level that the cluster needs to replicate this setting. */
export function levelOfField(field: keyof AgreedSettings): number {
  if (field === "appliedEdit") return LEVEL_0_4;
  if (field === "maxMemoryBytes") return LEVEL_0_5;
  return field === "keyspaceEvents" ? LEVEL_0_2 : declarationOf(field).level;
}

/** Looks a setting up by either name, ignoring case. Returns undefined if it is not cluster-wide. */
export function agreedField(name: string): AgreedField | undefined {
  return FIELD_BY_NAME.get(name.toLowerCase());
}
