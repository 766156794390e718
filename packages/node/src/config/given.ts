/**
 * Collects the raw value of each setting. Sources are read in increasing precedence, so a later value replaces an
 * earlier one.
 */
import type { ConfigProblem } from "./config-error.ts";
import { didYouMean } from "./did-you-mean.ts";
import type { RenamedCommand, UserLine } from "./node-config.ts";
import { REDIS_DIRECTIVES, RedisOnlyDirectives } from "./redis/redis-only-directives.ts";
import { SETTINGS, settingNames, type Setting, type SettingField } from "./schema.ts";

export type Origin = "default" | "file" | "environment" | "flag";

export interface GivenValue {
  readonly text: string;
  /** `--port`, `FERRITE_PORT`, `ferrite.conf:12`. */
  readonly source: string;
  readonly origin: Origin;
  /** The value had a trailing comment. Errors mention this, in case the # was meant as part of the value. */
  readonly hasComment?: boolean;
}

export interface UnknownName {
  readonly name: string;
  readonly words: readonly string[];
  readonly source: string;
  readonly noun: "setting" | "directive";
}

/** Errors quote only the name, because the rest of the line may be a secret. */
const NAME = /^[\w.-]*/;

/** An unexpanded template variable such as `${REDIS_PASSWORD}`, which would be a guessable secret. */
const UNREPLACED = /^(?:\$\{\w+\}|\$\(\w+\)|\$[A-Z][A-Z\d]*_[A-Z\d_]+|\{\{[^{}]*\}\})$/;

export class Given {
  readonly problems: ConfigProblem[] = [];
  readonly warnings: string[] = [];
  readonly users: UserLine[] = [];
  readonly renamedCommands: RenamedCommand[] = [];
  /** The Redis directives that are not Ferrite settings. */
  readonly redis: RedisOnlyDirectives = new RedisOnlyDirectives();
  readonly #values = new Map<SettingField, GivenValue>();

  of(field: SettingField): GivenValue | undefined {
    return this.#values.get(field);
  }

  take(field: SettingField, value: GivenValue): void {
    const setting = SETTINGS[field] as Setting<unknown>;
    const { name } = setting;
    const before = this.#values.get(field);
    if (before !== undefined && erasesSecuritySetting(setting, before, value)) {
      const text = `is empty and would erase the value from ${before.source}; remove one of them`;
      return this.refuse(value.source, `${name}: ${text}`, name);
    }
    if (setting.secret === true && UNREPLACED.test(value.text)) {
      return this.refuse(
        value.source,
        `${name}: is a variable reference that was not expanded`,
        name,
      );
    }
    const addsUp = setting.kind.addsUp === true && before !== undefined;
    this.#values.set(field, addsUp ? { ...value, text: `${before.text} ${value.text}` } : value);
  }

  refuse(source: string, text: string, setting: string | null = null): void {
    this.problems.push({ setting, source, text });
  }

  /** Accepts a Redis directive that can be ignored, and reports any other unknown name. */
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
    const names = [...settingNames(), ...REDIS_DIRECTIVES];
    this.refuse(source, `unknown ${noun} "${name}"${didYouMean(name.toLowerCase(), names)}`);
  }
}

/** `--requirepass "$PASSWORD"` is empty if the variable is unset, which must not erase a security setting from the file. */
function erasesSecuritySetting(
  setting: Setting<unknown>,
  before: GivenValue,
  value: GivenValue,
): boolean {
  const isLock = setting.secret === true || setting.group === "tls" || setting.kind.isPath === true;
  return isLock && value.origin === "flag" && value.text === "" && before.text !== "";
}

/** Describes the wrong separator in `requirepass=secret` or `requirepass: secret`, or a non-ASCII space. */
function nameOfSign(rest: string): string {
  const [sign = ""] = rest;
  const code = (sign.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  return /^[=:]$/.test(sign) ? `"${sign}"` : `the character U+${code}`;
}
