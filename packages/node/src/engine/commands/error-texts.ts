/** Errors that many commands share, as Redis words them. */
import type { Reply } from "../resp/reply.ts";
export const SYNTAX_ERROR = "ERR syntax error";
export const NOT_AN_INTEGER = "ERR value is not an integer or out of range";
export const NOT_A_FLOAT = "ERR value is not a valid float";
export const DATABASE_OUT_OF_RANGE = "ERR DB index is out of range";
export const WRONG_TYPE = "WRONGTYPE Operation against a key holding the wrong kind of value";
export const NO_SUCH_KEY = "ERR no such key";
export const STRING_TOO_LONG = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";
/** Client libraries recognize this error and retry. */
export const LOADING = "LOADING Redis is loading the dataset in memory";
/** The reply of a blocked client after CLIENT UNBLOCK ... ERROR. */
export const UNBLOCKED = "UNBLOCKED client unblocked via CLIENT UNBLOCK";

export function invalidExpireTime(commandName: string): string {
  return `ERR invalid expire time in '${commandName}' command`;
}

export const COLD_UNREADABLE =
  "IOERR a value of this request is on disk and cannot be read, and no other node has supplied a copy";

/** Follows the code LOADING. */
export const AWAITS_RAISE =
  "the members are forming a cluster, or some of them run a release before 0.4.0";

/** Replies with an error, for a function whose result is null after an error reply. */
export function refused(reply: Reply, text: string): null {
  reply.error(text);
  return null;
}
