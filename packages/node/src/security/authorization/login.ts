/**
 * Handles AUTH and HELLO logins: verifies the credentials (security/authentication/), sets the client's user, and records the result
 * in ACL LOG and the audit log. A failed attempt leaves the client unchanged.
 */
import type { User, UserTable } from "@ferrite/acl";
import type { AuditTrail } from "../audit/audit-trail.ts";
import { authenticationAccepted, authenticationRefused } from "../audit/events.ts";
import { authenticationError } from "../authentication/authentication-result.ts";
import type { AuthenticationResult } from "../authentication/authentication-result.ts";
import type { LoginAttempt } from "../authentication/authenticator.ts";
import type { ClientView } from "../../engine/commands/views/client-view.ts";
import type { AclLogView, Login } from "../../engine/commands/views/access-view.ts";
import { auditClient } from "../audit/audit-client.ts";
import { hostOf } from "../authentication/client-endpoints.ts";
import type { EarlyLogins } from "./early-logins.ts";

const NO_PASSWORD_SET =
  "ERR AUTH <password> called without any password configured for the default user. " +
  "Are you sure your configuration is correct?";

/** Verifies passwords. See Authenticator. */
export interface LoginCheck {
  authenticate(attempt: LoginAttempt): AuthenticationResult | Promise<AuthenticationResult>;
}

export interface LoginParts {
  readonly check: LoginCheck;
  readonly log: AclLogView;
  readonly audit: AuditTrail;
  readonly early: EarlyLogins | null;
  users(): UserTable;
  credentialsRefusal(): string | null;
  nowMs(): number;
  describeClient(client: ClientView): string;
  /** Counts this node's connections that act as the named user. */
  readonly clientsOf: (name: string) => number;
  /** Called at the start and end of an asynchronous check, during which the client is waiting for the server and is not idle. */
  checking(client: ClientView, begins: boolean): void;
}

export class Logins {
  readonly #parts: LoginParts;

  constructor(parts: LoginParts) {
    this.#parts = parts;
  }

  /** Logs `client` in, or returns the error reply. Zeroes the password buffer. */
  logIn(login: Login, client: ClientView): string | null | Promise<string | null> {
    const turn = this.#parts.early?.turnOf(login) ?? null;
    if (turn === null) return this.#check(login, client);
    this.#parts.checking(client, true);
    return turn.then(() => {
      this.#parts.checking(client, false);
      return this.#check(login, client);
    });
  }

  #check(login: Login, client: ClientView): string | null | Promise<string | null> {
    const refusal = this.#isNeedless(login) ? NO_PASSWORD_SET : this.#parts.audit.refusal();
    if (refusal !== null) {
      login.password.fill(0);
      return refusal;
    }
    const result = this.#parts.check.authenticate({
      name: login.user,
      password: login.password,
      origin: client.origin,
      address: client.origin === "unix" ? null : hostOf(client.address),
    });
    login.password.fill(0);
    if (!(result instanceof Promise)) return this.#finish(result, login, client);
    this.#parts.checking(client, true);
    return result.then((known) => {
      this.#parts.checking(client, false);
      return this.#finish(known, login, client);
    });
  }

  /** Reports that no password is set only if the ACL state is current, because client libraries then continue without logging in. */
  #isNeedless({ user, isNameless = false }: Login): boolean {
    if (!isNameless || this.#parts.credentialsRefusal() !== null) return false;
    return this.#parts.users().get(user)?.hasNoPassword === true;
  }

  #finish(result: AuthenticationResult, login: Login, client: ClientView): string | null {
    const errorText = authenticationError(result);
    if (result.kind === "accepted") return this.#enter(result.user, client);
    if (result.kind === "refused") {
      this.#parts.log.add(
        {
          reason: "auth",
          object: login.command,
          username: login.user,
          clientInfo: this.#parts.describeClient(client),
        },
        this.#parts.nowMs(),
      );
    }
    this.#record(client, login.user, result.kind === "refused" ? result.reason : result.kind);
    return errorText;
  }

  #enter(user: User, client: ClientView): string | null {
    const full = clientsMaxRefusal(user, client, this.#parts.clientsOf);
    if (full !== null) {
      this.#record(client, user.name, "too many connections of this user");
      return full;
    }
    client.logIn(user, this.#parts.users());
    this.#record(client, user.name, null);
    return null;
  }

  #record(client: ClientView, user: string, reason: string | null): void {
    const who = auditClient(client);
    this.#parts.audit.record(
      reason === null
        ? authenticationAccepted(who, user, "password")
        : authenticationRefused(who, { user, method: "password", reason }),
    );
  }
}

/** Returns the error reply if this client would exceed the user's `max-clients=` limit, or null. */
export function clientsMaxRefusal(
  user: User,
  client: ClientView,
  clientsOf: (name: string) => number,
): string | null {
  const { clientsMax } = user;
  if (clientsMax === 0 || client.user === user.name || clientsOf(user.name) < clientsMax)
    return null;
  return `ERR this user may have ${clientsMax} connections to a node (max-clients)`;
}
