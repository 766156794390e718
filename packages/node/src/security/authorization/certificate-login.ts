/**
 * Certificate authentication. A client with a verified certificate acts as the user that it names, from the first command.
 * If that user is unavailable, the client gets an error and is disconnected. It never falls back to the default user.
 */
import type { User, UserTable } from "@ferrite/acl";
import type { AuditTrail } from "../audit/audit-trail.ts";
import { authenticationAccepted, authenticationRefused } from "../audit/events.ts";
import { certificateNames } from "../../platform/tls/certificate-names.ts";
import type { TlsConfig } from "../../config/node-config.ts";
import type { ClientCertificate } from "../../platform/tls/client-tls.ts";
import type { ClientView } from "../../engine/commands/views/client-view.ts";
import type { DenialCounters } from "./access-control.ts";
import type { AclLogView } from "../../engine/commands/views/access-view.ts";
import { auditClient } from "../audit/audit-client.ts";
import { namedUser, type NamedUser } from "./certificate-user.ts";
import type { EarlyLogins } from "./early-logins.ts";
import { clientsMaxRefusal } from "./login.ts";

/** The current values of `tls-auth-clients-user` and its mapping rules. */
export type CertificateUserSettings = Pick<
  TlsConfig,
  "tlsAuthClientsUser" | "tlsAuthClientsUserMap"
>;

/** A connection that a certificate can log in. */
export interface CertificateClient extends ClientView {
  logInByCertificate(user: User, users: UserTable): void;
}

export interface CertificateLoginParts {
  readonly settings: () => CertificateUserSettings;
  readonly users: () => UserTable;
  /** Returns an error while the ACL state is not current (the node is starting or has lost its leader), or null. */
  readonly credentialsRefusal: () => string | null;
  readonly early: EarlyLogins | null;
  readonly counters: DenialCounters;
  readonly log: AclLogView;
  readonly audit: AuditTrail;
  /** Users expire by the cluster's clock. */
  readonly clusterNowMs: () => number;
  readonly nowMs: () => number;
  readonly describeClient: (client: ClientView) => string;
  /** Counts this node's connections that act as the named user. */
  readonly clientsOf: (name: string) => number;
}

/** Missing, disabled and expired users get the same error, to prevent user enumeration. */
const NO_SUCH_USER =
  "NOAUTH the user of this client's certificate does not exist or may not be used";
/** The `object` field in ACL LOG. Password logins use AUTH or HELLO there. */
const LOG_OBJECT = "tls-cert";

export class CertificateLogins {
  readonly #parts: CertificateLoginParts;

  constructor(parts: CertificateLoginParts) {
    this.#parts = parts;
  }

  /** Whether certificates determine the user of a connection. */
  get isOn(): boolean {
    return this.#parts.settings().tlsAuthClientsUser !== "off";
  }

  /**
   * A TLS handshake ends in a login, so it waits until the ACL state is current (early-logins.ts). Returns null if it
   * need not wait.
   */
  turn(): Promise<void> | null {
    return this.isOn ? (this.#parts.early?.turnOf("certificate") ?? null) : null;
  }

  /** Logs `client` in as the user that `certificate` names. If this returns an error text, the caller must close the connection. */
  logIn(client: CertificateClient, certificate: ClientCertificate): string | null {
    const { tlsAuthClientsUser: field, tlsAuthClientsUserMap: rules } = this.#parts.settings();
    if (field === "off") return null;
    const named = nameIn(certificate, field, rules);
    if (!named.ok) {
      return this.#refuse(
        client,
        "",
        named.reason,
        `NOAUTH this certificate names no user: ${named.reason}`,
      );
    }
    const { user: name } = named;
    const starting = this.#parts.credentialsRefusal() ?? this.#parts.audit.refusal();
    if (starting !== null) return this.#refuse(client, name, starting, starting);
    const user = this.#parts.users().get(name);
    const problem = this.#problemOf(user);
    if (user === undefined || problem !== null) {
      return this.#refuse(client, name, problem ?? "no such user", NO_SUCH_USER);
    }
    const full = clientsMaxRefusal(user, client, this.#parts.clientsOf);
    if (full !== null) return this.#refuse(client, name, "too many connections of this user", full);
    client.logInByCertificate(user, this.#parts.users());
    this.#parts.audit.record(authenticationAccepted(auditClient(client), name, "certificate"));
    return null;
  }

  #problemOf(user: User | undefined): string | null {
    if (user === undefined) return "no such user";
    if (!user.isEnabled) return "the user is disabled";
    const isExpired = user.expiresAtMs > 0 && user.expiresAtMs <= this.#parts.clusterNowMs();
    return isExpired ? "the user has expired" : null;
  }

  #refuse(client: CertificateClient, user: string, reason: string, errorText: string): string {
    const { counters, log, audit, describeClient, nowMs } = this.#parts;
    counters.deniedCertificates++;
    log.add(
      {
        reason: "tls-cert",
        object: LOG_OBJECT,
        username: user,
        clientInfo: describeClient(client),
      },
      nowMs(),
    );
    audit.record(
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
