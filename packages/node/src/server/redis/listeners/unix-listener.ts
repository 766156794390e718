/**
 * Listens on a Unix socket, which gives administrators access that is controlled by file permissions instead of a certificate or password.
 * No other user can connect before the configured permissions are set.
 */
import { chmodSync, unlinkSync } from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import { socketPathState } from "../../../platform/os/socket-file.ts";
import { ServerError } from "../errors.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";

export interface UnixListenOptions {
  /** An absolute path. */
  readonly path: string;
  /** The mode of the socket file, such as 0o700. */
  readonly permissions: number;
  /** The length of the kernel's accept queue. */
  readonly backlog: number;
}

/** Keeps the socket private while it is created. The umask is process-wide, but this one is harmless for other threads' files. */
const PRIVATE_UMASK = 0o077;

export class UnixListener {
  readonly #options: UnixListenOptions;
  readonly #logger: ServerLogger;
  readonly #onSocket: (socket: Socket) => void;
  #server: Server | null = null;

  constructor(
    options: UnixListenOptions,
    logger: ServerLogger,
    onSocket: (socket: Socket) => void,
  ) {
    this.#options = options;
    this.#logger = logger;
    this.#onSocket = onSocket;
  }

  /**
   * Starts listening, and replaces a stale socket. Throws LISTEN_FAILED if another process listens there, the path is too long, or it names
   * something other than a socket, which is left untouched.
   */
  async start(): Promise<void> {
    await this.#makeWay();
    this.#server = await this.#listen();
  }

  /** Stops accepting and removes the file. Connections that were accepted are not touched. */
  stop(): void {
    const server = this.#server;
    this.#server = null;
    // Closing removes the file.
    if (server?.listening === true) server.close();
  }

  /** Removes a stale socket. */
  async #makeWay(): Promise<void> {
    const { path } = this.#options;
    const place = await socketPathState(path);
    if (place === "free") return;
    if (place !== "left") throw failed(path, place.problem);
    unlinkSync(path);
    this.#logger.info({ path }, "removed a stale Unix socket");
  }

  #listen(): Promise<Server> {
    const { path, permissions, backlog } = this.#options;
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true });
    return new Promise((resolve, reject) => {
      const onError = (error: Error): void => reject(failed(path, error.message, error));
      server.once("error", onError);
      server.once("listening", () => {
        server.off("error", onError);
        server.on("error", (error) =>
          this.#logger.warn({ path, error: error.message }, "could not accept a connection"),
        );
        server.on("connection", this.#onSocket);
        resolve(server);
      });
      const umask = process.umask(PRIVATE_UMASK);
      try {
        // The file is created before this returns, although "listening" is emitted later.
        server.listen({ path, backlog });
      } finally {
        process.umask(umask);
      }
      try {
        if (server.listening) chmodSync(path, permissions);
      } catch (error) {
        server.close();
        onError(error as Error);
      }
    });
  }
}

function failed(path: string, why: string, cause?: unknown): ServerError {
  return new ServerError("LISTEN_FAILED", `cannot listen on the Unix socket ${path}: ${why}`, {
    cause,
  });
}
