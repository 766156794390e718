/**
 * Who is let in at the door, and for how long without a name: maxclients and the places beyond it for administrators,
 * protected mode (S24), and the limits for connections that have not logged in (S23). Every refusal says why, is counted,
 * and is in the audit trail.
 */
import type { UserTable } from "@ferrite/acl";
import { auditClient, auditEnds } from "../../../security/audit/audit-client.ts";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { connectionRefused, type ConnectionRefusal } from "../../../security/audit/events.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { LOADING } from "../../../engine/commands/error-texts.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import { PreAuthRegistry } from "../../../security/authentication/pre-auth-registry.ts";
import { ReservedPlaces } from "../../../security/authentication/reserved-places.ts";
import {
  admission,
  PROTECTED_MODE_REFUSAL,
  type Admission,
} from "../../../security/authentication/protected-mode.ts";
import { placeOf, type ClientEnds } from "../../../security/authentication/client-ends.ts";
import type { ClientTls } from "../../../platform/tls/client-tls.ts";
import type { ClientOrigin, ClientView } from "../../../engine/commands/views/client-view.ts";
import type { ServerCounters } from "../../../engine/commands/views/server-view.ts";

/** What is known of a client at the door. */
export interface Newcomer {
  readonly ends: ClientEnds;
  /** Null: it came without TLS. */
  readonly tls: ClientTls | null;
  /** Its certificate says who it is: it never is a stranger, wherever it comes from. */
  readonly hasNamedItself: boolean;
}

/** Somebody who is in. */
export interface Guest extends ClientView {
  /** It came when maxclients were there, and is served as far as it administers the node (ReservedPlaces). */
  hasReservedPlace: boolean;
  /** A command of it takes time (AUTH, SAVE), and it is not blocked. */
  readonly waitsInCommand: boolean;
  /** Says why it is not served, and ends the connection behind that. */
  turnAway(errorText: string): void;
  /** The same at once, whether the client takes the answer or not. */
  sendAway(errorText: string): void;
}

export interface AdmissionControlParts {
  /** Everybody who is in. */
  readonly guests: () => ReadonlyMap<number, Guest>;
  /** In force now. */
  readonly config: () => NodeConfig;
  readonly users: () => UserTable;
  /** See AccessState. */
  readonly credentialsRefusal: () => string | null;
  readonly counters: ServerCounters;
  readonly audit: AuditTrail;
  readonly nowMs: () => number;
}

interface Refusal {
  readonly kind: ConnectionRefusal;
  /** For the client. */
  readonly text: string;
  /** For the trail. */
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
/** The advice of the other one, to turn protection off, would be wrong and harmful. */
const PROTECTED_SO_FAR: Refusal = {
  kind: "protected-mode",
  text: LOADING,
  reason: "it is not known yet whether a user has a password",
};
const TOO_MANY_STRANGERS: Refusal = {
  kind: "unauthenticated-limit",
  text: "ERR max number of clients that have not logged in reached",
  reason: "unauthenticated-clients-max or unauthenticated-clients-per-address-max is reached",
};

export class AdmissionControl {
  readonly #parts: AdmissionControlParts;
  readonly #strangers: PreAuthRegistry;
  readonly #reserved: ReservedPlaces;
  /** By id; see `mayBeGone`. */
  readonly #maybeGone = new Map<number, Guest>();

  constructor(parts: AdmissionControlParts) {
    this.#parts = parts;
    this.#reserved = new ReservedPlaces(() => parts.config().maxClientsReserved);
    this.#strangers = new PreAuthRegistry(() => {
      const config = parts.config();
      return {
        clientsMax: config.unauthenticatedClientsMax,
        clientsPerAddressMax: config.unauthenticatedClientsPerAddressMax,
        timeoutMs: config.authTimeoutMs,
      };
    });
  }

  /** Connections that have to log in and have not. */
  get strangers(): number {
    return this.#strangers.count;
  }

  /** Clients on places beyond maxclients. */
  get onReservedPlaces(): number {
    return this.#reserved.count;
  }

  /** What a new client is told before it is closed, or null: it may come in. */
  refuse(newcomer: Newcomer): Buffer | null {
    this.#makeRoom(newcomer.ends, 0);
    const refusal = this.#refusalOf(newcomer);
    if (refusal === null) return null;
    this.#refused(refusal, newcomer);
    return Buffer.from(`-${refusal.text}\r\n`, "latin1");
  }

  /** Whether a client is turned away before its handshake, which can tell it nothing. `handshakes`: those in progress. */
  isFull(ends: ClientEnds, handshakes: number): boolean {
    this.#makeRoom(ends, handshakes);
    if (this.#ordinary() + handshakes < this.#parts.config().maxClients) return false;
    if (this.#reserved.mayShakeHands(ends.origin, this.#parts.nowMs())) return false;
    this.#refused(MAX_CLIENTS, { ends, tls: { certificate: null } });
    return true;
  }

  /** How a connection from there begins, the users being as they are now. */
  admission(origin: ClientOrigin): Admission {
    const { config, users } = this.#parts;
    const awaitsPassword =
      users().revision === 0 && config().requirepass !== "" && this.#isLoading();
    if (awaitsPassword) return "unauthenticated";
    return admission(origin, users(), config().protectedMode);
  }

  /** A client that was not refused is among the guests now. */
  entered(client: Guest): void {
    if (
      this.#ordinary() > this.#parts.config().maxClients &&
      this.#reserved.hasRoom(client.origin)
    ) {
      client.hasReservedPlace = true;
      const leaving = this.#reserved.take(client.id, client.origin);
      // At once: a flood of clients that take their time to go would else fill the node's table of files.
      if (leaving !== null) this.#noteFull(leaving)?.sendAway(MAX_CLIENTS.text);
    }
    this.review(client);
  }

  /** Whether a client on a reserved place may go on with this command; if not, it has been told and is closed. */
  serves(client: Guest, command: RunnableCommand): boolean {
    this.#fillOrdinaryPlaces();
    if (!client.hasReservedPlace) return true;
    if (command.kind === "edge") {
      if (command.categories.includes("admin")) this.#reserved.prove(client.id);
      return true;
    }
    this.#noteFull(client.id)?.turnAway(MAX_CLIENTS.text);
    return false;
  }

  /** A client came in, logged in or out, or the users have changed. */
  review(client: ClientView): void {
    if (client.user === null) this.#strangers.add(client.id, placeOf(client), this.#parts.nowMs());
    else this.#strangers.remove(client.id);
  }

  /**
   * It has closed its side while it waits in a command, and keeps its place only until a limit is reached: programs that give up on a
   * slow login and come again would else shut out everybody at their address.
   */
  mayBeGone(client: Guest): void {
    this.#maybeGone.set(client.id, client);
  }

  left(clientId: number): void {
    this.#maybeGone.delete(clientId);
    this.#strangers.remove(clientId);
    this.#reserved.leave(clientId);
    this.#fillOrdinaryPlaces();
  }

  /** While a password is checked the client's time stands still. */
  checking(clientId: number, begins: boolean): void {
    const nowMs = this.#parts.nowMs();
    this.#reserved.checking(clientId, begins);
    if (begins) this.#strangers.beginCheck(clientId, nowMs);
    else this.#strangers.endCheck(clientId, nowMs);
  }

  /** Closes clients that took too long to log in (auth-timeout-ms). To be called a few times a second. */
  runMaintenance(): void {
    this.#fillOrdinaryPlaces();
    for (const id of this.#strangers.overdue(this.#parts.nowMs())) {
      const client = this.#parts.guests().get(id);
      if (client === undefined) continue;
      const reason = `it did not log in within ${this.#parts.config().authTimeoutMs} ms (auth-timeout-ms)`;
      const refusal = { kind: "unauthenticated-deadline", reason } as const;
      this.#parts.audit.record(connectionRefused(auditClient(client), refusal));
      client.close(false);
    }
  }

  #isLoading(): boolean {
    return this.#parts.credentialsRefusal() === LOADING;
  }

  /** Clients that count for maxclients. */
  #ordinary(): number {
    return this.#parts.guests().size - this.#reserved.count;
  }

  /** Closes who may be gone and counts towards a limit that a newcomer has reached. */
  #makeRoom(ends: ClientEnds, handshakes: number): void {
    if (this.#maybeGone.size === 0) return;
    const isFull = this.#ordinary() + handshakes >= this.#parts.config().maxClients;
    if (!isFull && this.#strangers.refusal(placeOf(ends)) === null) return;
    for (const client of this.#maybeGone.values()) {
      if (!client.waitsInCommand) this.#maybeGone.delete(client.id);
      else if (isFull || client.user === null) client.close(false);
    }
  }

  /** Who has a reserved place is a client like any other as soon as there is room. */
  #fillOrdinaryPlaces(): void {
    const { maxClients } = this.#parts.config();
    while (this.#reserved.count > 0 && this.#ordinary() < maxClients) {
      const id = this.#reserved.next();
      if (id === null) return;
      this.#reserved.leave(id);
      const client = this.#parts.guests().get(id);
      if (client !== undefined) client.hasReservedPlace = false;
    }
  }

  /** A client loses its reserved place: others need it, or it did not come to administer. */
  #noteFull(clientId: number): Guest | undefined {
    const client = this.#parts.guests().get(clientId);
    if (client === undefined) return undefined;
    this.#parts.counters.rejectedConnections++;
    this.#parts.audit.record(connectionRefused(auditClient(client), MAX_CLIENTS));
    return client;
  }

  #refused(refusal: Refusal, { ends, tls }: Pick<Newcomer, "ends" | "tls">): void {
    this.#parts.counters.rejectedConnections++;
    this.#parts.audit.record(connectionRefused(auditEnds(ends, tls), refusal));
  }

  #refusalOf({ ends, hasNamedItself }: Newcomer): Refusal | null {
    const isFull = this.#ordinary() >= this.#parts.config().maxClients;
    if (isFull && !this.#reserved.hasRoom(ends.origin)) return MAX_CLIENTS;
    if (hasNamedItself) return null;
    const begins = this.admission(ends.origin);
    if (begins === "refuse") return this.#isLoading() ? PROTECTED_SO_FAR : PROTECTED_MODE;
    const mustLogIn = begins === "unauthenticated";
    return mustLogIn && this.#strangers.refusal(placeOf(ends)) !== null ? TOO_MANY_STRANGERS : null;
  }
}
