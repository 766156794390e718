/** What was said of each setting so far, the weakest source first: what comes later replaces it. */
import type { ConfigProblem } from "./config-error.ts";
import { didYouMean } from "./did-you-mean.ts";
import type { RenamedCommand, UserLine } from "./node-config.ts";
import { RedisLeftovers } from "./redis/leftovers.ts";
import { SETTINGS, settingNames, type Setting, type SettingField } from "./schema.ts";

export type Origin = "default" | "file" | "environment" | "flag";

export interface GivenValue {
  readonly text: string;
  /** `--port`, `FERRITE_PORT`, `ferrite.conf:12`. */
  readonly source: string;
  readonly origin: Origin;
  /** A comment stood behind it: to be said when the value is refused, in case the # was meant to belong to it. */
  readonly hasComment?: boolean;
}

export interface UnknownName {
  readonly name: string;
  readonly words: readonly string[];
  readonly source: string;
  readonly noun: "setting" | "directive";
}

/** What a name is made of; what stands behind it on the line may be a secret and is never repeated. */
const NAME = /^[\w.-]*/;

/** `${REDIS_PASSWORD}` of a template: whoever knows that could log in with it. */
const UNREPLACED = /^(?:\$\{\w+\}|\$\(\w+\)|\$[A-Z][A-Z\d]*_[A-Z\d_]+|\{\{[^{}]*\}\})$/;

export class Given {
  readonly problems: ConfigProblem[] = [];
  readonly warnings: string[] = [];
  readonly users: UserLine[] = [];
  readonly renamedCommands: RenamedCommand[] = [];
  /** Of Redis, and without a meaning here. */
  readonly redis: RedisLeftovers = new RedisLeftovers();
  readonly #values = new Map<SettingField, GivenValue>();

  of(field: SettingField): GivenValue | undefined {
    return this.#values.get(field);
  }

  take(field: SettingField, value: GivenValue): void {
    const setting = SETTINGS[field] as Setting<unknown>;
    const before = this.#values.get(field);
    if (before !== undefined && isTakenAway(setting, before, value)) {
      const text =
        `${setting.name}: is empty and would erase the value from ${before.source}; remove one ` +
        "of them";
      this.problems.push({ setting: setting.name, source: value.source, text });
      return;
    }
    if (setting.secret === true && UNREPLACED.test(value.text)) {
      const text = `${setting.name}: is a variable reference that was not expanded`;
      this.problems.push({ setting: setting.name, source: value.source, text });
      return;
    }
    const addsUp = setting.kind.addsUp === true && before !== undefined;
    this.#values.set(field, addsUp ? { ...value, text: `${before.text} ${value.text}` } : value);
  }

  refuse(source: string, text: string, setting: string | null = null): void {
    this.problems.push({ setting, source, text });
  }

  /** A name that is no setting of ours: fine when it is one of Redis that may be passed over. */
  takeUnknown({ name, words, source, noun }: UnknownName): void {
    const verdict = this.redis.take({ name, words, source });
    if (verdict === "taken") return;
    if (verdict !== "unknown") {
      this.refuse(source, verdict.refusal, verdict.name);
      return;
    }
    const [known = ""] = NAME.exec(name) ?? [];
    const rest = name.slice(known.length);
    if (rest !== "") {
      this.refuse(source, `${noun} "${known}" is followed by ${nameOfSign(rest)}, not by a space`);
      return;
    }
    const names = [...settingNames(), ...this.redis.names()];
    this.refuse(source, `unknown ${noun} "${name}"${didYouMean(name.toLowerCase(), names)}`);
  }
}

/**
 * A flag of `--requirepass "$PASSWORD"` is empty when the variable is not set, and would open what a file has locked.
 * Whoever wants that takes the line out of the file.
 */
function isTakenAway(setting: Setting<unknown>, before: GivenValue, value: GivenValue): boolean {
  const isLock = setting.secret === true || setting.group === "tls" || setting.kind.isPath === true;
  return isLock && value.origin === "flag" && value.text === "" && before.text !== "";
}

/** `requirepass=secret`, `requirepass: secret`, or a blank that is none, as copied from a web page. */
function nameOfSign(rest: string): string {
  const [sign = ""] = rest;
  const code = (sign.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  return /^[=:]$/.test(sign) ? `"${sign}"` : `the character U+${code}`;
}
