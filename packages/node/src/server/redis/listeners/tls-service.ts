/**
 * RESP over TLS. It takes the sockets of the TLS ports, performs handshakes with the current certificate, and verifies client certificates on
 * connect, on session resumption and again while connected.
 *
 *   TCP --> maxclients --> handshake --> certificate good? --> served
 */
import { randomBytes, type X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type {
  CredentialChange,
  LiveCredentials,
  CertificateRefusal,
} from "../../../platform/tls/live-credentials.ts";
import { checkPresented, opensslVerifyError } from "../../../platform/tls/presented-chain.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import {
  refuseSocket,
  tcpEndpoints,
  type ClientEndpoints,
} from "../../../security/authentication/client-endpoints.ts";
import { clientCertificate, type ClientTls } from "../../../platform/tls/client-tls.ts";
import * as limits from "../limits.ts";
import {
  asksForCertificates,
  clientContextOptions,
  TLS_CONTEXT_FIELDS,
} from "../tls/tls-context.ts";
import { isCertificateReason, type HandshakeFailure } from "../../monitoring/tls-statistics.ts";
import { TlsHandshakes } from "../tls/tls-handshakes.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import { auditEnds, auditClient } from "../../../security/audit/audit-client.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import { connectionRefused, connectionRevoked } from "../../../security/audit/events.ts";
import type { CertificateLogins } from "../../../security/authorization/certificate-login.ts";
import type { Connection } from "../connection/connection.ts";

export interface ReviewParts<T extends { readonly tls: ClientTls | null }> {
  readonly connections: () => Iterable<T>;
  readonly examine: (tls: ClientTls) => CertificateRefusal | null;
  /** May be called for a connection that has closed in the meantime. */
  readonly refuse: (connection: T, refusal: CertificateRefusal) => void;
  /** The length of a time slice. */
  readonly sliceMs: number;
  readonly monotonicNowMs: () => number;
}

/**
 * Rechecks the certificates of open connections after CAs or revocation lists have changed. It works in time slices so that
 * clients are served meanwhile, and verifies each distinct certificate once.
 */
export class CertificateReview<T extends { readonly tls: ClientTls | null }> {
  readonly #parts: ReviewParts<T>;
  /** The generation of the running review. An older review stops when this changes. */
  #current = 0;

  constructor(parts: ReviewParts<T>) {
    this.#parts = parts;
  }

  /** Starts a review, and abandons any that is in progress. */
  start(): void {
    const number = ++this.#current;
    const waiting = [...this.#parts.connections()].filter((each) => each.tls !== null);
    const known = new Map<string, CertificateRefusal | null>();
    const { monotonicNowMs, sliceMs } = this.#parts;
    const slice = (): void => {
      const endMs = monotonicNowMs() + sliceMs;
      // The clock is read after a check, so the review progresses even if the machine stalls for a whole slice.
      while (number === this.#current && waiting.length > 0) {
        this.#look(waiting.pop() as T, known);
        if (monotonicNowMs() >= endMs) return void setImmediate(slice);
      }
    };
    slice();
  }

  stop(): void {
    this.#current++;
  }

  #look(connection: T, known: Map<string, CertificateRefusal | null>): void {
    const { tls } = connection;
    if (tls === null) return;
    const key = tls.certificate?.fingerprint ?? "";
    let refusal = known.get(key);
    if (refusal === undefined) {
      refusal = this.#parts.examine(tls);
      known.set(key, refusal);
    }
    if (refusal !== null) this.#parts.refuse(connection, refusal);
  }
}

/** What the TLS port needs in addition to the server. */
export interface TlsServiceOptions {
  readonly credentials: LiveCredentials;
  readonly logins: CertificateLogins;
}

export interface TlsServiceParts extends TlsServiceOptions {
  readonly host: ConnectionHost;
  readonly connections: ReadonlyMap<number, Connection>;
  /** Creates the connection for an accepted client. */
  readonly serve: (socket: TLSSocket, ends: ClientEndpoints, tls: ClientTls) => Connection;
}

/** The length that OpenSSL requires. */
const TICKET_KEY_BYTES = 48;

export class TlsService {
  readonly #parts: TlsServiceParts;
  readonly #handshakes: TlsHandshakes;
  readonly #review: CertificateReview<Connection>;
  readonly #logLimiter = new LogLimiter(limits.HANDSHAKE_LOG_INTERVAL_MS);
  #endListening: () => void = () => undefined;
  /** Replacing these keys invalidates all sessions, which happens whenever the trust settings change. */
  #ticketKeys: Buffer = randomBytes(TICKET_KEY_BYTES);

  constructor(parts: TlsServiceParts) {
    this.#parts = parts;
    this.#handshakes = new TlsHandshakes({
      limits: () => ({
        clientsMax: limits.TLS_HANDSHAKES_MAX,
        clientsPerAddressMax: limits.TLS_HANDSHAKES_PER_ADDRESS_MAX,
        timeoutMs: parts.host.config().tlsHandshakeTimeoutMs,
      }),
      nowMs: () => parts.host.clock.nowMs(),
      onSecure: (socket, ends) => this.#admit(socket, ends),
      onFailed: (failure, ends) => this.#onFailed(failure, ends, null),
    });
    this.#review = new CertificateReview({
      connections: () => parts.connections.values(),
      examine: ({ certificate }) => this.#refusalOf(certificate?.chain ?? []),
      refuse: (connection, refusal) => this.#close(connection, refusal),
      sliceMs: limits.REVIEW_SLICE_MS,
      monotonicNowMs: () => performance.now(),
    });
  }

  /** Called before each port opens; the ports share certificates and handshake limits. */
  start(): void {
    this.#use();
    this.#endListening();
    this.#endListening = this.#parts.credentials.onChange((_now, change) => this.#changed(change));
  }

  /** Ends handshakes. Clients that are served are not touched. */
  stop(): void {
    this.#endListening();
    this.#review.stop();
    this.#handshakes.stop();
  }

  /** Applies changed settings to new connections. A change of tls-auth-clients also affects open ones. */
  applyConfig(changed: ReadonlySet<keyof NodeConfig>): void {
    if (!TLS_CONTEXT_FIELDS.some((field) => changed.has(field))) return;
    this.#ticketKeys = randomBytes(TICKET_KEY_BYTES);
    this.#use();
    if (changed.has("tlsAuthClients")) this.#review.start();
  }

  /** Ends handshakes that take too long, and connections whose certificate has expired (tls-close-expired). */
  runMaintenance(): void {
    const { host, connections } = this.#parts;
    this.#handshakes.closeOverdue();
    if (!host.config().tlsCloseExpired) return;
    const nowMs = host.clock.nowMs();
    for (const connection of connections.values()) {
      const certificate = connection.tls?.certificate ?? null;
      if (certificate === null || certificate.validUntilMs > nowMs) continue;
      this.#close(connection, { reason: "expired", text: "the certificate has expired" });
    }
  }

  #changed({ trust, revocations }: CredentialChange): void {
    // Otherwise a client that is no longer trusted could resume a session without presenting a certificate.
    if (trust || revocations) this.#ticketKeys = randomBytes(TICKET_KEY_BYTES);
    this.#use();
    if (trust || revocations) this.#review.start();
  }

  #use(): void {
    const config = this.#parts.host.config();
    const credentials = this.#parts.credentials.current();
    const asks = asksForCertificates(config, credentials);
    const isPartial = credentials.contextOptions.allowPartialTrustChain === true;
    this.#handshakes.use({
      ...clientContextOptions(config, credentials, this.#ticketKeys),
      requestCert: asks,
      // Node.js would reject a chain that ends at a CA that is not self-signed, so #admit decides in that case.
      rejectUnauthorized: asks && config.tlsAuthClients === "yes" && !isPartial,
    });
  }

  accept(socket: Socket): void {
    const { host, logins } = this.#parts;
    const ends = tcpEndpoints(socket);
    if (ends === null) return void socket.destroy();
    host.counters.connectionsReceived++;
    if (host.admissionControl.isFull(ends, this.#handshakes.count)) socket.destroy();
    else this.#handshakes.begin(socket, ends, logins.turn());
  }

  /** Verifies the certificate again after the handshake, which also covers resumed sessions. */
  #admit(socket: TLSSocket, ends: ClientEndpoints): void {
    socket.disableRenegotiation();
    const judged = checkPresented(socket, (each) => this.#refusalOf(each));
    const { chain } = judged;
    const refusal = judged.refusal ?? distrust(socket, chain);
    const tls = { certificate: chain.length === 0 ? null : clientCertificate(chain) };
    if (refusal === null) return this.#onClient(socket, ends, tls);
    // With unread input, closing would reset the connection and discard the error.
    socket.resume();
    refuseSocket(socket, Buffer.from(`-ERR TLS client certificate refused: ${refusal.text}\r\n`));
    this.#onFailed(refusal, ends, tls);
  }

  #onClient(socket: TLSSocket, ends: ClientEndpoints, tls: ClientTls): void {
    const { host, logins, serve } = this.#parts;
    host.tls.handshakes++;
    const { certificate } = tls;
    const hasNamedItself = certificate !== null && logins.isOn;
    const refusal = host.admissionControl.refuse({ ends, tls, hasNamedItself });
    if (refusal !== null) return refuseSocket(socket, refusal);
    const connection = serve(socket, ends, tls);
    const problem = certificate === null ? null : logins.logIn(connection, certificate);
    if (problem !== null) connection.turnAway(problem);
  }

  /** A client that disconnects during the handshake is not audited, because load balancer health checks do exactly that. */
  #onFailed(
    { reason, text }: HandshakeFailure,
    ends: ClientEndpoints,
    tls: ClientTls | null,
  ): void {
    const { tls: statistics, logger, audit, clock } = this.#parts.host;
    const { address } = ends;
    statistics.countFailure(reason);
    if (reason === "client")
      return logger.debug({ address, reason: text }, "a TLS handshake was not finished");
    const kind = isCertificateReason(reason) ? "certificate" : "tls";
    const reported = { kind, reason: `TLS handshake: ${text}` } as const;
    audit.record(connectionRefused(auditEnds(ends, tls ?? { certificate: null }), reported));
    const pass = this.#logLimiter.pass(reason, clock.nowMs());
    if (pass === null) return;
    const hint = reason === "notTls" ? "this port requires TLS: use redis-cli --tls" : undefined;
    const { suppressed } = pass;
    logger.warn({ address, reason, text, suppressed, hint }, "a TLS handshake failed");
  }

  #close(connection: Connection, { text }: CertificateRefusal): void {
    const { host, connections } = this.#parts;
    if (!connections.has(connection.id)) return;
    host.tls.certificatesClosed++;
    host.audit.record(connectionRevoked(auditClient(connection), `its certificate: ${text}`));
    host.logger.warn(
      { client: connection.id, address: connection.address, reason: text },
      "closing a client whose certificate is no longer valid",
    );
    connection.close(false);
  }

  #refusalOf(chain: readonly X509Certificate[]): CertificateRefusal | null {
    const config = this.#parts.host.config();
    const credentials = this.#parts.credentials.current();
    if (!asksForCertificates(config, credentials)) return null;
    if (chain.length > 0)
      return credentials.verify(chain, "client", this.#parts.host.clock.nowMs());
    if (config.tlsAuthClients === "optional") return null;
    return { reason: "missing", text: "the client presented no certificate" };
  }
}

/** Returns a verification error that OpenSSL reported but left for this code to enforce. */
function distrust(socket: TLSSocket, chain: readonly X509Certificate[]): CertificateRefusal | null {
  const objection = chain.length === 0 ? null : opensslVerifyError(socket);
  if (objection === null) return null;
  return { reason: "untrusted", text: `it was not verified (${objection})` };
}
