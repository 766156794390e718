/** Errors of commands, as they are told over HTTP. */
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import { HttpError } from "../http-error.ts";
import type { Asker } from "./semantic-cache-backend.ts";

const STATUS: Readonly<Record<string, number>> = {
  NOPERM: 403,
  NOAUTH: 401,
  // It may have been done, and nobody knows.
  UNKNOWNOUTCOME: 504,
  OOM: 507,
};
/** Said of a user's own limit (security/authorization/access-control.ts). */
const TOO_FAST = "(ops-per-sec)";

/** Of a write whose user changed between its check and its turn in the log. */
const NOT_APPLIED = "before the command was applied; it was not applied";

/** The log knows only users. A token with scopes is none, so any ACL change looks like its removal, and the write can be repeated. */
export function isLostToAclChange({ rights }: Asker, reply: ReplyValue): boolean {
  return rights.kind === "scopes" && reply.kind === "error" && reply.text.includes(NOT_APPLIED);
}

/** The reply, unless it is an error. @throws HttpError */
export function withoutError(reply: ReplyValue): Exclude<ReplyValue, { readonly kind: "error" }> {
  if (reply.kind !== "error") return reply;
  const { text } = reply;
  if (text.includes(TOO_FAST)) throw new HttpError(429, text, { "retry-after": "1" });
  const [code] = text.split(" ", 1);
  // Of all others that have a word of their own the node says that it can not do it now.
  throw new HttpError(STATUS[code] ?? (code === "ERR" ? 500 : 503), text);
}
