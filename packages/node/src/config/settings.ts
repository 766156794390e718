/**
 * The settings of a running node, behind CONFIG GET and CONFIG SET. A `NodeConfig` is immutable, so a successful SET
 * creates a new one and passes it to the listeners.
 */
import { Glob } from "@ferrite/acl";
import type { SettingsView } from "./settings-view.ts";
import { crossCheck } from "./cross-check.ts";
import { rewriteConfigFile } from "./rewrite-config-file.ts";
import type { OutputBufferLimits } from "./kinds/output-buffer-kind.ts";
import type { NodeConfig } from "./node-config.ts";
import { outputBufferFields, outputBufferLimitsOf } from "./output-buffers.ts";
import { resolvePath, type ResolvedPath } from "./file/resolve-path.ts";
import { baseDirectoriesFor } from "./resolve-paths.ts";
import { FIXED_SETTINGS, fixedSetting } from "./redis/fixed-settings.ts";
import {
  acceptedNames,
  SETTING_FIELDS,
  fieldOfName,
  SETTINGS,
  type Setting,
  type SettingField,
} from "./schema.ts";
import { shownValue } from "./show.ts";

/** Called after a change, with the new configuration and the fields in which it differs from the one before. */
export type SettingsListener = (config: NodeConfig, changed: ReadonlySet<keyof NodeConfig>) => void;

/**
 * Validates a change asynchronously before it is made, for example by reading files. Resolves with the problem, or
 * null.
 */
export type SettingsCheck = (
  next: NodeConfig,
  changed: ReadonlySet<keyof NodeConfig>,
) => Promise<string | null>;

export class Settings implements SettingsView {
  #config: NodeConfig;
  readonly #listeners = new Set<SettingsListener>();
  readonly #checks: { readonly fields: ReadonlySet<string>; readonly check: SettingsCheck }[] = [];
  readonly #agreed = new Map<SettingField, () => string | undefined>();
  readonly #automatic = new Map<SettingField, () => string>();
  /** The configured ports, so that CONFIG REWRITE keeps `auto` instead of the bound port. */
  readonly #askedPorts: Pick<NodeConfig, "port" | "tlsPort">;
  /** The latest CONFIG REWRITE. Chaining on it serializes the writes. */
  #rewritten: Promise<unknown> = Promise.resolve();

  constructor(config: NodeConfig) {
    this.#config = config;
    this.#askedPorts = { port: config.port, tlsPort: config.tlsPort };
  }

  current(): NodeConfig {
    return this.#config;
  }

  /** Records facts from startup, such as the bound ports, without notifying listeners. */
  adopt(config: NodeConfig): void {
    this.#config = config;
  }

  /** Changes the memory limit that this node enforces, and notifies the listeners. */
  enforceMaxMemory(maxMemoryBytes: number): void {
    this.#replace({ ...this.#config, maxMemoryBytes });
  }

  /** Makes CONFIG GET show the cluster-wide value of a setting, unless `value` returns undefined. */
  showAgreed(field: SettingField, value: () => string | undefined): void {
    this.#agreed.set(field, value);
  }

  /** While the setting is `auto`, CONFIG GET shows the value in effect. CONFIG REWRITE keeps `auto`. */
  showAutomatic(field: SettingField, value: () => string): void {
    this.#automatic.set(field, value);
  }

  /** Listens for changes until the returned function is called. A listener must not throw. */
  onChange(listener: SettingsListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** `prepare` runs `check` if one of these fields would change. */
  checkBefore(fields: readonly (keyof NodeConfig)[], check: SettingsCheck): void {
    this.#checks.push({ fields: new Set(fields), check });
  }

  /** A setting's value as CONFIG GET shows it (secrets hidden), or undefined when there is no such setting. */
  get(name: string): string | undefined {
    const field = fieldOfName(name);
    if (field === undefined) return fixedSetting(name)?.value;
    const text = this.#agreed.get(field)?.() ?? shownValue(this.#config, field);
    return text === "auto" ? (this.#automatic.get(field)?.() ?? text) : text;
  }

  isSecret(name: string): boolean {
    const field = fieldOfName(name);
    return field === undefined ? fixedSetting(name) === undefined : SETTINGS[field].secret === true;
  }

  printed(name: string, text: string): string {
    const field = fieldOfName(name);
    if (field === undefined) return text;
    const { kind } = SETTINGS[field] as Setting<unknown>;
    const parsed = kind.parse(text);
    return parsed.ok ? kind.print(parsed.value) : text;
  }

  /**
   * The name and value of every matching setting, each once. As in Redis, a pattern without wildcards is echoed in the
   * client's spelling.
   */
  match(patterns: readonly string[]): readonly (readonly [string, string])[] {
    const found = new Map<string, readonly [string, string]>();
    for (const pattern of patterns) {
      if (isNamePattern(pattern)) {
        const matches = nameMatcher(pattern);
        for (const name of allNames()) {
          if (!found.has(name) && matches(name)) found.set(name, [name, this.get(name) ?? ""]);
        }
      } else {
        const name = pattern.toLowerCase();
        const value = this.get(name);
        if (value !== undefined && !found.has(name)) found.set(name, [pattern, value]);
      }
    }
    return [...found.values()];
  }

  /**
   * CONFIG SET: applies all pairs or none, and notifies the listeners. Returns an error in the wording of Redis, or
   * null.
   */
  set(pairs: readonly (readonly [string, string])[]): string | null {
    const next = this.#after(pairs);
    if (typeof next === "string") return next;
    this.#replace(next);
    return null;
  }

  /** Returns the error that `set` would return, without changing anything. */
  check(pairs: readonly (readonly [string, string])[]): string | null {
    const next = this.#after(pairs);
    return typeof next === "string" ? next : null;
  }

  /**
   * Runs the asynchronous checks; await the result before `set`. Returns null if none applies, or if `set` will reject
   * the pairs anyway.
   */
  prepare(pairs: readonly (readonly [string, string])[]): Promise<string | null> | null {
    const next = this.#after(pairs);
    if (typeof next === "string") return null;
    const changed = this.#changedIn(next);
    const checks = this.#checks.filter(({ fields }) => !fields.isDisjointFrom(changed));
    if (checks.length === 0) return null;
    const culprit = pairs.find(([name]) => changed.has(fieldOfName(name) as keyof NodeConfig));
    const firstProblem = async (): Promise<string | null> => {
      for (const { check } of checks) {
        const problem = await check(next, changed);
        if (problem !== null) return failed(culprit?.[0] ?? "", problem);
      }
      return null;
    };
    return firstProblem();
  }

  get file(): string {
    return this.#config.origin?.file ?? "";
  }

  rewrite(): Promise<string | null> {
    const { file = null, host } = this.#config.origin ?? {};
    if (file === null || host === undefined) {
      return Promise.resolve("ERR The server is running without a config file");
    }
    const turn = this.#rewritten.then(() =>
      rewriteConfigFile(file, host, { ...this.#inForce(), ...this.#askedPorts }),
    );
    this.#rewritten = turn;
    return turn;
  }

  /** The configuration with cluster-wide values in place of this node's own. */
  #inForce(): NodeConfig {
    const agreed = [...this.#agreed].flatMap(([field, value]) => {
      const text = value();
      const parsed =
        text === undefined ? null : (SETTINGS[field] as Setting<unknown>).kind.parse(text);
      return parsed?.ok === true ? [[field, parsed.value] as const] : [];
    });
    // The cluster's `maxmemory` may exceed this node's memory, and a file's value is never lowered.
    const { maxMemoryBytes } = this.#config;
    return {
      ...this.#config,
      ...(Object.fromEntries(agreed) as Partial<NodeConfig>),
      maxMemoryBytes,
    };
  }

  /** The configuration with the pairs applied, or an error. */
  #after(pairs: readonly (readonly [string, string])[]): NodeConfig | string {
    const refusal = refuseNames(pairs.map(([name]) => name));
    if (refusal !== null) return refusal;

    const update: Record<string, unknown> = {};
    for (const [name, text] of pairs) {
      const field = fieldOfName(name);
      if (field === undefined) {
        const problem = refuseFixed(name, text);
        if (problem !== null) return failed(name, problem);
        continue;
      }
      const parsed = (SETTINGS[field] as Setting<unknown>).kind.parse(text);
      if (!parsed.ok) return failed(name, parsed.problem);
      if (field === "clientOutputBufferLimits") {
        const limits = parsed.value as OutputBufferLimits;
        Object.assign(update, outputBufferFields(limits, outputBufferLimitsOf(this.#config)));
      } else if (SETTINGS[field].kind.isPath === true && typeof parsed.value === "string") {
        const placed = this.#place(parsed.value);
        if (!placed.ok) return failed(name, placed.problem);
        update[field] = placed.path;
      } else {
        update[field] = parsed.value;
      }
    }
    const next: NodeConfig = { ...this.#config, ...(update as Partial<NodeConfig>) };
    const [problem] = crossCheck(next, () => "");
    if (problem === undefined) return next;
    const culprit = pairs.find(([name]) => name.toLowerCase() === problem.setting) ?? pairs[0];
    const prefix = `${problem.setting}: `;
    const own = culprit?.[0].toLowerCase() === problem.setting;
    return failed(culprit?.[0] ?? "", own ? problem.text.slice(prefix.length) : problem.text);
  }

  /** Resolves a path as in a file, relative to `dir` first. */
  #place(path: string): ResolvedPath {
    const { dataDir, origin } = this.#config;
    const { workingDirectory = dataDir, ...host } = origin?.host ?? {};
    return resolvePath(
      path,
      baseDirectoriesFor("file", dataDir, workingDirectory, origin?.file ?? null),
      host,
    );
  }

  #replace(next: NodeConfig): void {
    const changed = this.#changedIn(next);
    this.#config = next;
    if (changed.size > 0) for (const listener of this.#listeners) listener(next, changed);
  }

  #changedIn(next: NodeConfig): ReadonlySet<keyof NodeConfig> {
    const fields = Object.keys(next) as (keyof NodeConfig)[];
    return new Set(fields.filter((field) => next[field] !== this.#config[field]));
  }
}

function allNames(): string[] {
  // Every name of Redis has hyphens only.
  const names = SETTING_FIELDS.flatMap(acceptedNames).filter((name) => !name.includes("_"));
  return [...names, ...FIXED_SETTINGS.map((setting) => setting.name)];
}

/** The checks that Redis makes before it parses any value: each name is known, mutable and not repeated. */
function refuseNames(names: readonly string[]): string | null {
  const seen = new Set<string>();
  for (const name of names) {
    const field = fieldOfName(name);
    const fixed = fixedSetting(name);
    if (field === undefined && fixed === undefined) {
      return `ERR Unknown option or number of arguments for CONFIG SET - '${name}'`;
    }
    const live = field === undefined ? fixed?.immutable === false : SETTINGS[field].live === true;
    if (!live) return failed(name, "can't set immutable config");
    if (seen.has(name.toLowerCase())) return failed(name, "duplicate parameter");
    seen.add(name.toLowerCase());
  }
  return null;
}

function refuseFixed(name: string, text: string): string | null {
  const fixed = fixedSetting(name);
  if (fixed === undefined || fixed.value === text.toLowerCase()) return null;
  return `it is always '${fixed.value}' here: ${fixed.reason}`;
}

function failed(name: string, problem: string): string {
  return `ERR CONFIG SET failed (possibly related to argument '${name}') - ${problem}`;
}

/** Redis treats the same four characters as wildcards. */
function isNamePattern(text: string): boolean {
  return /[*?[\]]/.test(text);
}

/** The returned function ignores case. */
export function nameMatcher(pattern: string): (name: string) => boolean {
  const glob = new Glob(Buffer.from(pattern.toLowerCase()), { bytesMax: Infinity });
  return (name) => {
    const bytes = Buffer.from(name.toLowerCase());
    return glob.matches(bytes, 0, bytes.length);
  };
}
