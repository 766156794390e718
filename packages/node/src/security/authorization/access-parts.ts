/** The dependencies that request checks, logins and the ACL commands share. */
import type { User } from "@ferrite/acl";
import type { AuditTrail } from "../audit/audit-trail.ts";
import type { NumberedCatalogue } from "../../engine/commands/registry/catalogue.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";
import type { AccessState } from "../access-state.ts";
import type { Authenticator } from "../authentication/authenticator.ts";
import type { PasswordHasher } from "../authentication/password-hasher.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { ClientView } from "../client/client-view.ts";
import type { AclFileView } from "./acl-file.ts";
import type { AclLog, Denial } from "./acl-log.ts";
import type { EarlyLogins } from "./early-logins.ts";
import type { TlsConfig } from "../../config/node-config.ts";
import { clientLine } from "../client/client-line.ts";

/** INFO fields in the order in which they are printed. */
export type AccessFacts = readonly (readonly [name: string, value: string | number])[];

/** The current values of `tls-auth-clients-user` and its mapping rules. */
export type CertificateUserSettings = Pick<
  TlsConfig,
  "tlsAuthClientsUser" | "tlsAuthClientsUserMap"
>;

export interface AccessParts {
  readonly state: AccessState;
  readonly table: CommandTable;
  readonly catalogue: NumberedCatalogue;
  readonly authenticator: Authenticator;
  /** If omitted, logins never wait for the ACL state. */
  readonly earlyLogins?: EarlyLogins;
  readonly hasher: PasswordHasher;
  readonly log: AclLog;
  readonly file: AclFileView;
  readonly audit: AuditTrail;
  readonly logger: ServerLogger;
  /** This node's connections, for `max-clients=`. */
  readonly clients: () => Iterable<ClientView>;
  /** Returns the settings that map client certificates to users. */
  readonly certificateUser: () => CertificateUserSettings;
  /** Returns authentication statistics: login outcomes and pending work. */
  readonly loginFacts: () => AccessFacts;
  /** Called at the start and end of an asynchronous check, during which the client is waiting for the server and is not idle. */
  readonly checking: (client: ClientView, begins: boolean) => void;
  /** This node's view of the cluster clock in Unix milliseconds, which determines when users expire. */
  readonly clusterNowMs: () => number;
  readonly nowMs: () => number;
}

/** Adds an entry to ACL LOG, with the client's CLIENT INFO line. */
export function logDenial(
  { log, nowMs }: AccessParts,
  client: ClientView,
  denial: Omit<Denial, "clientInfo">,
): void {
  log.add({ ...denial, clientInfo: clientLine(client, nowMs()) }, nowMs());
}

/** Returns the error reply if this client would exceed the user's `max-clients=` limit, or null. */
export function clientsMaxRefusal(
  { clients }: Pick<AccessParts, "clients">,
  user: User,
  client: ClientView,
): string | null {
  const { clientsMax, name } = user;
  if (clientsMax === 0 || client.user === name) return null;
  let count = 0;
  for (const other of clients()) if (other.user === name) count++;
  return count < clientsMax
    ? null
    : `ERR this user may have ${clientsMax} connections to a node (max-clients)`;
}
