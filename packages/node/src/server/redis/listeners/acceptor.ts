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
import { directSocket, type ByteStream } from "../sockets/byte-stream.ts";
import { ClientReader } from "../sockets/client-reader.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import { Connection } from "../connection/connection.ts";
import { Listeners, type ListenerKind } from "./listeners.ts";
import { TlsService, type TlsServiceOptions, type TlsServiceParts } from "./tls-service.ts";
import { notePlaintext } from "../client/wrong-protocol.ts";

export interface AcceptorOptions {
  /** The certificates for the TLS port. The port opens only if it is also configured. */
  readonly tls?: TlsServiceOptions;
  /** False: read by "data" events only. */
  readonly staticReads?: boolean;
  /** The default counts from 1. */
  readonly nextClientId?: () => number;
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
  readonly #connections: Map<number, Connection>;
  readonly reader: ClientReader;
  /** Null if TLS is not configured. */
  readonly tls: TlsService | null;
  readonly listeners: Listeners;
  readonly #nextClientId: () => number;

  constructor(
    host: ConnectionHost,
    connections: Map<number, Connection>,
    options: AcceptorOptions,
  ) {
    const { tls, staticReads = true } = options;
    let lastId = 0;
    this.#nextClientId = options.nextClientId ?? (() => ++lastId);
    this.#host = host;
    this.#connections = connections;
    this.reader = new ClientReader(staticReads, host.logger);
    const serve: TlsServiceParts["serve"] = (socket, ends, clientTls) => {
      const connection = this.#serve(socket, ends, { tls: clientTls });
      this.reader.readTls(socket, connection);
      return connection;
    };

    this.tls = tls === undefined ? null : new TlsService({ ...tls, host, connections, serve });
    const accept = this.#accept.bind(this);
    this.listeners = new Listeners({ logger: host.logger, tls: this.tls, accept });
  }

  applyConfig(changed: ReadonlySet<keyof NodeConfig>): void {
    this.tls?.applyConfig(changed);
    if (!changed.has("requireTls")) return;
    for (const connection of this.#connections.values()) {
      connection.mustUseTls = this.#mustUseTls(connection);
      if (!connection.mustUseTls || !connection.isSentUnasked) continue;
      notePlaintext(this.#host, connection);
      connection.close(true);
    }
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
    this.reader.readByEvents(stream, connection);
    return connection;
  }

  #accept(accepted: Socket, kind: ListenerKind): void {
    const unixPath = this.#host.config().unixSocket ?? "";
    const ends = kind === "unix" ? unixEndpoints(unixPath) : tcpEndpoints(accepted);
    // A client that is gone already has no address.
    if (ends === null) {
      this.#host.counters.connectionsReceived++;
      accepted.destroy();
      return;
    }
    const refusal = this.#refusalOf(ends);
    if (refusal !== null) refuseSocket(accepted, refusal);
    else this.reader.read(accepted, (stream) => this.#serve(directSocket(stream), ends));
  }

  /** Counts a connection without TLS. Returns the error to send before closing it, or null to accept it. */
  #refusalOf(ends: ClientEndpoints, hasNamedItself = false): Buffer | null {
    this.#host.counters.connectionsReceived++;
    const newcomer = { ends, tls: null, hasNamedItself };
    return this.#host.admissionControl.refuse(newcomer);
  }

  #serve(
    stream: ByteStream,
    ends: ClientEndpoints,
    { tls = null, mayBeDefault = true, isOverHttp = false }: Manner = {},
  ): Connection {
    const connectedAtMs = this.#host.clock.nowMs();
    let id = this.#nextClientId();
    while (this.#connections.has(id)) id = this.#nextClientId();
    const identity = { id, connectedAtMs, ...ends, tls };
    const isImplicitDefault: ImplicitDefault = () =>
      mayBeDefault && this.#host.admissionControl.admission(ends.origin) === "implicitDefault";
    const connection = new Connection(identity, stream, this.#host, isImplicitDefault);
    connection.mustUseTls = this.#mustUseTls(connection);
    connection.isOverHttp = isOverHttp;
    this.#connections.set(connection.id, connection);
    this.#host.admissionControl.entered(connection);
    return connection;
  }

  #mustUseTls({ origin, tls }: Pick<Connection, "origin" | "tls">): boolean {
    return this.#host.config().requireTls && tls === null && origin !== "unix";
  }
}
