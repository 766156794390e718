/** Decodes the reply of ACL GETUSER. Password hashes are counted and discarded. */
import { number, readFields, decodeOne, itemsOf, type Fields } from "../connection/reply-fields.ts";
import type { RespValue } from "../connection/resp-value.ts";

export interface SelectorReport {
  readonly commands: string;
  readonly keys: string;
  readonly channels: string;
}

export interface UserReport extends SelectorReport {
  readonly name: string;
  readonly enabled: boolean;
  /** Any password is accepted (`nopass`). */
  readonly needsNoPassword: boolean;
  readonly passwordCount: number;
  readonly selectors: readonly SelectorReport[];
  /** ISO 8601 in UTC, or null if the user never expires. */
  readonly expiresAt: string | null;
  /** The limit on concurrent connections per node, or null. */
  readonly maxClients: number | null;
  /** The limit on commands per second per node, or null. */
  readonly opsPerSec: number | null;
}

/** Returns null for a malformed reply. */
export function decodeUser(name: string, reply: RespValue): UserReport | null {
  const fields = readFields(reply);
  if (fields === null) return null;
  const flags = textsOf(fields.get("flags"));
  const passwords = textsOf(fields.get("passwords"));
  const own = decodeSelector(fields);
  const selectors = decodeSelectors(fields.get("selectors"));
  if (flags === null || passwords === null || own === null || selectors === null) return null;
  const expireAt = number(fields, "expire-at");
  return {
    name,
    enabled: flags.includes("on"),
    needsNoPassword: flags.includes("nopass"),
    passwordCount: passwords.length,
    ...own,
    selectors,
    expiresAt: expireAt === null ? null : new Date(expireAt * 1000).toISOString(),
    maxClients: number(fields, "max-clients"),
    opsPerSec: number(fields, "ops-per-sec"),
  };
}

function decodeSelectors(reply: RespValue | undefined): readonly SelectorReport[] | null {
  if (!Array.isArray(reply)) return null;
  const selectors = itemsOf(reply).map((selector) => decodeOne(selector, decodeSelector));
  return selectors.includes(null) ? null : (selectors as SelectorReport[]);
}

function decodeSelector(fields: Fields): SelectorReport | null {
  const own = ["commands", "keys", "channels"].map((name) => fields.get(name));
  if (!own.every((value) => typeof value === "string")) return null;
  const [commands, keys, channels] = own;
  return { commands, keys, channels };
}

function textsOf(reply: RespValue | undefined): readonly string[] | null {
  return Array.isArray(reply) && reply.every((item) => typeof item === "string") ? reply : null;
}
