/**
 * Turns an accepted socket, or any other byte stream, into a connection, unless admission control rejects it.
 *
 *   Listeners -> plain, Unix socket -----------> AdmissionControl -> Connection, read by ClientReader
 *        '-> TlsService -> handshake -----------^
 */
import type { Socket } from "node:net";
import type { ImplicitDefault } from "../../../security/authorization/client-access.ts";
import type { ClientTls } from "../../../platform/tls/client-tls.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import {
  refuseSocket,
  tcpEndpoints,
  unixEndpoints,
  type ClientEndpoints,
} from "../../../security/authentication/client-endpoints.ts";
import type { ByteStream } from "../sockets/byte-stream.ts";
import { ClientReader } from "../sockets/client-reader.ts";
import type { ConnectedClients } from "../connection/connected-clients.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import { Connection } from "../connection/connection.ts";
import { directSocket } from "../sockets/direct-socket.ts";
import { Listeners, type ListenerKind } from "./listeners.ts";
import type { ListenAddress } from "./listener.ts";
import { TlsService, type TlsServiceOptions } from "./tls-service.ts";
import { notePlaintext } from "../client/wrong-protocol.ts";

export interface AcceptorParts {
  readonly host: ConnectionHost;
  readonly clients: ConnectedClients;
  /** Undefined if TLS is not configured. */
  readonly tls: TlsServiceOptions | undefined;
  /** False: read by "data" events only. */
  readonly staticReads: boolean;
  readonly firstClientId: number;
}

/** How a client connected. */
export interface Manner {
  /** Null or omitted for a connection without TLS. */
  readonly tls?: ClientTls | null;
  /** False if the client must authenticate regardless of its origin. */
  readonly mayBeDefault?: boolean;
  /** Whether the client has already authenticated, so that the limits on unauthenticated clients do not apply. */
  readonly hasNamedItself?: boolean;
  /** See ClientStream.isOverHttp. */
  readonly isOverHttp?: boolean;
}

export class Acceptor {
  readonly #host: ConnectionHost;
  readonly #clients: ConnectedClients;
  readonly #reader: ClientReader;
  readonly #tlsService: TlsService | null;
  readonly #listeners: Listeners;
  #nextClientId: number;

  constructor({ host, clients, tls, staticReads, firstClientId }: AcceptorParts) {
    this.#nextClientId = firstClientId;
    this.#host = host;
    this.#clients = clients;
    this.#reader = new ClientReader(staticReads, host.logger);
    this.#tlsService = tls === undefined ? null : this.#createTlsService(tls);
    this.#listeners = new Listeners({
      logger: host.logger,
      tls: this.#tlsService,
      accept: (socket, kind) => this.#accept(socket, kind),
    });
  }

  /** See Listeners.open. */
  open(config: NodeConfig): Promise<readonly ListenAddress[]> {
    return this.#listeners.open(config);
  }

  /** Stops accepting connections. Existing ones stay open. */
  close(): Promise<void> {
    return this.#listeners.close();
  }

  /** The addresses of the TLS port, if any. */
  get tlsAddresses(): readonly ListenAddress[] {
    return this.#listeners.tlsAddresses;
  }

  /** Whether plain connections are read into one shared, reused ("static") buffer. */
  get usesStaticReads(): boolean {
    return this.#reader.isStatic;
  }

  /** Whether TLS connections are read into the static buffer. */
  get usesStaticTlsReads(): boolean {
    return this.#reader.isTlsStatic;
  }

  applyConfig(changed: ReadonlySet<keyof NodeConfig>): void {
    this.#tlsService?.applyConfig(changed);
    if (!changed.has("requireTls")) return;
    for (const connection of this.#clients.byId.values()) {
      connection.mustUseTls = this.#mustUseTls(connection);
      if (!connection.mustUseTls || !connection.isSentUnasked) continue;
      notePlaintext(this.#host, connection);
      connection.close(true);
    }
  }

  /** See TlsService.runMaintenance. */
  runMaintenance(): void {
    this.#tlsService?.runMaintenance();
  }

  /** Applies admission control to a client on an arbitrary stream. Returns null after sending an error if it is rejected. */
  admit(stream: ByteStream, ends: ClientEndpoints, manner?: Manner): Connection | null {
    const refusal = this.#refusalOf(ends, manner?.hasNamedItself);
    if (refusal === null) return this.attach(stream, ends, manner);
    stream.write(refusal, () => stream.destroy());
    return null;
  }

  /** Serves a client over any stream of bytes. */
  attach(stream: ByteStream, ends: ClientEndpoints, manner?: Manner): Connection {
    const connection = this.#serve(stream, ends, manner);
    this.#reader.readByEvents(stream, connection);
    return connection;
  }

  #accept(accepted: Socket, kind: ListenerKind): void {
    const unixPath = this.#host.config().unixSocket ?? "";
    const ends = kind === "unix" ? unixEndpoints(unixPath) : tcpEndpoints(accepted);
    // A client that is gone already has no address.
    if (ends === null) {
      this.#host.view.counters.connectionsReceived++;
      accepted.destroy();
      return;
    }
    const refusal = this.#refusalOf(ends);
    if (refusal !== null) refuseSocket(accepted, refusal);
    else this.#reader.read(accepted, (stream) => this.#serve(directSocket(stream), ends));
  }

  /** Counts a connection without TLS. Returns the error to send before closing it, or null to accept it. */
  #refusalOf(ends: ClientEndpoints, hasNamedItself = false): Buffer | null {
    this.#host.view.counters.connectionsReceived++;
    const newcomer = { ends, tls: null, hasNamedItself };
    return this.#host.admissionControl.refuse(newcomer);
  }

  #createTlsService(options: TlsServiceOptions): TlsService {
    const host = this.#host;
    return new TlsService(options, {
      admissionControl: this.#host.admissionControl,
      statistics: host.tls,
      counters: host.view.counters,
      audit: host.audit,
      logger: host.logger,
      config: () => host.config(),
      nowMs: () => host.clock.nowMs(),
      connections: () => this.#clients.byId,
      serve: (socket, ends, tls) => {
        const connection = this.#serve(socket, ends, { tls });
        this.#reader.readTls(socket, connection);
        return connection;
      },
    });
  }

  #serve(
    stream: ByteStream,
    ends: ClientEndpoints,
    { tls = null, mayBeDefault = true, isOverHttp = false }: Manner = {},
  ): Connection {
    const identity = {
      id: this.#nextClientId++,
      connectedAtMs: this.#host.clock.nowMs(),
      ...ends,
      tls,
    };
    const isImplicitDefault: ImplicitDefault = () =>
      mayBeDefault && this.#host.admissionControl.admission(ends.origin) === "implicitDefault";
    const connection = new Connection(identity, stream, this.#host, isImplicitDefault);
    connection.mustUseTls = this.#mustUseTls(connection);
    connection.isOverHttp = isOverHttp;
    this.#clients.add(connection);
    return connection;
  }

  #mustUseTls({ origin, tls }: Pick<Connection, "origin" | "tls">): boolean {
    return this.#host.config().requireTls && tls === null && origin !== "unix";
  }
}
