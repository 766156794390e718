/** Decodes the reply of ACL GETUSER. Password hashes are counted and discarded. */
import { readFields } from "../connection/reply-fields.ts";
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
  const expireAt = numberOf(fields.get("expire-at"));
  return {
    name,
    enabled: flags.includes("on"),
    needsNoPassword: flags.includes("nopass"),
    passwordCount: passwords.length,
    ...own,
    selectors,
    expiresAt: expireAt === null ? null : new Date(expireAt * 1000).toISOString(),
    maxClients: numberOf(fields.get("max-clients")),
    opsPerSec: numberOf(fields.get("ops-per-sec")),
  };
}

function decodeSelectors(reply: RespValue | undefined): readonly SelectorReport[] | null {
  if (!isList(reply)) return null;
  const selectors = reply.map((selector) => {
    const fields = readFields(selector);
    return fields === null ? null : decodeSelector(fields);
  });
  return selectors.includes(null) ? null : (selectors as SelectorReport[]);
}

function decodeSelector(fields: ReadonlyMap<string, RespValue>): SelectorReport | null {
  const commands = fields.get("commands");
  const keys = fields.get("keys");
  const channels = fields.get("channels");
  if (typeof commands !== "string") return null;
  if (typeof keys !== "string" || typeof channels !== "string") return null;
  return { commands, keys, channels };
}

function textsOf(reply: RespValue | undefined): readonly string[] | null {
  if (!isList(reply) || !reply.every((item) => typeof item === "string")) return null;
  return reply;
}

function numberOf(reply: RespValue | undefined): number | null {
  return typeof reply === "number" ? reply : null;
}

function isList(reply: RespValue | undefined): reply is readonly RespValue[] {
  return Array.isArray(reply);
}
