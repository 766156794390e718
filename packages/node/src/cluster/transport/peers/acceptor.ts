/**
 * The peer port's listener, which admits only connections with a node certificate from the peer CA.
 *
 * All connections without an accepted hello share one limit, which bounds the cost of unauthenticated clients.
 */
import { once } from "node:events";
import {
  createServer as createTcpServer,
  type AddressInfo,
  type Server as TcpServer,
  type Socket,
} from "node:net";
import {
  createServer as createTlsServer,
  type Server as TlsServer,
  type TLSSocket,
} from "node:tls";
import type { X509Certificate } from "node:crypto";
import { formatHostPort } from "../../../config/host-port.ts";
import { addressGroup } from "../../../security/authentication/client-origin.ts";
import { refusalOfTlsError, type ConnectionRefusal } from "../connection-refusal.ts";
import { PeerError } from "../errors.ts";
import { PeerLink, remoteOf, type LinkHandlers, type LinkServices } from "../link/link.ts";
import type { LinkCertificates, PeerGate } from "../handshake/peer-gate.ts";
import { SHARD_PROTOCOL } from "../handshake/tls-settings.ts";
import type { RefusalHandler } from "./refusal-handler.ts";

export interface AcceptorHandlers extends LinkHandlers {
  /** A handshake failed for a reason other than a refusal by this node. */
  onHandshakeFailed(remote: string, error: Error): void;
  readonly refusalHandler: RefusalHandler;
  /** Takes over a connection from another shard. It counts as a pending handshake until `onAuthenticated` is called. */
  onShardLink(socket: TLSSocket, certificates: LinkCertificates, onAuthenticated: () => void): void;
}

export class PeerAcceptor {
  readonly #gate: PeerGate;
  readonly #services: LinkServices;
  readonly #handlers: AcceptorHandlers;
  readonly #tls: TlsServer;
  readonly #tcp: TcpServer;
  readonly #connections = new Set<Socket>();
  readonly #links = new Set<PeerLink>();
  /** Authenticated links from other shards, by remote address. */
  readonly #shardLinks = new Set<string>();
  #openLinks = 0;

  constructor(gate: PeerGate, services: LinkServices, handlers: AcceptorHandlers) {
    this.#gate = gate;
    this.#services = services;
    this.#handlers = handlers;
    this.#tls = createTlsServer({
      ...gate.serverOptions(),
      requestCert: true,
      ALPNProtocols: [SHARD_PROTOCOL],
      // `PeerGate` verifies the certificate instead, so that the reason and the certificate can be audited.
      rejectUnauthorized: false,
      handshakeTimeout: services.limits.handshakeTimeoutMs,
    });
    this.#tls.on("secureConnection", (socket) => {
      this.#begin(socket);
    });
    this.#tls.on("tlsClientError", (error, socket) => {
      services.counters.handshakesFailed++;
      const refusal = refusalOfTlsError(error);
      if (refusal === null) {
        handlers.onHandshakeFailed(remoteOf(socket), error);
      } else {
        this.#refused(remoteOf(socket), refusal, null);
      }
      socket.destroy();
    });
    // A plain TCP listener in front of TLS rejects a flood before it costs any cryptography.
    this.#tcp = createTcpServer({ noDelay: true }, (socket) => {
      this.#accepted(socket);
    });
  }

  get links(): ReadonlySet<PeerLink> {
    return this.#links;
  }

  /**
   * Opens the port and returns the address it really has (port 0 picks a free one).
   * @throws PeerError listen
   */
  async listen(host: string, port: number): Promise<AddressInfo> {
    try {
      await once(this.#tcp.listen({ host, port }), "listening");
    } catch (cause) {
      throw new PeerError("listen", listenMessage(host, port, cause as Error), { cause });
    }
    // An error from now on is transient, such as a lack of file descriptors. Only one connection is lost.
    this.#tcp.on("error", (error) => this.#handlers.onHandshakeFailed("?", error));
    return this.#tcp.address() as AddressInfo;
  }

  /** Presents the current certificate to new connections. */
  renewCertificate(): void {
    this.#tls.setSecureContext(this.#gate.serverOptions());
  }

  /** Called when a link's hello is accepted, so that it no longer counts as a pending handshake. */
  opened(): void {
    this.#openLinks++;
    this.#services.counters.linksAccepted++;
  }

  /** Stops listening, and closes the links gracefully. */
  async close(): Promise<void> {
    for (const link of this.#links) {
      link.end(null);
    }
    for (const socket of this.#connections) {
      if (![...this.#links].some((link) => link.remote === remoteOf(socket))) {
        socket.destroy();
      }
    }
    if (this.#tcp.listening) await this.#tcp[Symbol.asyncDispose]();
  }

  #accepted(socket: Socket): void {
    const { counters, limits } = this.#services;
    const unauthenticated = this.#connections.size - this.#openLinks - this.#shardLinks.size;
    if (unauthenticated >= limits.pendingHandshakesMax) {
      counters.handshakesRefused++;
      const ended = this.#displacedBy(socket) ?? socket;
      this.#connections.delete(ended);
      ended.on("error", () => undefined);
      ended.destroy();
      if (ended === socket) return;
    }
    this.#connections.add(socket);
    socket.once("close", () => {
      this.#connections.delete(socket);
    });
    this.#tls.emit("connection", socket);
  }

  /**
   * The oldest pending handshake of the address with the most, if that address has more than the newcomer's. Without this eviction, 64
   * silent connections could keep every member from reconnecting.
   */
  #displacedBy(newcomer: Socket): Socket | null {
    const members = [...this.#links].filter((link) => link.wasOpen).map((link) => link.remote);
    const open = new Set([...members, ...this.#shardLinks]);
    const unauthenticated = [...this.#connections].filter((socket) => !open.has(remoteOf(socket)));
    const byAddress = Map.groupBy(unauthenticated, (socket) => addressGroup(socket.remoteAddress));
    const ownCount = byAddress.get(addressGroup(newcomer.remoteAddress))?.length ?? 0;
    const [most = []] = [...byAddress.values()].toSorted((one, other) => other.length - one.length);
    return most.length > ownCount ? most[0] : null;
  }

  #begin(socket: TLSSocket): void {
    const remote = remoteOf(socket);
    const judged = this.#gate.evaluate(socket);
    if (judged.refusal !== null) {
      this.#services.counters.handshakesFailed++;
      socket.on("error", () => undefined);
      socket.destroy();
      this.#refused(remote, judged.refusal, judged.certificate);
      return;
    }
    if (socket.alpnProtocol === SHARD_PROTOCOL) {
      this.#handlers.onShardLink(socket, judged.certificates, () => {
        this.#shardLinks.add(remote);
        socket.once("close", () => this.#shardLinks.delete(remote));
      });
      return;
    }
    const options = { certificates: judged.certificates, receivesPayload: true };
    const handlers = { ...this.#handlers, onEnded: this.#onEnded };
    this.#links.add(new PeerLink(socket, options, this.#services, handlers));
  }

  #refused(remote: string, refusal: ConnectionRefusal, certificate: X509Certificate | null): void {
    this.#handlers.refusalHandler.notify(refusal, {
      side: "accepted",
      remote,
      peer: null,
      certificate,
    });
  }

  readonly #onEnded: LinkHandlers["onEnded"] = (link, error) => {
    this.#links.delete(link);
    if (link.wasOpen) this.#openLinks--;
    this.#handlers.onEnded(link, error);
  };
}

function listenMessage(host: string, port: number, error: NodeJS.ErrnoException): string {
  const address = formatHostPort({ host, port });
  switch (error.code) {
    case "EADDRINUSE":
      return `The peer port ${address} is in use by another program: free it or set peer-port.`;
    case "EADDRNOTAVAIL":
      return `The peer address ${address} is not one of this machine: set peer-bind.`;
    case "EACCES":
      return `This user may not open the peer port ${address}: choose one above 1023.`;
    default:
      return `The peer port ${address} cannot be opened: ${error.message}.`;
  }
}
