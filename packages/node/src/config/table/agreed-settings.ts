/** The cluster-wide settings, as engine/commands/setting-declarations.ts declares them. */
import {
  AGREED_FIELDS,
  declarationOf,
  type AgreedField,
  type AgreedSettings,
} from "../../engine/commands/agreed-settings.ts";
import type { SettingValues } from "../../engine/commands/setting-declarations.ts";
import { printQuota, readQuotas, type QuotaLimit } from "../../engine/commands/quota-text.ts";
import {
  accept,
  bytes,
  choice,
  count,
  integer,
  parseBytes,
  refuse,
  type ValueKind,
} from "../kinds/value-kinds.ts";
import type { Setting, SettingTable } from "./setting.ts";

/** The cluster-wide settings that most operators need. */
const COMMON: ReadonlySet<string> = new Set(["maxmemory-policy", "maxdisk"]);

/** The value is the text that the log stores. */
const quotas: ValueKind<string> = {
  label: "`<prefix>*` or `db<number>`, bytes, and optionally a policy",
  manyWords: true,
  addsUp: true,
  parse(text) {
    const read = readQuotas(text, parseBytes);
    return typeof read === "string" ? refuse(read) : accept(read.map(printQuota).join(" "));
  },
  print: (text) => text,
  fileLines: (text) => (readQuotas(text) as readonly QuotaLimit[]).map(printQuota),
};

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
  switch (values.kind) {
    case "count":
      return count;
    case "quotas":
      return quotas;
    case "choice":
      return choice(values.words, values.aliases);
    case "bytes":
      return bytes(values);
    case "integer":
      return integer(values);
  }
}
