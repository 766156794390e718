/** CONFIG GET and SET; see config/. */
export interface SettingsView {
  /** Returns the settings whose names match a glob pattern, with secrets redacted. */
  match(patterns: readonly string[]): readonly (readonly [string, string])[];
  /** Sets all or nothing. Returns an error text worded as in Redis, or null. */
  set(pairs: readonly (readonly [string, string])[]): string | null;
  /** Returns the result of `set` without changing anything. */
  check(pairs: readonly (readonly [string, string])[]): string | null;
  /**
   * If the change needs files checked first, returns a promise of an error text or null, which must be awaited before
   * `set`.
   */
  prepare(pairs: readonly (readonly [string, string])[]): Promise<string | null> | null;
  /** Returns `text` as `get` would show it after `set`, or unchanged if it is invalid. */
  printed(name: string, text: string): string;
  get(name: string): string | undefined;
  /** Whether a setting's value must be redacted. Also true for unknown names. */
  isSecret(name: string): boolean;
  /** The path of the configuration file, or empty. */
  readonly file: string;
  /** CONFIG REWRITE. Resolves to an error text, or to null once the file matches the current settings. */
  rewrite(): Promise<string | null>;
}
