/**
 * Certificate authentication. A client with a verified certificate acts as the user that it names, from the first command.
 * If that user is unavailable, the client gets an error and is disconnected. It never falls back to the default user.
 */
import { isExpired } from "../access-state.ts";
import type { User, UserTable } from "@ferrite/acl";
import { authenticationAccepted, authenticationRefused } from "../audit/events.ts";
import { certificateNames } from "../../platform/tls/certificate-names.ts";
import type { ClientCertificate } from "../../platform/tls/client-tls.ts";
import type { ClientView } from "../client/client-view.ts";
import type { DenialCounters } from "./access-control.ts";
import { auditClient } from "../audit/audit-client.ts";
import { namedUser, type NamedUser } from "./certificate-user.ts";
import {
  clientsMaxRefusal,
  logDenial,
  type AccessParts,
  type CertificateUserSettings,
} from "./access-parts.ts";

/** A connection that a certificate can log in. */
export interface CertificateClient extends ClientView {
  logInByCertificate(user: User, users: UserTable): void;
}

/** Missing, disabled and expired users get the same error, to prevent user enumeration. */
const NO_SUCH_USER =
  "NOAUTH the user of this client's certificate does not exist or may not be used";
/** The `object` field in ACL LOG. Password logins use AUTH or HELLO there. */
const LOG_OBJECT = "tls-cert";

export class CertificateLogins {
  readonly #parts: AccessParts;
  readonly #counters: DenialCounters;

  constructor(parts: AccessParts, counters: DenialCounters) {
    this.#counters = counters;
    this.#parts = parts;
  }

  /** Whether certificates determine the user of a connection. */
  get isOn(): boolean {
    return this.#parts.certificateUser().tlsAuthClientsUser !== "off";
  }

  /**
   * A TLS handshake ends in a login, so it waits until the ACL state is current (early-logins.ts). Returns null if it
   * need not wait.
   */
  turn(): Promise<void> | null {
    return this.isOn ? (this.#parts.earlyLogins?.turnOf("certificate") ?? null) : null;
  }

  /** Logs `client` in as the user that `certificate` names. If this returns an error text, the caller must close the connection. */
  logIn(client: CertificateClient, certificate: ClientCertificate): string | null {
    const { tlsAuthClientsUser: field, tlsAuthClientsUserMap: rules } =
      this.#parts.certificateUser();
    if (field === "off") return null;
    const named = nameIn(certificate, field, rules);
    if (!named.ok) {
      const errorText = `NOAUTH this certificate names no user: ${named.reason}`;
      return this.#refuse(client, "", named.reason, errorText);
    }
    const { user: name } = named;
    const starting = this.#parts.state.credentialsRefusal() ?? this.#parts.audit.refusal();
    if (starting !== null) return this.#refuse(client, name, starting, starting);
    const user = this.#parts.state.users().get(name);
    if (user === undefined) return this.#refuse(client, name, "no such user", NO_SUCH_USER);
    if (!user.isEnabled) return this.#refuse(client, name, "the user is disabled", NO_SUCH_USER);
    if (isExpired(user, this.#parts))
      return this.#refuse(client, name, "the user has expired", NO_SUCH_USER);
    const full = clientsMaxRefusal(this.#parts, user, client);
    if (full !== null) return this.#refuse(client, name, "too many connections of this user", full);
    client.logInByCertificate(user, this.#parts.state.users());
    this.#parts.audit.record(authenticationAccepted(auditClient(client), name, "certificate"));
    return null;
  }

  #refuse(client: CertificateClient, user: string, reason: string, errorText: string): string {
    this.#counters.deniedCertificates++;
    logDenial(this.#parts, client, { reason: "tls-cert", object: LOG_OBJECT, username: user });
    this.#parts.audit.record(
      authenticationRefused(auditClient(client), { user, method: "certificate", reason }),
    );
    return errorText;
  }
}

function nameIn(
  certificate: ClientCertificate,
  field: Exclude<CertificateUserSettings["tlsAuthClientsUser"], "off">,
  rules: CertificateUserSettings["tlsAuthClientsUserMap"],
): NamedUser {
  const names = certificateNames(certificate.chain[0]);
  if ("malformed" in names)
    return { ok: false, reason: `its names are ambiguous: ${names.reason}` };
  return namedUser(names, field, rules);
}
