/**
 * Decides which connections are accepted: maxclients and the slots reserved for administrators, protected mode, and the limits on
 * unauthenticated connections. Every rejection gives a reason, is counted and is written to the audit log.
 */
import { auditClient, auditEnds } from "../../../security/audit/audit-client.ts";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { connectionRefused, type ConnectionRefusal } from "../../../security/audit/events.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { LOADING } from "../../../engine/commands/error-texts.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import { PreAuthRegistry } from "../../../security/authentication/pre-auth-registry.ts";
import { ReservedSlots } from "../../../security/authentication/reserved-slots.ts";
import {
  admission,
  PROTECTED_MODE_REFUSAL,
  type Admission,
} from "../../../security/authentication/protected-mode.ts";
import {
  placeOf,
  type ClientEndpoints,
} from "../../../security/authentication/client-endpoints.ts";
import type { ClientTls } from "../../../platform/tls/client-tls.ts";
import type { ClientOrigin, ClientView } from "../../../security/client/client-view.ts";
import type { ServerView } from "../../commands/server-view.ts";
import type { AccessControl } from "../../../security/authorization/access-control.ts";

/** A connection that has not been accepted yet. */
export interface Newcomer {
  readonly ends: ClientEndpoints;
  /** Null for a connection without TLS. */
  readonly tls: ClientTls | null;
  /** Whether the client has already authenticated, as by a certificate. Protected mode and unauthenticated limits then do not apply. */
  readonly hasNamedItself: boolean;
}

/** An accepted client. */
export interface Guest extends ClientView {
  /** Whether the client connected beyond maxclients, and may therefore only administer the node (ReservedSlots). */
  hasReservedPlace: boolean;
  /** Whether the client waits for a slow command (AUTH, SAVE), as opposed to a blocking one. */
  readonly waitsInCommand: boolean;
  /** Sends the error and then closes the connection. */
  turnAway(errorText: string): void;
  /** Like `turnAway`, but closes immediately, even if the client has not read the error. */
  sendAway(errorText: string): void;
}

/** What admission control needs of the server. */
interface AdmissionHost extends Pick<ServerView, "counters" | "nowMs"> {
  readonly guard: Pick<AccessControl, "users" | "credentialsRefusal">;
  readonly audit: AuditTrail;
  config(): NodeConfig;
}

interface Refusal {
  readonly kind: ConnectionRefusal;
  /** The error that the client receives. */
  readonly text: string;
  /** The reason in the audit log. */
  readonly reason: string;
}

const MAX_CLIENTS: Refusal = {
  kind: "max-clients",
  text: "ERR max number of clients reached",
  reason: "the maxclients limit is reached",
};
const PROTECTED_MODE: Refusal = {
  kind: "protected-mode",
  text: PROTECTED_MODE_REFUSAL,
  reason: "no user has a password",
};
/** Used while the users are still loading, when the usual advice to disable protected mode would be wrong and harmful. */
const PROTECTED_SO_FAR: Refusal = {
  kind: "protected-mode",
  text: LOADING,
  reason: "it is not known yet whether a user has a password",
};
const TOO_MANY_UNAUTHENTICATED: Refusal = {
  kind: "unauthenticated-limit",
  text: "ERR max number of clients that have not logged in reached",
  reason: "unauthenticated-clients-max or unauthenticated-clients-per-address-max is reached",
};

export class AdmissionControl {
  readonly #host: AdmissionHost;
  /** All connected clients, by ID. */
  readonly #guests: ReadonlyMap<number, Guest>;
  readonly #unauthenticated: PreAuthRegistry;
  readonly reserved: ReservedSlots;
  /** By id; see `mayBeGone`. */
  readonly #maybeGone = new Map<number, Guest>();

  constructor(host: AdmissionHost, guests: ReadonlyMap<number, Guest>) {
    this.#host = host;
    this.#guests = guests;
    this.reserved = new ReservedSlots(() => host.config().maxClientsReserved);
    this.#unauthenticated = new PreAuthRegistry(() => {
      const config = host.config();
      return {
        clientsMax: config.unauthenticatedClientsMax,
        clientsPerAddressMax: config.unauthenticatedClientsPerAddressMax,
        timeoutMs: config.authTimeoutMs,
      };
    });
  }

  /** The number of unauthenticated connections. */
  get unauthenticated(): number {
    return this.#unauthenticated.count;
  }

  /** Returns the error to send to a rejected client, or null to accept it. */
  refuse(newcomer: Newcomer): Buffer | null {
    this.#makeRoom(newcomer.ends, 0);
    const refusal = this.#refusalOf(newcomer);
    if (refusal === null) return null;
    this.#refused(refusal, auditEnds(newcomer.ends, newcomer.tls));
    return Buffer.from(`-${refusal.text}\r\n`, "latin1");
  }

  /** Whether to reject a TLS client before its handshake, when it cannot receive an error. `handshakes` counts those in progress. */
  isFull(ends: ClientEndpoints, handshakes: number): boolean {
    this.#makeRoom(ends, handshakes);
    if (this.#ordinary() + handshakes < this.#host.config().maxClients) return false;
    if (this.reserved.mayShakeHands(ends.origin, this.#host.nowMs())) return false;
    this.#refused(MAX_CLIENTS, auditEnds(ends, { certificate: null }));
    return true;
  }

  /** The initial authentication state of a connection from this origin, given the current users. */
  admission(origin: ClientOrigin): Admission {
    const users = this.#host.guard.users();
    const { requirepass, protectedMode } = this.#host.config();
    if (users.revision === 0 && requirepass !== "" && this.#isLoading()) return "unauthenticated";
    return admission(origin, users, protectedMode);
  }

  /** Called after an accepted client has been added to the connected clients. */
  entered(client: Guest): void {
    const isBeyond = this.#ordinary() > this.#host.config().maxClients;
    if (isBeyond && this.reserved.hasRoom(client.origin)) {
      client.hasReservedPlace = true;
      const leaving = this.reserved.take(client.id, client.origin);
      // Close immediately, or a flood of clients that close slowly would exhaust the file descriptors.
      if (leaving !== null) this.#noteFull(leaving)?.sendAway(MAX_CLIENTS.text);
    }
    this.review(client);
  }

  /** Whether a client in a reserved slot may run this command. If not, it gets an error and is closed. */
  serves(client: Guest, command: RunnableCommand): boolean {
    this.#fillOrdinaryPlaces();
    if (!client.hasReservedPlace) return true;
    if (command.kind === "edge") {
      if (command.categories.includes("admin")) this.reserved.prove(client.id);
      return true;
    }
    this.#noteFull(client.id)?.turnAway(MAX_CLIENTS.text);
    return false;
  }

  /** Updates the unauthenticated count after a connect, login, logout or change of users. */
  review(client: ClientView): void {
    if (client.user === null)
      this.#unauthenticated.add(client.id, placeOf(client), this.#host.nowMs());
    else this.#unauthenticated.remove(client.id);
  }

  /**
   * Marks a client that half-closed its connection during a slow command. It loses its slot when a limit is reached. Otherwise programs
   * that time out on a slow login and reconnect would lock out every client at their address.
   */
  mayBeGone(client: Guest): void {
    this.#maybeGone.set(client.id, client);
  }

  left(clientId: number): void {
    this.#maybeGone.delete(clientId);
    this.#unauthenticated.remove(clientId);
    this.reserved.leave(clientId);
    this.#fillOrdinaryPlaces();
  }

  /** Suspends the client's login deadline while its password is being checked. */
  checking(clientId: number, begins: boolean): void {
    const nowMs = this.#host.nowMs();
    this.reserved.checking(clientId, begins);
    if (begins) this.#unauthenticated.beginCheck(clientId, nowMs);
    else this.#unauthenticated.endCheck(clientId, nowMs);
  }

  /** Closes clients that took too long to log in (auth-timeout-ms). To be called a few times a second. */
  runMaintenance(): void {
    this.#fillOrdinaryPlaces();
    for (const id of this.#unauthenticated.overdue(this.#host.nowMs())) {
      const client = this.#guests.get(id);
      if (client === undefined) continue;
      const reason = `it did not log in within ${this.#host.config().authTimeoutMs} ms (auth-timeout-ms)`;
      const refusal = { kind: "unauthenticated-deadline", reason } as const;
      this.#host.audit.record(connectionRefused(auditClient(client), refusal));
      client.close(false);
    }
  }

  #isLoading(): boolean {
    return this.#host.guard.credentialsRefusal() === LOADING;
  }

  /** Clients that count for maxclients. */
  #ordinary(): number {
    return this.#guests.size - this.reserved.count;
  }

  /** If the new connection has reached a limit, closes the half-closed clients that count towards it. */
  #makeRoom(ends: ClientEndpoints, handshakes: number): void {
    if (this.#maybeGone.size === 0) return;
    const isFull = this.#ordinary() + handshakes >= this.#host.config().maxClients;
    if (!isFull && this.#unauthenticated.refusal(placeOf(ends)) === null) return;
    for (const client of this.#maybeGone.values()) {
      if (!client.waitsInCommand) this.#maybeGone.delete(client.id);
      else if (isFull || client.user === null) client.close(false);
    }
  }

  /** Moves clients from reserved slots to ordinary ones as those become free. */
  #fillOrdinaryPlaces(): void {
    const { maxClients } = this.#host.config();
    while (this.reserved.count > 0 && this.#ordinary() < maxClients) {
      const id = this.reserved.next();
      if (id === null) return;
      this.reserved.leave(id);
      const client = this.#guests.get(id);
      if (client !== undefined) client.hasReservedPlace = false;
    }
  }

  /** Records that a client loses its reserved slot, because another needs it or it ran a non-administrative command. */
  #noteFull(clientId: number): Guest | undefined {
    const client = this.#guests.get(clientId);
    if (client !== undefined) this.#refused(MAX_CLIENTS, auditClient(client));
    return client;
  }

  #refused(refusal: Refusal, client: Parameters<typeof connectionRefused>[0]): void {
    this.#host.counters.rejectedConnections++;
    this.#host.audit.record(connectionRefused(client, refusal));
  }

  #refusalOf({ ends, hasNamedItself }: Newcomer): Refusal | null {
    const isFull = this.#ordinary() >= this.#host.config().maxClients;
    if (isFull && !this.reserved.hasRoom(ends.origin)) return MAX_CLIENTS;
    if (hasNamedItself) return null;
    const begins = this.admission(ends.origin);
    if (begins === "refuse") return this.#isLoading() ? PROTECTED_SO_FAR : PROTECTED_MODE;
    const mustLogIn = begins === "unauthenticated";
    return mustLogIn && this.#unauthenticated.refusal(placeOf(ends)) !== null
      ? TOO_MANY_UNAUTHENTICATED
      : null;
  }
}
