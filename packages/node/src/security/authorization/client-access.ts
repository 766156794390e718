/**
 * Tracks the user of a connection across ACL changes:
 *
 *   unauthenticated --AUTH, certificate--> a user, by ID --user deleted, disabled or expired--> revoked (the connection is closed)
 *     '--> implicitly the default user, while that user needs no password and protected mode allows it
 *
 * AUTH switches the user. RESET restores the initial state: the certificate's user, or unauthenticated.
 *
 * The permissions of a scoped token belong to no ACL user, so ACL changes do not affect them.
 *
 * A connection that never logged in is treated like a new one: it loses the default user when that user gets a password.
 */
import type { User, UserTable } from "@ferrite/acl";

/** Whether this connection may act as the default user without a password, the default user being as it is in `users`. */
export type ImplicitDefault = (users: UserTable) => boolean;

const DEFAULT_USER = "default";

export class ClientAccess {
  readonly #isImplicitDefault: ImplicitDefault;
  /** The ID of the user that the connection's certificate names, or null. */
  #certificateId: number | null = null;
  /** The ID of the logged-in user, or null before a login. */
  #loginId: number | null = null;
  #lent: User | null = null;
  #user: User | null = null;
  #table: UserTable | null = null;
  #revision = -1;

  constructor(isImplicitDefault: ImplicitDefault) {
    this.#isImplicitDefault = isImplicitDefault;
  }

  /** Returns the user at the current ACL revision, or null if there is none. The result is cached until the revision changes. */
  userIn(users: UserTable): User | null {
    if (users.revision !== this.#revision || users !== this.#table) this.refresh(users);
    return this.#user;
  }

  /** The user as of the last refresh. */
  get user(): User | null {
    return this.#user;
  }

  /** Whether the logged-in user has been deleted or disabled. Such a connection must be closed. */
  get isRevoked(): boolean {
    return this.#loginId !== null && this.#user === null;
  }

  /** The caller must already have authenticated the client as `user`. */
  logIn(user: User, users: UserTable): void {
    this.#loginId = user.id;
    this.refresh(users);
  }

  /** Gives the connection fixed permissions that later ACL changes do not affect. */
  lend(rights: User, users: UserTable): void {
    this.#lent = rights;
    this.refresh(users);
  }

  logInByCertificate(user: User, users: UserTable): void {
    this.#certificateId = user.id;
    this.logIn(user, users);
  }

  /** Implements RESET: the connection returns to its certificate's user, or becomes unauthenticated. */
  logOut(users: UserTable): void {
    this.#loginId = this.#certificateId;
    this.refresh(users);
  }

  /** Looks the user up again. It must also be called when `protected-mode` changes, which affects the implicit default user. */
  refresh(users: UserTable): void {
    this.#table = users;
    this.#revision = users.revision;
    if (this.#lent !== null) {
      this.#user = this.#lent;
    } else if (this.#loginId === null) {
      const user = users.get(DEFAULT_USER);
      this.#user = user !== undefined && this.#isImplicitDefault(users) ? user : null;
    } else {
      const user = users.byId(this.#loginId);
      this.#user = user !== undefined && user.isEnabled ? user : null;
    }
  }
}
