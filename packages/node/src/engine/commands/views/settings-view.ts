/** CONFIG GET and SET; see config/. */
export interface SettingsView {
  /** Pairs whose name matches one of the glob patterns, secrets redacted as Redis shows them. */
  match(patterns: readonly string[]): readonly (readonly [string, string])[];
  /** All or nothing; an error text as Redis words it, or null. */
  set(pairs: readonly (readonly [string, string])[]): string | null;
  /** What `set` would answer, without changing anything. */
  check(pairs: readonly (readonly [string, string])[]): string | null;
  /** Null, or what is to be waited for before `set`: files are looked at. Its error text, or null. */
  prepare(pairs: readonly (readonly [string, string])[]): Promise<string | null> | null;
  /** `text` as `get` would show it after it was set; as it is when it can not be. */
  printed(name: string, text: string): string;
  get(name: string): string | undefined;
  /** Whether the value of a setting is to be shown to nobody; also that of a name which is none. */
  isSecret(name: string): boolean;
  /** The file that the settings were read from; empty: none. */
  readonly file: string;
  /** CONFIG REWRITE: an error text, or null when the file says what the node is set to. */
  rewrite(): Promise<string | null>;
}
