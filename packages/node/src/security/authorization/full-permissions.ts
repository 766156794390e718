/** Recognises administrators by their rules. */
import type { User } from "@ferrite/acl";

/**
 * Whether the user has `~* &* +@all` without exceptions. Unlike `isUnrestricted`, this also holds with `acl-new-commands deny`,
 * which withholds the commands that Ferrite lacks from every user.
 */
export function hasFullPermissions(user: User): boolean {
  return (
    user.isUnrestricted ||
    user
      .selectors()
      .some(
        ({ commands, keys, channels, databases }) =>
          commands.startsWith("+@all") &&
          !commands.includes(" -") &&
          keys === "~*" &&
          channels === "&*" &&
          databases === undefined,
      )
  );
}
