/** Asking a node for users. */
import { isUtf8 } from "node:buffer";
import { readableText } from "@ferrite/node/audit";
import { CliError } from "../errors.ts";
import { RespError, type RespValue } from "../connection/resp-value.ts";
import { unsupportedReply, refused, type NodeSession } from "../connection/node-session.ts";
import { decodeUser, type UserReport } from "./user-report.ts";

/** Requests sent at once: a node keeps what a client has sent and not been answered yet. */
const USERS_AT_ONCE = 500;

/** For sessions that read all users: any bytes can be a name, and one that was read as UTF-8 might not be found again. */
export const AS_BYTES = { encoding: "latin1" } as const;

export interface UserName {
  readonly bytes: Buffer;
  /** With `\xHH` for what is no UTF-8, as in the audit trail. */
  readonly text: string;
}

/** Names of all users, by a session `AS_BYTES`. @throws CliError */
export async function readUserNames(session: NodeSession): Promise<readonly UserName[]> {
  const reply = await session.askOne("ACL", "USERS");
  if (!Array.isArray(reply)) throw unsupportedReply(session);
  return reply
    .map(String)
    .map((name) => ({ bytes: Buffer.from(name, "latin1"), text: textOf(name) }));
}

/** All users, in the order of their names, by a session `AS_BYTES`. @throws CliError */
export async function readUsers(session: NodeSession): Promise<readonly UserReport[]> {
  const names = await readUserNames(session);
  const users: UserReport[] = [];
  for (let at = 0; at < names.length; at += USERS_AT_ONCE) {
    const some = names.slice(at, at + USERS_AT_ONCE);
    const replies = await session.ask(some.map(({ bytes }) => ["ACL", "GETUSER", bytes]));
    for (const [index, { text }] of some.entries()) {
      const user = toUser(session, text, withTexts(replies[index] ?? null));
      // It was removed since its name was listed.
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

/** Null when there is none. @throws CliError */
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
