/** Errors of commands, as they are told over HTTP. */
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import { HttpError } from "../http-error.ts";

const STATUS: Readonly<Record<string, number>> = {
  NOPERM: 403,
  NOAUTH: 401,
  // It may have been done, and nobody knows.
  UNKNOWNOUTCOME: 504,
  OOM: 507,
};
/** Said of a user's own limit (security/authorization/access-control.ts). */
const TOO_FAST = "(ops-per-sec)";

/** The reply, unless it is an error. @throws HttpError */
export function withoutError(reply: ReplyValue): Exclude<ReplyValue, { readonly kind: "error" }> {
  if (reply.kind !== "error") return reply;
  const { text } = reply;
  if (text.includes(TOO_FAST)) throw new HttpError(429, text, { "retry-after": "1" });
  const [code] = text.split(" ", 1);
  // Of all others that have a word of their own the node says that it can not do it now.
  throw new HttpError(STATUS[code] ?? (code === "ERR" ? 500 : 503), text);
}
