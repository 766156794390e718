/** Opens the plaintext, TLS and Sentinel ports and the Unix socket, either all or none. */
import type { Socket } from "node:net";
import type { NodeConfig } from "../../../config/node-config.ts";
import { ServerError } from "../errors.ts";
import { Listener, type ListenAddress, type ListenOptions } from "./listener.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import type { TlsService } from "./tls-service.ts";
import { UnixListener } from "./unix-listener.ts";

/** The length of the kernel's accept queue, like Redis' tcp-backlog. */
const LISTEN_BACKLOG = 511;

export type ListenerKind = "tcp" | "unix";

export interface ListenersParts {
  readonly logger: ServerLogger;
  /** Null if no certificate is configured for the client port. */
  readonly tls: Pick<TlsService, "start" | "stop"> | null;
  accept(socket: Socket, kind: ListenerKind): void;
}

export class Listeners {
  readonly #parts: ListenersParts;
  #wasOpened = false;
  readonly #plain: Listener[] = [];
  #unix: UnixListener | null = null;
  #tlsAddresses: readonly ListenAddress[] = [];

  constructor(parts: ListenersParts) {
    this.#parts = parts;
  }

  /** The addresses of the TLS port, if any. */
  get tlsAddresses(): readonly ListenAddress[] {
    return this.#tlsAddresses;
  }

  /** Returns the addresses of the plaintext port, if any. On failure it closes all listeners and throws a ServerError. */
  async open(config: NodeConfig): Promise<readonly ListenAddress[]> {
    if (this.#wasOpened) {
      throw new ServerError("ALREADY_STARTED", "the server was started already");
    }
    this.#wasOpened = true;
    const addresses = await this.#openPlain(config, config.port);
    try {
      await this.#openPlain(config, config.sentinelPort);
      await this.#openTls(config);
      await this.#openUnix(config);
    } catch (error) {
      await this.close();
      throw error;
    }
    return addresses;
  }

  /** Stops accepting connections. Existing ones stay open. */
  async close(): Promise<void> {
    this.#unix?.stop();
    await Promise.all(this.#plain.map((listener) => listener.stop()));
    await this.#parts.tls?.stop();
  }

  async #openPlain(config: NodeConfig, port: number | null): Promise<readonly ListenAddress[]> {
    const { bind, bindOptional } = config;
    if (port === null) return [];
    const options = listenOptions(bind, bindOptional, port, config);
    const listener = new Listener(options, this.#parts.logger, (socket) => {
      this.#parts.accept(socket, "tcp");
    });
    this.#plain.push(listener);
    return await listener.start();
  }

  async #openTls(config: NodeConfig): Promise<void> {
    const { tlsBind, tlsBindOptional, tlsPort, sentinelTlsPort } = config;
    const { tls } = this.#parts;
    if (tls === null || tlsPort === null) return;
    this.#tlsAddresses = await tls.start(listenOptions(tlsBind, tlsBindOptional, tlsPort, config));
    if (sentinelTlsPort === null) return;
    await tls.start(listenOptions(tlsBind, tlsBindOptional, sentinelTlsPort, config));
  }

  async #openUnix(config: NodeConfig): Promise<void> {
    const { unixSocket: path, unixSocketPermissions: permissions } = config;
    if (path === null) return;
    const options = { path, permissions, backlog: LISTEN_BACKLOG };
    this.#unix = new UnixListener(options, this.#parts.logger, (socket) => {
      this.#parts.accept(socket, "unix");
    });
    await this.#unix.start();
  }
}

function listenOptions(
  hosts: readonly string[],
  optionalHosts: readonly string[] | undefined,
  port: number,
  config: NodeConfig,
): ListenOptions {
  return {
    hosts,
    optionalHosts: new Set(optionalHosts),
    port,
    backlog: LISTEN_BACKLOG,
    keepaliveSeconds: config.tcpKeepaliveSeconds,
  };
}
