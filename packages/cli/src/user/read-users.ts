/** Reads ACL users from a node. Password hashes are counted and discarded. */
import { isUtf8 } from "node:buffer";
import { readableText } from "@ferrite/node/audit";
import { CliError } from "../errors.ts";
import {
  RespError,
  readFields,
  mapDecoder,
  type RespValue,
  type Decoded,
} from "../connection/resp-value.ts";
import { unsupportedReply, refused, type NodeSession } from "../connection/node-session.ts";

export type SelectorReport = Decoded<typeof decodeSelector>;

export type UserReport = NonNullable<ReturnType<typeof decodeUser>>;

/** Returns null for a malformed reply. */
function decodeUser(name: string, reply: RespValue) {
  const fields = readFields(reply);
  if (fields === null) return null;
  const flags = textsOf(fields.get("flags"));
  const passwords = textsOf(fields.get("passwords"));
  const own = decodeSelector(reply);
  const selectors = fields.get("selectors");
  if (flags === null || passwords === null || own === null || !Array.isArray(selectors))
    return null;
  const decoded = fields.list("selectors", decodeSelector);
  if (decoded.length < selectors.length) return null;
  const expireAt = fields.number("expire-at");
  return {
    name,
    enabled: flags.includes("on"),
    /** Any password is accepted (`nopass`). */
    needsNoPassword: flags.includes("nopass"),
    passwordCount: passwords.length,
    ...own,
    selectors: decoded,
    /** ISO 8601 in UTC, or null if the user never expires. */
    expiresAt: expireAt === null ? null : new Date(expireAt * 1000).toISOString(),
    /** The limits on concurrent connections and on commands per second apply per node. Null means none. */
    maxClients: fields.number("max-clients"),
    opsPerSec: fields.number("ops-per-sec"),
    workLimitMs: fields.number("work-limit"),
    workMsPerSec: fields.number("work-per-sec"),
  };
}

const decodeSelector = mapDecoder((fields) => {
  const own = ["commands", "keys", "channels"].map((name) => fields.get(name));
  if (!own.every((value) => typeof value === "string")) return null;
  const [commands, keys, channels] = own;
  return { commands, keys, channels };
});

function textsOf(reply: RespValue | undefined): readonly string[] | null {
  return Array.isArray(reply) && reply.every((item) => typeof item === "string") ? reply : null;
}

/** The pipeline depth. It is bounded, because a node buffers unanswered requests. */
const USERS_AT_ONCE = 500;

/**
 * Session options for reading all users. A name can be any bytes, and one that was decoded as UTF-8 might not be found
 * again.
 */
export const AS_BYTES = { encoding: "latin1" } as const;

export interface UserName {
  readonly bytes: Buffer;
  /** Bytes that are not UTF-8 appear as `\xHH`, as in the audit log. */
  readonly text: string;
}

/** The session must use `AS_BYTES`. @throws CliError */
export async function readUserNames(session: NodeSession): Promise<readonly UserName[]> {
  const reply = await session.askOne("ACL", "USERS");
  if (!Array.isArray(reply)) throw unsupportedReply(session);
  return reply
    .map(String)
    .map((name) => ({ bytes: Buffer.from(name, "latin1"), text: textOf(name) }));
}

/** Returns all users, ordered by name. The session must use `AS_BYTES`. @throws CliError */
export async function readUsers(session: NodeSession): Promise<readonly UserReport[]> {
  const names = await readUserNames(session);
  const users: UserReport[] = [];
  for (let at = 0; at < names.length; at += USERS_AT_ONCE) {
    const some = names.slice(at, at + USERS_AT_ONCE);
    const replies = await session.ask(some.map(({ bytes }) => ["ACL", "GETUSER", bytes]));
    for (const [index, { text }] of some.entries()) {
      const user = toUser(session, text, withTexts(replies[index] ?? null));
      // A user may have been deleted since the names were listed.
      if (user !== null) users.push(user);
    }
  }
  return users;
}

function withTexts(reply: RespValue): RespValue {
  if (Array.isArray(reply)) return reply.map(withTexts);
  return typeof reply === "string" ? textOf(reply) : reply;
}

export function textOf(byteString: string): string {
  const bytes = Buffer.from(byteString, "latin1");
  return isUtf8(bytes) ? bytes.toString() : readableText(byteString, Infinity);
}

/** Returns null if the user does not exist. @throws CliError */
export async function readUser(session: NodeSession, name: string): Promise<UserReport | null> {
  return toUser(session, name, await session.askOne("ACL", "GETUSER", name));
}

function toUser(session: NodeSession, name: string, reply: RespValue): UserReport | null {
  if (reply === null) return null;
  if (reply instanceof RespError) throw refused(reply);
  const user = decodeUser(name, reply);
  if (user === null) throw unsupportedReply(session);
  return user;
}

/** @throws CliError notFound */
export async function existingUser(session: NodeSession, name: string): Promise<UserReport> {
  const user = await readUser(session, name);
  if (user === null) throw noSuchUser(name);
  return user;
}

export function noSuchUser(name: string): CliError {
  return new CliError(
    "notFound",
    `there is no user "${name}"; \`ferrite user list\` lists the users`,
  );
}
