/** Detects a change of users that its author could not undo. */
import type { CommandCatalogue } from "./catalogue.ts";
import type { User } from "./compiled-user.ts";

/** Returns what the change does to its author, or null. `user` is the author's user after the change. */
export function lockoutOf(
  user: User | undefined,
  catalogue: CommandCatalogue,
  logsInByCertificate: boolean,
): string | null {
  if (user === undefined) return "deletes your user";
  if (!user.isEnabled) return "disables your user";
  const hasLogin = user.hasNoPassword || user.passwords.length > 0 || logsInByCertificate;
  if (!hasLogin) return "leaves your user without a password";
  const mayUndo = ["acl|load", "acl|setuser"].some((name) => {
    const command = catalogue.find(name);
    return command !== undefined && user.mayRun(command.id);
  });
  return mayUndo ? null : "denies your user both ACL LOAD and ACL SETUSER";
}
