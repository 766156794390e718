/** The text of the setting `memory-quota`: groups of `scope size [policy]`, where a scope is `prefix*` or `db<number>`. */
import { escapeBytes } from "@ferrite/acl";
import { DATABASES } from "@ferrite/storage/collection-limits";
import { EVICTION_POLICIES, type EvictionPolicy } from "./setting-declarations.ts";

export const QUOTAS_MAX = 1000;
export const QUOTA_PREFIX_BYTES_MAX = 256;

export interface QuotaLimit {
  /** The name of the quota, in ASCII. */
  readonly scope: string;
  /** A quota has either a prefix, which is a byte string, or a database. */
  readonly prefix: string | null;
  readonly database: number | null;
  readonly limitBytes: number;
  readonly policy: EvictionPolicy;
}

const DATABASE_SCOPE = /^db(\d{1,2})$/i;
const PREFIX_SCOPE = /^(?:[^*?[\\"']|\\x[\da-f]{2})*\*$/i;
const ESCAPED_BYTE = /\\x([\da-f]{2})/gi;
/** These would break a line of INFO or of a configuration file, or look like a pattern. */
const NEEDS_ESCAPE = /[^!-~]|[*?[\\"',=#]/g;

/** Returns the quotas, or what is wrong with the text. A later quota replaces one with the same scope. `sizeOf` returns null for an invalid size. */
export function readQuotas(
  text: string,
  sizeOf: (word: string) => number | null = Number,
): readonly QuotaLimit[] | string {
  const words = text.split(/\s+/).filter((word) => word !== "");
  const quotas = new Map<string, QuotaLimit>();
  for (let at = 0; at < words.length;) {
    const scope = readScope(words[at++]);
    if (typeof scope === "string") return scope;
    const limitBytes = sizeOf(words[at++] ?? "") ?? NaN;
    if (!Number.isSafeInteger(limitBytes) || limitBytes <= 0)
      return `the quota '${scope.scope}' needs a size above 0, such as 512mb`;
    const policy = EVICTION_POLICIES.find((each) => each === words[at]?.toLowerCase());
    if (policy !== undefined) at++;
    quotas.set(scope.scope, { ...scope, limitBytes, policy: policy ?? "noeviction" });
    if (quotas.size > QUOTAS_MAX) return `a cluster has at most ${QUOTAS_MAX} quotas`;
  }
  return [...quotas.values()];
}

/** The form that the log stores. */
export function printQuota({ scope, limitBytes, policy }: QuotaLimit): string {
  return `${scope} ${limitBytes} ${policy}`;
}

/** The scope of the keys with this prefix, which is a byte string. */
export function prefixScope(prefix: string): string {
  return `${prefix.replaceAll(NEEDS_ESCAPE, escapeBytes)}*`;
}

function readScope(word: string): Pick<QuotaLimit, "scope" | "prefix" | "database"> | string {
  const database = Number(DATABASE_SCOPE.exec(word)?.[1]);
  if (database < DATABASES) return { scope: `db${database}`, prefix: null, database };
  if (!PREFIX_SCOPE.test(word))
    return `'${word.slice(0, 100)}' is neither a prefix with one final *, nor db0 to db${DATABASES - 1}, nor an eviction policy after a size`;
  const prefix = Buffer.from(word.slice(0, -1))
    .toString("latin1")
    .replaceAll(ESCAPED_BYTE, (_escape, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  if (prefix.length > QUOTA_PREFIX_BYTES_MAX)
    return `the prefix of a quota has at most ${QUOTA_PREFIX_BYTES_MAX} bytes`;
  return { scope: prefixScope(prefix), prefix, database: null };
}
