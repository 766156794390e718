/** Reads ACL users from a node. */
import { isUtf8 } from "node:buffer";
import { readableText } from "@ferrite/node/audit";
import { CliError } from "../errors.ts";
import { RespError, type RespValue } from "../connection/resp-value.ts";
import { unsupportedReply, refused, type NodeSession } from "../connection/node-session.ts";
import { decodeUser, type UserReport } from "./user-report.ts";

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

function textOf(byteString: string): string {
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
