/** Turns the TLS listener's events into connections, logins, statistics, log lines and audit records. */
import type { TLSSocket } from "node:tls";
import { auditClient, auditEnds } from "../../../security/audit/audit-client.ts";
import type { CertificateLogins } from "../../../security/authorization/certificate-login.ts";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { connectionRefused, connectionRevoked } from "../../../security/audit/events.ts";
import type {
  CertificateRefusal,
  LiveCredentials,
} from "../../../platform/tls/live-credentials.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import {
  refuseSocket,
  type ClientEndpoints,
} from "../../../security/authentication/client-endpoints.ts";
import type { ClientTls } from "../../../platform/tls/client-tls.ts";
import type { Connection } from "../connection/connection.ts";
import type { AdmissionControl } from "../client/admission-control.ts";
import type { ServerCounters } from "../../monitoring/statistics.ts";
import { HANDSHAKE_LOG_INTERVAL_MS } from "../limits.ts";
import type { ListenAddress, ListenOptions } from "./listener.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import { isCertificateReason, type HandshakeFailure } from "../../monitoring/tls-failure.ts";
import { TlsListener } from "./tls-listener.ts";
import type { TlsStatistics } from "../../monitoring/tls-statistics.ts";

export interface TlsServiceOptions {
  readonly credentials: LiveCredentials;
  readonly logins: CertificateLogins;
}

export interface TlsServiceHost {
  readonly admissionControl: AdmissionControl;
  readonly statistics: TlsStatistics;
  readonly counters: ServerCounters;
  readonly audit: AuditTrail;
  readonly logger: ServerLogger;
  readonly config: () => NodeConfig;
  readonly nowMs: () => number;
  readonly connections: () => ReadonlyMap<number, Connection>;
  /** Creates the connection for an accepted client. */
  readonly serve: (socket: TLSSocket, ends: ClientEndpoints, tls: ClientTls) => Connection;
}

export class TlsService {
  readonly #host: TlsServiceHost;
  readonly #logins: CertificateLogins;
  readonly #listener: TlsListener<Connection>;
  readonly #logLimiter = new LogLimiter(HANDSHAKE_LOG_INTERVAL_MS);

  constructor({ credentials, logins }: TlsServiceOptions, host: TlsServiceHost) {
    this.#host = host;
    this.#logins = logins;
    this.#listener = new TlsListener<Connection>({
      credentials,
      config: host.config,
      logger: host.logger,
      nowMs: host.nowMs,
      connections: () => host.connections().values(),
      mayBegin: (ends, handshakes) => this.#mayBegin(ends, handshakes),
      turn: () => logins.turn(),
      onClient: (socket, ends, tls) => this.#onClient(socket, ends, tls),
      onFailed: (failure, ends, tls) => this.#onFailed(failure, ends, tls),
      onRefused: (connection, refusal) => this.#close(connection, refusal),
    });
  }

  /** See TlsListener.start. */
  start(options: ListenOptions): Promise<readonly ListenAddress[]> {
    return this.#listener.start(options);
  }

  stop(): Promise<void> {
    return this.#listener.stop();
  }

  applyConfig(changed: ReadonlySet<keyof NodeConfig>): void {
    this.#listener.applyConfig(changed);
  }

  /** Ends handshakes that take too long, and connections whose certificate has expired (tls-close-expired). */
  runMaintenance(): void {
    this.#listener.closeOverdue();
    if (!this.#host.config().tlsCloseExpired) return;
    const nowMs = this.#host.nowMs();
    for (const connection of this.#host.connections().values()) {
      const certificate = connection.tls?.certificate ?? null;
      if (certificate === null || certificate.validUntilMs > nowMs) continue;
      this.#close(connection, { reason: "expired", text: "the certificate has expired" });
    }
  }

  #mayBegin(ends: ClientEndpoints, handshakes: number): boolean {
    const { counters, admissionControl } = this.#host;
    counters.connectionsReceived++;
    return !admissionControl.isFull(ends, handshakes);
  }

  #onClient(socket: TLSSocket, ends: ClientEndpoints, tls: ClientTls): void {
    const { statistics, admissionControl, serve } = this.#host;
    statistics.handshakes++;
    const { certificate } = tls;
    const hasNamedItself = certificate !== null && this.#logins.isOn;
    const refusal = admissionControl.refuse({ ends, tls, hasNamedItself });
    if (refusal !== null) return refuseSocket(socket, refusal);
    const connection = serve(socket, ends, tls);
    const problem = certificate === null ? null : this.#logins.logIn(connection, certificate);
    if (problem !== null) connection.turnAway(problem);
  }

  /** A client that disconnects during the handshake is not audited, because load balancer health checks do exactly that. */
  #onFailed(failure: HandshakeFailure, ends: ClientEndpoints, tls: ClientTls | null): void {
    const { statistics, logger, audit, nowMs } = this.#host;
    const { reason, text } = failure;
    statistics.countFailure(reason);
    if (reason === "client") {
      logger.debug({ address: ends.address, reason: text }, "a TLS handshake was not finished");
      return;
    }
    const kind = isCertificateReason(reason) ? "certificate" : "tls";
    const reported = { kind, reason: `TLS handshake: ${text}` } as const;
    audit.record(connectionRefused(auditEnds(ends, tls ?? { certificate: null }), reported));
    const pass = this.#logLimiter.pass(reason, nowMs());
    if (pass === null) return;
    const hint = reason === "notTls" ? "this port requires TLS: use redis-cli --tls" : undefined;
    logger.warn(
      { address: ends.address, reason, text, suppressed: pass.suppressed, hint },
      "a TLS handshake failed",
    );
  }

  #close(connection: Connection, { text }: CertificateRefusal): void {
    if (!this.#host.connections().has(connection.id)) return;
    const { statistics, audit, logger } = this.#host;
    statistics.certificatesClosed++;
    audit.record(connectionRevoked(auditClient(connection), `its certificate: ${text}`));
    logger.warn(
      { client: connection.id, address: connection.address, reason: text },
      "closing a client whose certificate is no longer valid",
    );
    connection.close(false);
  }
}
