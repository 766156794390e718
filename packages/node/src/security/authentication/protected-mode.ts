/**
 * Protected mode: a node without any password refuses remote clients. Creating a user with a password does not
 * open the passwordless default user to the network. That user stays local-only, and remote clients must authenticate.
 */
import type { User, UserTable } from "@ferrite/acl";
import type { ClientOrigin } from "../client/client-view.ts";
import { isLocalOrigin } from "./client-origin.ts";

/** refuse: send an error and close. unauthenticated: AUTH is required. implicitDefault: the client starts as the default user. */
export type Admission = "refuse" | "unauthenticated" | "implicitDefault";

export const DEFAULT_USER_NAME = "default";

/** The error, in the form for `Reply.error`, that a refused client receives before it is disconnected. */
export const PROTECTED_MODE_REFUSAL: string = [
  "DENIED Ferrite is running in protected mode: no user has a password, so only clients on this machine are served",
  "(loopback or Unix socket). To open it to the network, connect from the machine itself and either",
  "1) give the default user a password: ACL SETUSER default >password (or CONFIG SET requirepass password), or",
  "2) make a user with a password: ACL SETUSER name on >password +@all ~* &*, or",
  "3) turn protection off, which admits every client that can reach the port: CONFIG SET " +
    "protected-mode no.",
].join(" ");

/** Returns the initial state of a new connection. It scans the users only for a remote client while the default user is `nopass`. */
export function admission(origin: ClientOrigin, users: UserTable, isProtected: boolean): Admission {
  const defaultUser = users.get(DEFAULT_USER_NAME);
  if (defaultUser === undefined || !isOpen(defaultUser)) return "unauthenticated";
  if (isLocalOrigin(origin) || !isProtected) return "implicitDefault";
  return users.all().some(canLogIn) ? "unauthenticated" : "refuse";
}

/**
 * Whether a client from `origin` may act as this user without knowing a password, by connecting or by AUTH with any password.
 * In protected mode the default user is closed to remote clients, or `AUTH default x` would bypass the protection.
 * Other `nopass` users stay open, because an operator configured them that way on purpose.
 */
export function isOpenTo(user: User, origin: ClientOrigin, isProtected: boolean): boolean {
  if (!isOpen(user)) return false;
  return user.name !== DEFAULT_USER_NAME || isLocalOrigin(origin) || !isProtected;
}

function isOpen(user: User): boolean {
  return user.isEnabled && user.hasNoPassword;
}

/** Disabled users do not count, nor do those without a password. */
function canLogIn(user: User): boolean {
  return user.isEnabled && !user.hasNoPassword && user.passwords.length > 0;
}
