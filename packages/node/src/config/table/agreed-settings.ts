/** The cluster-wide settings, as engine/commands/setting-declarations.ts declares them. */
import {
  AGREED_FIELDS,
  declarationOf,
  type AgreedField,
  type AgreedSettings,
} from "../../engine/commands/agreed-settings.ts";
import type { SettingValues } from "../../engine/commands/setting-declarations.ts";
import { bytes, choice, count, integer, type ValueKind } from "../kinds/value-kinds.ts";
import type { Setting, SettingTable } from "./setting.ts";

/** The cluster-wide settings that most operators need. */
const COMMON: ReadonlySet<string> = new Set(["maxmemory-policy", "maxdisk"]);

export const AGREED_SETTINGS = Object.fromEntries(
  AGREED_FIELDS.map((field) => [field, settingOf(field)]),
) as SettingTable<Pick<AgreedSettings, AgreedField>>;

function settingOf(field: AgreedField): Setting<number | string> {
  const { name, formerName, values, default: value, about } = declarationOf(field);
  const kind = kindOf(values);
  return {
    name,
    group: "agreed",
    kind,
    defaultText: kind.print(value),
    about,
    live: true,
    ...(COMMON.has(name) ? { common: true } : {}),
    ...(formerName === undefined ? {} : { alsoNamed: [formerName] }),
  };
}

function kindOf(values: SettingValues): ValueKind<number | string> {
  if (values.kind === "count") return count;
  if (values.kind === "choice") return choice(values.words, values.aliases);
  return values.kind === "bytes" ? bytes(values) : integer(values);
}
