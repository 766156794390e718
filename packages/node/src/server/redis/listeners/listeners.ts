/** Opens the plaintext, TLS, Sentinel and cluster ports and the Unix socket, either all or none. */
import { createServer, type Socket, type AddressInfo, type Server } from "node:net";
import type { NodeConfig } from "../../../config/node-config.ts";
import { ServerError } from "../errors.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import { mayLack } from "../../../platform/os/listen-trial.ts";
import { once } from "node:events";
import { chmodSync, unlinkSync } from "node:fs";
import { socketPathState } from "../../../platform/os/socket-file.ts";

/** What the TCP and Unix listeners have in common. */
abstract class SocketSource<Options> {
  protected readonly options: Options;
  protected readonly logger: ServerLogger;
  readonly #onSocket: (socket: Socket) => void;
  readonly #servers: Server[] = [];

  constructor(options: Options, logger: ServerLogger, onSocket: (socket: Socket) => void) {
    this.options = options;
    this.logger = logger;
    this.#onSocket = onSocket;
  }

  /** Stops accepting, and removes the file of a Unix socket. Connections that were accepted are not touched. */
  stop(): void {
    // `close` stops accepting immediately, but would call back only after the last connection has ended.
    for (const server of this.#servers.splice(0)) if (server.listening) server.close();
  }

  protected acceptFrom(server: Server, fields: object): void {
    server.on("error", ({ message }) =>
      this.logger.warn({ ...fields, error: message }, "could not accept a connection"),
    );
    server.on("connection", this.#onSocket);
    this.#servers.push(server);
  }
}

export interface ListenOptions {
  /** `bind`: "*" and "::*" mean every interface. */
  readonly hosts: readonly string[];
  /** The hosts that may be unavailable without failing the start (`bind -::1`). */
  readonly optionalHosts: ReadonlySet<string>;
  /** 0 picks a free one, the same for all hosts. */
  readonly port: number;
  /** 0 = off. */
  readonly keepaliveSeconds: number;
}

export interface ListenAddress {
  readonly host: string;
  readonly port: number;
}

/** A port picked for the first address may be in use on the second, so picking is retried this many times. */
const PICKED_PORT_ATTEMPTS = 20;

/**
 * Listens on the configured addresses and hands over accepted sockets. A failed accept (no file descriptors, a client
 * that left already) is logged and does not stop listening.
 */
export class Listener extends SocketSource<ListenOptions> {
  /** Returns the bound addresses. On failure it closes all of them and throws LISTEN_FAILED with the host and port. */
  async start(): Promise<readonly ListenAddress[]> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#listenOnAll();
      } catch (error) {
        this.stop();
        const taken = (error as NodeError).code === "EADDRINUSE";
        if (this.options.port === 0 && taken && attempt < PICKED_PORT_ATTEMPTS) continue;
        throw error instanceof ServerError ? error : describe(error, this.options.port);
      }
    }
  }

  async #listenOnAll(): Promise<readonly ListenAddress[]> {
    const addresses: ListenAddress[] = [];
    let port = this.options.port;
    let lacking: unknown = null;
    for (const host of this.options.hosts) {
      try {
        const address = await this.#listen(interfaceName(host), port);
        port = address.port;
        addresses.push(address);
      } catch (error) {
        const { code = "" } = error as NodeError;
        if (!mayLack(interfaceName(host), code, this.options.optionalHosts.has(host))) throw error;
        lacking = error;
        this.logger.info({ host, port }, "address is not available, not listening on it");
      }
    }
    if (addresses.length > 0) return addresses;
    throw lacking === null
      ? new ServerError("LISTEN_FAILED", "no address to listen on: bind is empty")
      : describe(lacking, port);
  }

  async #listen(host: string, port: number): Promise<ListenAddress> {
    const { keepaliveSeconds } = this.options;
    const server = createServer({
      allowHalfOpen: true,
      pauseOnConnect: true,
      noDelay: true,
      keepAlive: keepaliveSeconds > 0,
      keepAliveInitialDelay: keepaliveSeconds * 1000,
    });
    await once(
      server.listen({ host, port, backlog: LISTEN_BACKLOG, ipv6Only: host.includes(":") }),
      "listening",
    );
    this.acceptFrom(server, { host, port });

    const bound = server.address() as AddressInfo;
    return { host: bound.address, port: bound.port };
  }
}

function interfaceName(host: string): string {
  if (host === "*") return "0.0.0.0";
  return host === "::*" ? "::" : host;
}

interface NodeError extends Error {
  readonly code?: string;
  readonly address?: string;
  readonly port?: number;
}

function describe(error: unknown, wantedPort: number): ServerError {
  const { code, address = "", port = wantedPort, message } = error as NodeError;
  const where = `${address.includes(":") ? `[${address}]` : address}:${port}`;
  const why =
    code === "EADDRINUSE"
      ? "another program listens there already; stop it or set another port"
      : message;
  return new ServerError("LISTEN_FAILED", `cannot listen on ${where}: ${why}`, { cause: error });
}

export interface UnixListenOptions {
  /** An absolute path. */
  readonly path: string;
  /** The mode of the socket file, such as 0o700. */
  readonly permissions: number;
}

/** Keeps the socket private while it is created. The umask is process-wide, but this one is harmless for other threads' files. */
const PRIVATE_UMASK = 0o077;

/**
 * Listens on a Unix socket, which gives administrators access that is controlled by file permissions instead of a certificate or password.
 * No other user can connect before the configured permissions are set.
 */
export class UnixListener extends SocketSource<UnixListenOptions> {
  /**
   * Starts listening, and replaces a stale socket. Throws LISTEN_FAILED if another process listens there, the path is too long, or it names
   * something other than a socket, which is left untouched.
   */
  async start(): Promise<void> {
    const { path, permissions } = this.options;
    const state = await socketPathState(path);
    if (state === "left") {
      unlinkSync(path);
      this.logger.info({ path }, "removed a stale Unix socket");
    } else if (state !== "free") throw failed(path, state.problem);
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true });
    const umask = process.umask(PRIVATE_UMASK);
    try {
      // The file is created before this returns, although "listening" is emitted later.
      server.listen({ path, backlog: LISTEN_BACKLOG });
    } finally {
      process.umask(umask);
    }
    try {
      if (server.listening) chmodSync(path, permissions);
      await once(server, "listening");
    } catch (error) {
      if (server.listening) server.close();
      throw failed(path, (error as Error).message, error);
    }
    this.acceptFrom(server, { path });
  }
}

function failed(path: string, why: string, cause?: unknown): ServerError {
  return new ServerError("LISTEN_FAILED", `cannot listen on the Unix socket ${path}: ${why}`, {
    cause,
  });
}

/** The length of the kernel's accept queue, like Redis' tcp-backlog. */
const LISTEN_BACKLOG = 511;

export type ListenerKind = "tcp" | "unix";

export interface ListenersParts {
  readonly logger: ServerLogger;
  /** Null if no certificate is configured for the client port. */
  readonly tls: { start?(): void; accept(socket: Socket): void; stop?(): void } | null;
  accept(socket: Socket, kind: ListenerKind): void;
}

export class Listeners {
  readonly #parts: ListenersParts;
  #wasOpened = false;
  readonly #open: (Listener | UnixListener)[] = [];
  /** The addresses of the TLS port, if any. */
  tlsAddresses: readonly ListenAddress[] = [];

  constructor(parts: ListenersParts) {
    this.#parts = parts;
  }

  /** Returns the addresses of the plaintext port, if any. On failure it closes all listeners and throws a ServerError. */
  async open(config: NodeConfig): Promise<readonly ListenAddress[]> {
    if (this.#wasOpened) {
      throw new ServerError("ALREADY_STARTED", "the server was started already");
    }
    this.#wasOpened = true;
    try {
      const addresses = await this.#listen(config, config.port, false);
      await this.#listen(config, config.sentinelPort, false);
      await this.#listen(config, config.clusterClientPort, false);
      if (this.#parts.tls !== null && config.tlsPort !== null) {
        this.tlsAddresses = await this.#listen(config, config.tlsPort, true);
        await this.#listen(config, config.sentinelTlsPort, true);
        await this.#listen(config, config.clusterClientTlsPort, true);
      }
      await this.#listenOnPath(config);
      return addresses;
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Stops accepting connections. Existing ones stay open. */
  close(): void {
    for (const listener of this.#open) listener.stop();
    this.#parts.tls?.stop?.();
  }

  async #listen(
    config: NodeConfig,
    port: number | null,
    isTls: boolean,
  ): Promise<readonly ListenAddress[]> {
    if (port === null) return [];
    const tls = isTls ? this.#parts.tls : null;
    tls?.start?.();
    const options = {
      hosts: isTls ? config.tlsBind : config.bind,
      optionalHosts: new Set(isTls ? config.tlsBindOptional : config.bindOptional),
      port,
      keepaliveSeconds: config.tcpKeepaliveSeconds,
    };
    const listener = new Listener(options, this.#parts.logger, (socket) =>
      tls === null ? this.#parts.accept(socket, "tcp") : tls.accept(socket),
    );
    this.#open.push(listener);
    return await listener.start();
  }

  async #listenOnPath(config: NodeConfig): Promise<void> {
    const { unixSocket: path, unixSocketPermissions: permissions } = config;
    if (path === null) return;
    const options = { path, permissions };
    const accept = (socket: Socket): void => this.#parts.accept(socket, "unix");
    const listener = new UnixListener(options, this.#parts.logger, accept);
    this.#open.push(listener);
    await listener.start();
  }
}
