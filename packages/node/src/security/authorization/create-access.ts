/** Assembles access control, both for a node and for tests that run a server without a node. */
import type { UserTable } from "@ferrite/acl";
import type { AuditTrail } from "../audit/audit-trail.ts";
import type { NumberedCatalogue } from "../../engine/commands/registry/catalogue.ts";
import { clientLine } from "../../engine/commands/views/client-line.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";
import type { AccessState } from "../../engine/commands/views/access-state.ts";
import type { Authenticator } from "../authentication/authenticator.ts";
import type { PasswordHasher } from "../authentication/password-hasher.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { ClientView } from "../../engine/commands/views/client-view.ts";
import { AccessControl } from "./access-control.ts";
import { CertificateLogins, type CertificateUserSettings } from "./certificate-login.ts";
import { AccessService } from "./access-service.ts";
import type {
  AccessFacts,
  AclFileView,
  AclLogView,
} from "../../engine/commands/views/access-view.ts";
import type { EarlyLogins } from "./early-logins.ts";
import { Logins } from "./login.ts";
import { passwordWork } from "./password-work.ts";

export interface AccessOptions {
  readonly state: AccessState;
  readonly table: CommandTable;
  readonly catalogue: NumberedCatalogue;
  readonly authenticator: Authenticator;
  /** If omitted, logins never wait for the ACL state. */
  readonly earlyLogins?: EarlyLogins;
  readonly hasher: PasswordHasher;
  readonly log: AclLogView;
  readonly file: AclFileView;
  readonly audit: AuditTrail;
  readonly logger: ServerLogger;
  /** This node's connections, for `max-clients=`. */
  readonly clients: () => Iterable<ClientView>;
  /** Returns the settings that map client certificates to users. */
  readonly certificateUser: () => CertificateUserSettings;
  readonly loginFacts: () => AccessFacts;
  /** See LoginParts.checking. */
  readonly checking: (client: ClientView, begins: boolean) => void;
  /** This node's view of the cluster clock in Unix milliseconds, which determines when users expire. */
  readonly clusterNowMs: () => number;
  readonly nowMs: () => number;
}

export interface Access {
  readonly guard: AccessControl;
  readonly view: AccessService;
  readonly certificates: CertificateLogins;
}

export function createAccess(options: AccessOptions): Access {
  const { state, table, catalogue, log, audit, nowMs, earlyLogins: early = null } = options;
  const describeClient = (client: ClientView): string => clientLine(client, nowMs());
  const users = (): UserTable => state.users();
  const guard = new AccessControl({
    state,
    early,
    catalogue,
    log,
    audit,
    logicalNowMs: options.clusterNowMs,
    nowMs,
    describeClient,
  });
  const clientsOf = (name: string): number => {
    let count = 0;
    for (const client of options.clients()) if (client.user === name) count++;
    return count;
  };
  const certificates = new CertificateLogins({
    settings: options.certificateUser,
    users,
    credentialsRefusal: () => state.credentialsRefusal(),
    early,
    counters: guard.counters,
    log,
    audit,
    clusterNowMs: options.clusterNowMs,
    nowMs,
    describeClient,
    clientsOf,
  });
  const logins = new Logins({
    check: options.authenticator,
    early,
    credentialsRefusal: () => state.credentialsRefusal(),
    log,
    audit,
    users,
    nowMs,
    describeClient,
    checking: options.checking,
    clientsOf,
  });
  const view = new AccessService({
    state,
    table,
    catalogue,
    guard,
    logins,
    log,
    file: options.file,
    passwords: passwordWork(options.hasher, options.clusterNowMs),
    audit,
    logger: options.logger,
    loginFacts: options.loginFacts,
  });
  return { guard, view, certificates };
}
