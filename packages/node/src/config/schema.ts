/**
 * The table of all settings, with the name, kind, default and description of each. Flags, environment variables, the
 * file, CONFIG GET, CONFIG SET and docs/reference/configuration.md all use it.
 */
import { AGREED_SETTINGS } from "./table/agreed-settings.ts";
import { AT_REST_SETTINGS } from "./table/at-rest-settings.ts";
import { AUDIT_SETTINGS } from "./table/audit-settings.ts";
import { CLIENT_SETTINGS } from "./table/client-settings.ts";
import { CLUSTER_SETTINGS } from "./table/cluster-settings.ts";
import { NODE_SETTINGS } from "./table/node-settings.ts";
import { OBSERVABILITY_SETTINGS } from "./table/observability-settings.ts";
import { PEER_TLS_SETTINGS } from "./table/peer-tls-settings.ts";
import { READ_WRITE_SETTINGS } from "./table/read-write-settings.ts";
import { SECURITY_SETTINGS } from "./table/security-settings.ts";
import { FAILOVER_SETTINGS } from "./table/failover-settings.ts";
import { DISCOVERY_SETTINGS } from "./table/discovery-settings.ts";
import { SHARD_SETTINGS } from "./table/shard-settings.ts";
import type { Setting, SettingGroup, SettingTable, ValuesOf } from "./table/setting.ts";
import { STORAGE_SETTINGS } from "./table/storage-settings.ts";
import { TLS_SETTINGS } from "./table/tls-settings.ts";

/** The parsed settings, before omitted values are derived from the others. */
export type SettingValues = ValuesOf<typeof TABLE>;

export type SettingField = keyof SettingValues;
export type { Setting, SettingGroup };

const TABLE = {
  ...NODE_SETTINGS,
  ...CLIENT_SETTINGS,
  ...FAILOVER_SETTINGS,
  ...AGREED_SETTINGS,
  ...TLS_SETTINGS,
  ...PEER_TLS_SETTINGS,
  ...SECURITY_SETTINGS,
  ...AUDIT_SETTINGS,
  ...CLUSTER_SETTINGS,
  ...DISCOVERY_SETTINGS,
  ...SHARD_SETTINGS,
  ...READ_WRITE_SETTINGS,
  ...STORAGE_SETTINGS,
  ...AT_REST_SETTINGS,
  ...OBSERVABILITY_SETTINGS,
};

export const SETTINGS: SettingTable<SettingValues> = TABLE;

/** All fields, in the order of the table. */
export const SETTING_FIELDS: readonly SettingField[] = Object.keys(SETTINGS) as SettingField[];

/** The names that CONFIG GET and the manual list for a setting, the preferred one first. */
export function listedNames(field: SettingField): string[] {
  const { name, preferredName } = SETTINGS[field];
  return preferredName === undefined ? [name] : [preferredName, name];
}

/** Every name by which a setting is accepted, the preferred one first. */
export function acceptedNames(field: SettingField): string[] {
  return [...listedNames(field), ...(SETTINGS[field].alsoNamed ?? [])];
}

const FIELD_BY_NAME: ReadonlyMap<string, SettingField> = new Map(
  SETTING_FIELDS.flatMap((field) => acceptedNames(field).map((name) => [name, field] as const)),
);

/** Looks up a setting by any of its names, ignoring case. */
export function fieldOfName(name: string): SettingField | undefined {
  return FIELD_BY_NAME.get(name.toLowerCase());
}

export function defaultOf<Field extends SettingField>(field: Field): SettingValues[Field] {
  const { name, kind, defaultText } = SETTINGS[field] as Setting<SettingValues[Field]>;
  const parsed = kind.parse(defaultText);
  if (!parsed.ok) throw new Error(`the default of ${name} is not legal`);
  return parsed.value;
}

/** The listed names of all settings, in table order. */
export function settingNames(): string[] {
  return SETTING_FIELDS.flatMap(listedNames);
}

/** The environment variable of a setting: `peer-port` is read from `FERRITE_PEER_PORT`. */
export function environmentName(name: string): string {
  return `FERRITE_${name.toUpperCase().replaceAll("-", "_")}`;
}
