/** The description of one setting in the table. */
import type { ValueKind } from "../kinds/value-kinds.ts";

export const MEBIBYTE: number = 1024 ** 2;
export const GIBIBYTE: number = 1024 ** 3;
export const TEBIBYTE: number = 1024 ** 4;
export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;

export type SettingGroup =
  | "node"
  | "clients"
  | "agreed"
  | "tls"
  | "security"
  | "audit"
  | "cluster"
  | "reads and writes"
  | "storage"
  | "observability";

export interface Setting<T> {
  readonly name: string;
  readonly group: SettingGroup;
  readonly kind: ValueKind<T>;
  /** The default as it would be written in a file. */
  readonly defaultText: string;
  /** Explains a default whose text is not self-explanatory. */
  readonly defaultMeaning?: string;
  /** Sentences for the documentation and `--help`; the first one alone is the short help. */
  readonly about: string;
  /** CONFIG SET can change it. Set this only if every component that uses the value picks up changes. */
  readonly live?: true;
  /** Never shown: not by CONFIG GET, not in logs, not in errors. */
  readonly secret?: true;
  /** Listed by `ferrite start --help`, and first in the manual. Unlisted settings have flags too. */
  readonly common?: true;
  /** A newer name that works wherever `name` does, and that the manual shows. `name` stays for existing programs. */
  readonly preferredName?: string;
  /** Other spellings of the name, in files, flags and CONFIG. */
  readonly alsoNamed?: readonly string[];
  /** Other environment variables it is read from, after its own. */
  readonly environmentAliases?: readonly string[];
}

/**
 * One entry for each field of `Values`. In a parsed configuration, paths are absolute, a null path or port means none, and
 * port 0 picks a free port.
 */
export type SettingTable<Values> = { readonly [Field in keyof Values]: Setting<Values[Field]> };

export type ValuesOf<Table> = {
  readonly [Field in keyof Table]: Table[Field] extends Setting<infer T> ? T : never;
};

type Declaration<T> = Omit<Setting<T>, "group" | "defaultText"> &
  Partial<Pick<Setting<T>, "group" | "defaultText">>;

/** Completes the declarations of one table. A setting is in `group`, and is empty by default, unless it says otherwise. */
export function settingGroup<Values>(
  group: SettingGroup,
  declarations: { readonly [Field in keyof Values]: Declaration<Values[Field]> },
): SettingTable<Values> {
  const settings = Object.entries<object>(declarations).map(([field, declaration]) => [
    field,
    { group, defaultText: "", ...declaration },
  ]);
  return Object.fromEntries(settings) as SettingTable<Values>;
}
