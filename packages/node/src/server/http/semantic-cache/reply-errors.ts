/** Maps RESP errors to HTTP errors. */
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import { HttpError } from "../http-error.ts";
import type { CacheCaller } from "./semantic-cache-backend.ts";

const STATUS: Readonly<Record<string, number>> = {
  NOPERM: 403,
  NOAUTH: 401,
  // The write may have been applied.
  UNKNOWNOUTCOME: 504,
  OOM: 507,
};
/** Marks the error for a user's rate limit (security/authorization/access-control.ts). */
const TOO_FAST = "(ops-per-sec)";

/** Marks a write whose user changed between the permission check and apply. */
const NOT_APPLIED = "before the command was applied; it was not applied";

/**
 * Whether the write was refused only because the ACLs changed while it was in the log. A scoped token is no ACL user,
 * so apply's recheck takes it for a deleted one. The write can be repeated.
 */
export function isLostToAclChange({ rights }: CacheCaller, reply: ReplyValue): boolean {
  return rights.kind === "scopes" && reply.kind === "error" && reply.text.includes(NOT_APPLIED);
}

/** The reply, unless it is an error. @throws HttpError */
export function withoutError(reply: ReplyValue): Exclude<ReplyValue, { readonly kind: "error" }> {
  if (reply.kind !== "error") return reply;
  const { text } = reply;
  if (text.includes(TOO_FAST)) throw new HttpError(429, text, { "retry-after": "1" });
  const [code] = text.split(" ", 1);
  // Every other specific error code means that the node is temporarily unavailable.
  throw new HttpError(STATUS[code] ?? (code === "ERR" ? 500 : 503), text);
}
