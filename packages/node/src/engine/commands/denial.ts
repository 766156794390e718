/** The errors for requests that the ACL denies, worded as in Redis. */
import { Verdict } from "@ferrite/acl";

/** The `reason` field of ACL LOG. */
export type AclLogReason = "command" | "database" | "key" | "channel" | "auth" | "tls-cert";

const KEY_DENIED = "NOPERM No permissions to access a key";
/** For commands that read all keys without naming any. */
export const ALL_KEYS_DENIED =
  "NOPERM No permissions to access a key: the command reads all, and this user may not (~* or %R~*)";
const CHANNEL_DENIED = "NOPERM No permissions to access a channel";

/** The error of a verdict other than Allowed. `commandName` is the full name ("client|kill"). */
export function denialText(verdict: Verdict, commandName: string, username: string): string {
  if (verdict === Verdict.Key) return KEY_DENIED;
  if (verdict === Verdict.Channel) return CHANNEL_DENIED;
  if (verdict === Verdict.Database) return "NOPERM No permissions to access database";
  return `NOPERM User ${username} has no permissions to run the '${commandName}' command`;
}

const LATE_DENIAL =
  "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
  "This command is no longer allowed for the following reason: ";

/** The error for a command that was allowed when it was queued, but is denied when EXEC runs it. */
export function lateDenialText(verdict: Verdict): string {
  if (verdict === Verdict.Key) return `${LATE_DENIAL}no permission to touch the specified keys`;
  if (verdict === Verdict.Database) return `${LATE_DENIAL}no permission to access the database`;
  if (verdict === Verdict.Channel) {
    return `${LATE_DENIAL}no permission to access one of the channels used as arguments`;
  }
  return `${LATE_DENIAL}no permission to execute the command or subcommand`;
}

/** Returns the `reason` field of ACL LOG for a verdict. */
export function denialReason(verdict: Verdict): Exclude<AclLogReason, "auth" | "tls-cert"> {
  if (verdict === Verdict.Key) return "key";
  if (verdict === Verdict.Database) return "database";
  return verdict === Verdict.Channel ? "channel" : "command";
}
