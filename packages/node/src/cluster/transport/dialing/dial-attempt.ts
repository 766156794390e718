/** One attempt to reach a peer, from the TCP connection to a TLS socket with a verified certificate. */
import { isIP } from "node:net";
import { connect, type TLSSocket } from "node:tls";
import type { X509Certificate } from "node:crypto";
import { parseHostPort } from "../../../config/host-port.ts";
import type { ConnectionRefusal } from "../connection-refusal.ts";
import { PeerError } from "../errors.ts";
import type { LinkServices } from "../link/link.ts";
import type { LinkCertificates, PeerGate } from "../handshake/peer-gate.ts";

export interface DialFailure {
  readonly error: Error;
  readonly address: string;
  /** Whether the connection failed with ECONNREFUSED. */
  readonly refused: boolean;
  /** Set if this node rejected the peer's certificate, or has no valid one itself. */
  readonly refusal: ConnectionRefusal | null;
  readonly certificate: X509Certificate | null;
}

interface DialTarget {
  /** The name that the certificate must match, or null if the dial only asks which node is at the address. */
  readonly name: string | null;
  /** host:port */
  readonly address: string;
  /** The timeout of the TCP connection alone. If null, only the handshake timeout applies. */
  readonly connectTimeoutMs: number | null;
  /** The ALPN protocol to offer. */
  readonly protocol?: string;
}

/** Exactly one callback is called, or none after `cancel`. */
interface DialOutcome {
  connected(socket: TLSSocket, certificates: LinkCertificates): void;
  failed(failure: DialFailure): void;
}

export class DialAttempt {
  readonly #target: DialTarget;
  readonly #gate: PeerGate;
  readonly #services: LinkServices;
  readonly #outcome: DialOutcome;
  #socket: TLSSocket | null = null;
  #cancelTimer: () => void = () => undefined;
  #cancelConnectTimer: () => void = () => undefined;
  #reachedPeer = false;
  #done = false;

  constructor(target: DialTarget, gate: PeerGate, services: LinkServices, outcome: DialOutcome) {
    this.#target = target;
    this.#gate = gate;
    this.#services = services;
    this.#outcome = outcome;
  }

  /** The outcome may be reported before this returns. */
  start(): void {
    this.#services.counters.dials++;
    const target = parseHostPort(this.#target.address);
    const own = this.#gate.ownRefusal();
    if (target === null) {
      const text = `"${this.#target.address}" is not host:port.`;
      this.#fail(new PeerError("badOption", text));
    } else if (own === null) {
      this.#connect(target.host, target.port);
    } else {
      this.#fail(new PeerError("peerCertificate", own.text), own);
    }
  }

  cancel(): void {
    this.#finish();
    this.#abandonSocket();
  }

  #connect(host: string, port: number): void {
    const { name, protocol } = this.#target;
    const socket = connect({
      host,
      port,
      secureContext: this.#gate.secureContext(),
      ...(name !== null && isIP(name) === 0 ? { servername: name } : {}),
      ...(protocol === undefined ? {} : { ALPNProtocols: [protocol] }),
      // `PeerGate` verifies the certificate instead, so that the reason and the certificate can be audited.
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    });
    this.#socket = socket;
    const { clock, limits } = this.#services;
    this.#cancelTimer = clock.after(limits.handshakeTimeoutMs, () => {
      this.#fail(new Error(`no TLS handshake within ${limits.handshakeTimeoutMs} ms`));
    });
    const { connectTimeoutMs } = this.#target;
    if (connectTimeoutMs !== null) {
      this.#cancelConnectTimer = clock.after(connectTimeoutMs, () => {
        this.#fail(new Error(`no connection within ${connectTimeoutMs} ms`));
      });
    }
    socket.once("connect", () => {
      this.#reachedPeer = true;
      this.#cancelConnectTimer();
    });
    socket.once("error", this.#fail);
    socket.once("close", this.#onClose);
    socket.once("secureConnect", () => {
      if (!this.#done) this.#evaluate(socket);
    });
  }

  #evaluate(socket: TLSSocket): void {
    const judged = this.#gate.evaluate(socket);
    if (judged.refusal !== null) {
      this.#refuse(judged.refusal, judged.certificate);
      return;
    }
    const { peer } = judged.certificates;
    const { name } = this.#target;
    const stranger = name === null ? null : this.#gate.identityRefusal(peer, name);
    if (stranger !== null) {
      this.#refuse(stranger, peer);
      return;
    }
    this.#finish();
    socket.off("error", this.#fail);
    socket.off("close", this.#onClose);
    this.#outcome.connected(socket, judged.certificates);
  }

  #refuse(refusal: ConnectionRefusal, certificate: X509Certificate | null): void {
    this.#fail(new PeerError("peerCertificate", refusal.text), refusal, certificate);
  }

  readonly #onClose = (): void => {
    this.#fail(new Error("the connection was closed"));
  };

  readonly #fail = (
    error: Error,
    refusal: ConnectionRefusal | null = null,
    certificate: X509Certificate | null = null,
  ): void => {
    if (this.#done) return;
    this.#finish();
    if (this.#reachedPeer) this.#services.counters.handshakesFailed++;
    this.#abandonSocket();
    const { address } = this.#target;
    this.#outcome.failed({ error, address, refused: isRefused(error), refusal, certificate });
  };

  #finish(): void {
    this.#done = true;
    this.#cancelTimer();
    this.#cancelConnectTimer();
  }

  #abandonSocket(): void {
    // A late error on an abandoned socket must not become an uncaught exception.
    this.#socket?.on("error", () => undefined);
    this.#socket?.destroy();
  }
}

/** A host name with several addresses fails with an AggregateError. */
function isRefused(error: Error): boolean {
  if (error instanceof AggregateError && error.errors.length > 0) {
    return error.errors.every((each) => each instanceof Error && isRefused(each));
  }
  return (error as NodeJS.ErrnoException).code === "ECONNREFUSED";
}
