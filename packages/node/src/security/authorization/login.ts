/**
 * Handles AUTH and HELLO logins: verifies the credentials (security/authentication/), sets the client's user, and records the result
 * in ACL LOG and the audit log. A failed attempt leaves the client unchanged.
 */
import type { User } from "@ferrite/acl";
import { authenticationAccepted, authenticationRefused } from "../audit/events.ts";
import {
  authenticationError,
  type AuthenticationResult,
} from "../authentication/authentication-result.ts";
import type { ClientView } from "../client/client-view.ts";
import { auditClient } from "../audit/audit-client.ts";
import { hostOf } from "../authentication/client-endpoints.ts";
import { clientsMaxRefusal, logDenial, type AccessParts } from "./access-parts.ts";
import type { Login } from "../authentication/authenticator.ts";

const NO_PASSWORD_SET =
  "ERR AUTH <password> called without any password configured for the default user. " +
  "Are you sure your configuration is correct?";

export class Logins {
  readonly #parts: AccessParts;

  constructor(parts: AccessParts) {
    this.#parts = parts;
  }

  /** Logs `client` in, or returns the error reply. Zeroes the password buffer. */
  logIn(login: Login, client: ClientView): string | null | Promise<string | null> {
    const turn = this.#parts.earlyLogins?.turnOf(login) ?? null;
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
    const result = this.#parts.authenticator.authenticate({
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
    if (!isNameless || this.#parts.state.credentialsRefusal() !== null) return false;
    return this.#parts.state.users().get(user)?.hasNoPassword === true;
  }

  #finish(result: AuthenticationResult, login: Login, client: ClientView): string | null {
    const errorText = authenticationError(result);
    if (result.kind === "accepted") return this.#enter(result.user, client);
    if (result.kind === "refused") {
      const denial = { reason: "auth", object: login.command, username: login.user } as const;
      logDenial(this.#parts, client, denial);
    }
    this.#record(client, login.user, result.kind === "refused" ? result.reason : result.kind);
    return errorText;
  }

  #enter(user: User, client: ClientView): string | null {
    const full = clientsMaxRefusal(this.#parts, user, client);
    if (full !== null) {
      this.#record(client, user.name, "too many connections of this user");
      return full;
    }
    client.logIn(user, this.#parts.state.users());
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
