/**
 * Settings from the environment. What sets variables (shells, env files, compose files, orchestrators) leaves its own
 * marks in them: a variable for a value that is not there is empty, quotes and line ends are kept.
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
} from "./schema.ts";
import type { SettingField } from "./schema.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Variables with our prefix that are no settings: read by the command line. */
const RESERVED_VARIABLES: ReadonlySet<string> = new Set([
  "FERRITE_BACKUP_KEY",
  "FERRITE_CONFIG",
  "FERRITE_PASSWORD",
]);

export function readEnvironment(environment: Environment, given: Given): void {
  const known = new Set<string>(RESERVED_VARIABLES);
  for (const field of SETTING_FIELDS) {
    const setting: Setting<unknown> = SETTINGS[field];
    const own = acceptedNames(field).map(environmentName);
    for (const variable of own) known.add(variable);
    // The last one that is set counts: our own name is stronger than that of others.
    const variables = [...(setting.environmentAliases ?? []).toReversed(), ...own.toReversed()];
    for (const variable of variables) takeVariable(environment, { variable, field }, given);
  }
  for (const name of given.redis.names()) {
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

/** What a variable says, or undefined: one that is empty is as good as none. */
export function plainVariable(environment: Environment, variable: string): string | undefined {
  return plainText(environment[variable] ?? "") || undefined;
}

/** The text of a variable that is no secret. */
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
  // What Node.js puts in the place of bytes that are no text.
  if (raw.includes("\ufffd")) {
    given.refuse(variable, `${name}: the variable is not UTF-8`, name);
    return;
  }
  const text = secret === true ? secretText(raw, { variable, name }, given) : plainText(raw);
  if (text !== null) given.take(field, { text, source: variable, origin: "environment" });
}

/** Passwords and tokens that are set with this. Other secrets exist already: they have to be what they are elsewhere. */
const NEW_SECRETS: ReadonlySet<string> = new Set(["requirepass", "auth-token"]);

/** Null when it was refused. */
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
 * A mistyped FERRITE_REQUIREPASS must not leave a node open, and neither one in small letters or with the byte order mark
 * of its env file before it.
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
 * Kubernetes and old Docker links put the address of a service called "ferrite" into variables such as
 * FERRITE_PORT=tcp://10.0.0.1:6379 of every container beside it. Those are not meant for us.
 */
function isServiceLink(variable: string, text: string): boolean {
  return (
    /_SERVICE_(HOST|PORT)(_[A-Z0-9_]+)?$/.test(variable) ||
    /_PORT_\d+_(TCP|UDP)(_(ADDR|PORT|PROTO))?$/.test(variable) ||
    (variable.endsWith("_PORT") && /^(tcp|udp):\/\//.test(text))
  );
}
