/**
 * Handles redis.conf directives that are not Ferrite settings. None is ignored silently: those without effect are
 * logged once, and those that would leave the node less safe than the file says fail the start.
 */
import { FIXED_SETTINGS, fixedSetting, shownFixed, type FixedSetting } from "./fixed-settings.ts";
import { IGNORED_DIRECTIVES } from "./ignored-directives.ts";

export interface RedisDirective {
  readonly name: string;
  readonly words: readonly string[];
  readonly source: string;
}

/** `name` is the setting concerned, or null if Ferrite has no such setting. */
type Refusal = { readonly refusal: string; readonly name: string | null };

/** Directives that cannot be ignored, with advice. */
const REFUSED_DIRECTIVES: ReadonlyMap<string, string> = new Map([
  ["loadmodule", "Ferrite cannot load modules; remove the line if nothing depends on it"],
  [
    "sentinel",
    "this is a Redis Sentinel file; Ferrite has built-in failover, see peers and sentinel-port",
  ],
  ["tls-key-file-pass", "a passphrase is read from a separate file; set tls-key-passphrase-file"],
  [
    "tls-client-key-file-pass",
    "a passphrase is read from a separate file; set peer-tls-key-passphrase-file",
  ],
]);

const REPLICAS_TO_WRITE: ReadonlySet<string> = new Set([
  "min-replicas-to-write",
  "min-slaves-to-write",
]);

export class RedisOnlyDirectives {
  #replicasToWrite = { count: 0, source: "default" };
  readonly #idle = new Set<string>();
  readonly #otherwise = new Map<FixedSetting, string>();

  get replicasToWrite(): { readonly count: number; readonly source: string } {
    return this.#replicasToWrite;
  }

  take(directive: RedisDirective): "taken" | "unknown" | Refusal {
    const name = directive.name.toLowerCase();
    const fixed = fixedSetting(name);
    if (fixed !== undefined) return this.#takeFixed(fixed, directive);
    if (REPLICAS_TO_WRITE.has(name)) return this.#takeReplicas(directive);
    const refusal = REFUSED_DIRECTIVES.get(name);
    if (refusal !== undefined) {
      const saysNothing = name !== "loadmodule" && directive.words.join("") === "";
      return saysNothing ? "taken" : { refusal: `${name}: ${refusal}`, name: null };
    }
    if (!IGNORED_DIRECTIVES.has(name)) return "unknown";
    this.#idle.add(name);
    return "taken";
  }

  names(): readonly string[] {
    return REDIS_DIRECTIVES;
  }

  /** One warning for each overridden fixed setting, and one for all ignored directives. */
  warnings(): readonly string[] {
    const otherwise = [...this.#otherwise].map(
      ([fixed, source]) => `${source}: ${fixed.name} stays ${shownFixed(fixed)}: ${fixed.reason}`,
    );
    if (this.#idle.size === 0) return otherwise;
    const idle = [...this.#idle].map((name) => {
      const instead = IGNORED_DIRECTIVES.get(name) ?? null;
      return instead === null ? name : `${name} (see ${instead})`;
    });
    return [
      ...otherwise,
      `ignoring Redis settings that have no effect in Ferrite: ${idle.join(", ")}`,
    ];
  }

  #takeFixed(fixed: FixedSetting, { words, source }: RedisDirective): "taken" | Refusal {
    const value = words.join(" ").trim().toLowerCase();
    if (value === fixed.value) return "taken";
    // Only `save` takes several words, so as a flag it could have swallowed a following file name.
    if (fixed.name === "save" && !/^\d+(?: \d+)+$/.test(value)) {
      return { refusal: "save: takes pairs of numbers (seconds and changes)", name: null };
    }
    if (fixed.isRequired) {
      const refusal = `${fixed.name} is always ${shownFixed(fixed)}: ${fixed.reason}`;
      return { refusal, name: fixed.name };
    }
    this.#otherwise.set(fixed, source);
    return "taken";
  }

  #takeReplicas({ name, words, source }: RedisDirective): "taken" | Refusal {
    const [text = ""] = words;
    if (words.length !== 1 || !/^\d{1,9}$/.test(text)) {
      return { refusal: `${name}: takes one number`, name: null };
    }
    this.#replicasToWrite = { count: Number(text), source };
    return "taken";
  }
}

export const REDIS_DIRECTIVES: readonly string[] = [
  ...FIXED_SETTINGS.map(({ name }) => name),
  ...REPLICAS_TO_WRITE,
  ...REFUSED_DIRECTIVES.keys(),
  ...IGNORED_DIRECTIVES.keys(),
];
