/**
 * Reads settings from environment variables. Tolerates what shells, env files and orchestrators produce: empty
 * variables for missing values, and leftover quotes and line endings.
 */
import { secretOf, TextFileError } from "../platform/files/index.ts";
import { didYouMean } from "./did-you-mean.ts";
import type { Given } from "./given.ts";
import {
  acceptedNames,
  environmentName,
  SETTING_FIELDS,
  SETTINGS,
  type Setting,
  type SettingField,
} from "./schema.ts";
import { REDIS_DIRECTIVES } from "./redis/redis-only-directives.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Variables with the FERRITE_ prefix that are not settings. The CLI reads them. */
const RESERVED_VARIABLES: ReadonlySet<string> = new Set([
  "FERRITE_BACKUP_KEY",
  "FERRITE_CONFIG",
  "FERRITE_PASSWORD",
  "FERRITE_STACK_TRACE",
]);

export function readEnvironment(environment: Environment, given: Given): void {
  const known = new Set<string>(RESERVED_VARIABLES);
  for (const field of SETTING_FIELDS) {
    const setting: Setting<unknown> = SETTINGS[field];
    const own = acceptedNames(field).map(environmentName);
    for (const variable of own) known.add(variable);
    // The last variable that is set wins, so a setting's own name overrides its aliases.
    const variables = [...(setting.environmentAliases ?? []).toReversed(), ...own.toReversed()];
    for (const variable of variables) takeVariable(environment, { variable, field }, given);
  }
  for (const name of REDIS_DIRECTIVES) {
    const variable = environmentName(name);
    if (known.has(variable)) continue;
    known.add(variable);
    const text = plainText(environment[variable] ?? "");
    if (text === "") continue;
    given.takeUnknown({ name, words: text.split(/\s+/), source: variable, noun: "setting" });
  }
  for (const [variable, text = ""] of Object.entries(environment)) {
    if (!known.has(variable) && !isServiceLink(variable, text))
      refuseUnknown(variable, known, given);
  }
}

/** Returns undefined for an unset or empty variable. */
export function plainVariable(environment: Environment, variable: string): string | undefined {
  return plainText(environment[variable] ?? "") || undefined;
}

/** Strips surrounding whitespace and quotes. Not for secrets. */
function plainText(variable: string): string {
  const text = variable.trim();
  const quoted = /^(?:"([^"]*)"|'([^']*)')$/.exec(text);
  return quoted === null ? text : (quoted[1] ?? quoted[2] ?? "").trim();
}

function takeVariable(
  environment: Environment,
  { variable, field }: { readonly variable: string; readonly field: SettingField },
  given: Given,
): void {
  const raw = environment[variable];
  if (raw === undefined || plainText(raw) === "" || isServiceLink(variable, raw)) return;
  const { name, secret } = SETTINGS[field] as Setting<unknown>;
  // Node.js substitutes U+FFFD for invalid UTF-8.
  if (raw.includes("\ufffd")) {
    given.refuse(variable, `${name}: the variable is not UTF-8`, name);
    return;
  }
  const text = secret === true ? secretText(raw, { variable, name }, given) : plainText(raw);
  if (text !== null) given.take(field, { text, source: variable, origin: "environment" });
}

/**
 * These settings define a new secret, so a suspicious value is rejected. Other secrets must match an existing value and
 * only cause a warning.
 */
const NEW_SECRETS: ReadonlySet<string> = new Set(["requirepass", "auth-token"]);

/** Returns null if the value was rejected. */
function secretText(
  raw: string,
  { variable, name }: { readonly variable: string; readonly name: string },
  given: Given,
): string | null {
  const refuse = (reason: string, fix: string): null => {
    given.refuse(variable, `${name}: the variable ${reason}; ${fix}`, name);
    return null;
  };
  try {
    const { text, doubt } = secretOf(raw, variable);
    if (doubt === null) return text;
    if (NEW_SECRETS.has(name)) return refuse(doubt.reason, doubt.fix);
    given.warnings.push(`${variable} ${doubt.reason}; ${doubt.fix}`);
    return text;
  } catch (error) {
    if (error instanceof TextFileError) return refuse(error.reason, error.fix);
    throw error;
  }
}

/**
 * A misspelled FERRITE_REQUIREPASS must not leave a node open. That includes lowercase names and a byte order mark from
 * an env file.
 */
function refuseUnknown(variable: string, known: ReadonlySet<string>, given: Given): void {
  const meant = variable
    .replace(/^\ufeff/, "")
    .trim()
    .toUpperCase()
    .replaceAll(/[.-]/g, "_");
  if (meant !== variable && known.has(meant)) {
    given.refuse(meant, "is spelled differently in the environment, so it would be ignored");
  } else if (variable.startsWith("FERRITE_")) {
    given.refuse(variable, `unknown setting${didYouMean(variable, known)}`);
  }
}

/**
 * Kubernetes and Docker links inject variables such as FERRITE_PORT=tcp://10.0.0.1:6379 for a service named "ferrite".
 * They are not settings.
 */
function isServiceLink(variable: string, text: string): boolean {
  return (
    /_SERVICE_(HOST|PORT)(_[A-Z0-9_]+)?$/.test(variable) ||
    /_PORT_\d+_(TCP|UDP)(_(ADDR|PORT|PROTO))?$/.test(variable) ||
    (variable.endsWith("_PORT") && /^(tcp|udp):\/\//.test(text))
  );
}
