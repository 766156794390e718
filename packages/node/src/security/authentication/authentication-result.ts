/** The outcomes of a password check and their error replies. */
import type { User } from "@ferrite/acl";

/** For internal records only. The error reply never reveals the reason. */
export type RefusalReason =
  | "no-such-user"
  | "disabled"
  | "expired"
  | "no-password"
  | "wrong-password";

export type AuthenticationResult =
  /** `user` is a snapshot. Look the user up again for any later use. */
  | { readonly kind: "accepted"; readonly user: User }
  | { readonly kind: "refused"; readonly reason: RefusalReason }
  /** The hashing queue is full, so the password was not checked. */
  | { readonly kind: "busy" }
  /** An internal error prevented the check. */
  | { readonly kind: "failed" }
  /** The address has had too many failed attempts. */
  | { readonly kind: "throttled"; readonly retryAfterMs: number }
  /** This node's ACL state is not current (AccessState.credentialsRefusal). */
  | { readonly kind: "unavailable"; readonly errorText: string };

/** Returns the error reply, or null if the login was accepted. The text matches Redis where Redis has an equivalent. */
export function authenticationError(result: AuthenticationResult): string | null {
  switch (result.kind) {
    case "refused":
      return "WRONGPASS invalid username-password pair or user is disabled.";
    case "busy":
      return "ERR too many passwords are being checked, try again later";
    case "failed":
      return "ERR the password could not be checked";
    case "throttled": {
      const seconds = Math.max(Math.ceil(result.retryAfterMs / 1000), 1);
      return `ERR too many failed authentications, try again in ${seconds} s`;
    }
    case "unavailable":
      return result.errorText;
    case "accepted":
    default:
      return null;
  }
}
