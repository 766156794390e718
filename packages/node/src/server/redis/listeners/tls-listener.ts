/**
 * RESP over TLS. It listens on tls-bind and tls-port, performs handshakes with the current certificate, and verifies client certificates on
 * connect, on session resumption and again while connected.
 *
 *   TCP --> door (maxclients) --> handshake --> certificate good? --> served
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
import { CertificateReview } from "../tls/certificate-review.ts";
import {
  refuseSocket,
  tcpEndpoints,
  type ClientEndpoints,
} from "../../../security/authentication/client-endpoints.ts";
import { clientCertificate, type ClientTls } from "../../../platform/tls/client-tls.ts";
import { REVIEW_SLICE_MS, TLS_HANDSHAKES_MAX, TLS_HANDSHAKES_PER_ADDRESS_MAX } from "../limits.ts";
import { Listener, type ListenAddress, type ListenOptions } from "./listener.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import {
  asksForCertificates,
  clientContextOptions,
  TLS_CONTEXT_FIELDS,
} from "../tls/tls-context.ts";
import type { HandshakeFailure } from "../../monitoring/tls-failure.ts";
import { TlsHandshakes } from "../tls/tls-handshakes.ts";

/** An open connection, as far as its certificate is concerned. */
export interface TlsConnection {
  readonly tls: ClientTls | null;
}

export interface TlsListenerParts<T extends TlsConnection> {
  readonly credentials: LiveCredentials;
  readonly config: () => NodeConfig;
  readonly logger: ServerLogger;
  readonly nowMs: () => number;
  readonly connections: () => Iterable<T>;
  /** Whether a new TCP connection may start a handshake. `handshakes` counts those in progress. */
  readonly mayBegin: (ends: ClientEndpoints, handshakes: number) => boolean;
  /** Returns a promise that the handshake must wait for, or null. */
  readonly turn: () => Promise<void> | null;
  /** Called with a client that passed verification. */
  readonly onClient: (socket: TLSSocket, ends: ClientEndpoints, tls: ClientTls) => void;
  readonly onFailed: (
    failure: HandshakeFailure,
    ends: ClientEndpoints,
    tls: ClientTls | null,
  ) => void;
  /** Called when the certificate of an open connection is no longer valid. */
  readonly onRefused: (connection: T, refusal: CertificateRefusal) => void;
}

/** The length that OpenSSL requires. */
const TICKET_KEY_BYTES = 48;

export class TlsListener<T extends TlsConnection> {
  readonly #parts: TlsListenerParts<T>;
  readonly #handshakes: TlsHandshakes;
  readonly #review: CertificateReview<T>;
  readonly #listeners: Listener[] = [];
  #endListening: () => void = () => undefined;
  /** Replacing these keys invalidates all sessions, which happens whenever the trust settings change. */
  #ticketKeys: Buffer = randomBytes(TICKET_KEY_BYTES);

  constructor(parts: TlsListenerParts<T>) {
    this.#parts = parts;
    this.#handshakes = new TlsHandshakes({
      limits: () => ({
        clientsMax: TLS_HANDSHAKES_MAX,
        clientsPerAddressMax: TLS_HANDSHAKES_PER_ADDRESS_MAX,
        timeoutMs: parts.config().tlsHandshakeTimeoutMs,
      }),
      nowMs: parts.nowMs,
      onSecure: (socket, ends) => this.#admit(socket, ends),
      onFailed: (failure, ends) => parts.onFailed(failure, ends, null),
    });
    this.#review = new CertificateReview({
      connections: parts.connections,
      examine: ({ certificate }) => this.#refusalOf(certificate?.chain ?? []),
      refuse: parts.onRefused,
      sliceMs: REVIEW_SLICE_MS,
      monotonicNowMs: () => performance.now(),
    });
  }

  /** See Listener.start. It is called once for each port; the ports share certificates and handshake limits. */
  async start(options: ListenOptions): Promise<readonly ListenAddress[]> {
    this.#use();
    this.#endListening();
    this.#endListening = this.#parts.credentials.onChange((_now, change) => this.#changed(change));
    const listener = new Listener(options, this.#parts.logger, (socket) => this.#accept(socket));
    this.#listeners.push(listener);
    return await listener.start();
  }

  /** Stops accepting, and ends handshakes. Clients that are served are not touched. */
  async stop(): Promise<void> {
    this.#endListening();
    this.#review.stop();
    await Promise.all(this.#listeners.map((listener) => listener.stop()));
    this.#handshakes.stop();
  }

  /** Applies changed settings to new connections. A change of tls-auth-clients also affects open ones. */
  applyConfig(changed: ReadonlySet<keyof NodeConfig>): void {
    if (!TLS_CONTEXT_FIELDS.some((field) => changed.has(field))) return;
    this.#rotateTicketKeys();
    this.#use();
    if (changed.has("tlsAuthClients")) this.#review.start();
  }

  /** To be called a few times a second. */
  closeOverdue(): void {
    this.#handshakes.closeOverdue();
  }

  #changed({ trust, revocations }: CredentialChange): void {
    // Otherwise a client that is no longer trusted could resume a session without presenting a certificate.
    if (trust || revocations) this.#rotateTicketKeys();
    this.#use();
    if (trust || revocations) this.#review.start();
  }

  #rotateTicketKeys(): void {
    this.#ticketKeys = randomBytes(TICKET_KEY_BYTES);
  }

  #use(): void {
    const config = this.#parts.config();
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

  #accept(socket: Socket): void {
    const ends = tcpEndpoints(socket);
    if (ends === null || !this.#parts.mayBegin(ends, this.#handshakes.count)) {
      socket.destroy();
      return;
    }
    this.#handshakes.begin(socket, ends, this.#parts.turn());
  }

  /** Verifies the certificate again after the handshake, which also covers resumed sessions. */
  #admit(socket: TLSSocket, ends: ClientEndpoints): void {
    socket.disableRenegotiation();
    const judged = checkPresented(socket, (each) => this.#refusalOf(each));
    const { chain } = judged;
    const refusal = judged.refusal ?? distrust(socket, chain);
    const tls = { certificate: chain.length === 0 ? null : clientCertificate(chain) };
    if (refusal === null) return this.#parts.onClient(socket, ends, tls);
    // With unread input, closing would reset the connection and discard the error.
    socket.resume();
    refuseSocket(socket, Buffer.from(`-ERR TLS client certificate refused: ${refusal.text}\r\n`));
    this.#parts.onFailed(refusal, ends, tls);
  }

  #refusalOf(chain: readonly X509Certificate[]): CertificateRefusal | null {
    const config = this.#parts.config();
    const credentials = this.#parts.credentials.current();
    if (!asksForCertificates(config, credentials)) return null;
    if (chain.length > 0) return credentials.verify(chain, "client", this.#parts.nowMs());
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
