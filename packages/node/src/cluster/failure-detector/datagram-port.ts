/**
 * The UDP socket. The failure detector is only advisory, so no socket error stops the node. A port that cannot be opened is retried, and a
 * flooded one is closed for the rest of the second, which bounds the cost of a flood.
 */
import { createSocket, type Socket } from "node:dgram";
import { isIPv6 } from "node:net";
import type { HostPort } from "../../config/host-port.ts";
import { DATAGRAMS_PER_SECOND_MAX, REOPEN_MS } from "./limits.ts";
import { FixedWindowCounter } from "../../platform/os/fixed-window-counter.ts";

/** The conventional gossip port, which is tried first if none is configured. */
const USUAL_PORT = 7946;

export interface DatagramPortEvents {
  onOpened(port: number): void;
  /** Opening is retried later. */
  onOpenFailed(error: Error): void;
  onDatagram(bytes: Buffer): void;
  /** A send failed, for example for lack of a route or because of a local firewall rule. */
  onSendFailed(): void;
  /** The port stays closed until the next second. */
  onFlood(): void;
}

export class DatagramPort {
  readonly #host: string;
  readonly #events: DatagramPortEvents;
  readonly #flood = new FixedWindowCounter();
  #port: number | "usual";
  #socket: Socket | null = null;
  #isOpening = false;
  #isClosed = false;
  #openAtMs = -Infinity;

  /** `host` is an IP address. The port "usual" means 7946, or a free port if that is taken. 0 means any free port. */
  constructor(host: string, port: number | "usual", events: DatagramPortEvents) {
    this.#host = host;
    this.#port = port;
    this.#events = events;
  }

  /** Call this periodically. It opens the socket when that is due, and reuses the port number when it reopens. */
  keepOpen(nowMs: number): void {
    if (this.#socket !== null || this.#isOpening || this.#isClosed || nowMs < this.#openAtMs)
      return;
    this.#isOpening = true;
    this.#openAtMs = nowMs + REOPEN_MS;
    this.#bind().then(
      (socket) => this.#opened(socket),
      (error: Error) => {
        this.#isOpening = false;
        this.#events.onOpenFailed(error);
      },
    );
  }

  send(bytes: Buffer, to: HostPort): void {
    const socket = this.#socket;
    if (socket === null) return;
    const host = isIPv6(this.#host) && !isIPv6(to.host) ? `::ffff:${to.host}` : to.host;
    socket.send(bytes, to.port, host, (error) => {
      if (error !== null) this.#events.onSendFailed();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#drop();
  }

  async #bind(): Promise<Socket> {
    if (this.#port !== "usual") return await bound(this.#host, this.#port);
    try {
      return await bound(this.#host, USUAL_PORT);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
      return await bound(this.#host, 0);
    }
  }

  #opened(socket: Socket): void {
    this.#isOpening = false;
    if (this.#isClosed) {
      socket.close();
      return;
    }
    const { port } = socket.address();
    this.#port = port;
    this.#socket = socket;
    socket.unref();
    socket.on("error", () => this.#drop());
    socket.on("message", (bytes) => {
      // Ignores datagrams that were already read when the socket was closed.
      if (socket === this.#socket) this.#received(bytes);
    });
    this.#events.onOpened(port);
  }

  #received(bytes: Buffer): void {
    const nowMs = performance.now();
    if (this.#flood.take(DATAGRAMS_PER_SECOND_MAX, nowMs)) {
      this.#events.onDatagram(bytes);
      return;
    }
    this.#openAtMs = this.#flood.windowEndMs;
    this.#drop();
    this.#events.onFlood();
  }

  #drop(): void {
    const socket = this.#socket;
    this.#socket = null;
    socket?.close();
  }
}

function bound(host: string, port: number): Promise<Socket> {
  const socket = createSocket({
    type: isIPv6(host) ? "udp6" : "udp4",
    // Callers pass only IP addresses, so no DNS lookup is needed.
    lookup: (address, _options, found) => found(null, address, isIPv6(address) ? 6 : 4),
  });
  return new Promise((resolve, reject) => {
    socket.once("error", (error) => {
      socket.close();
      reject(error);
    });
    socket.bind(port, host, () => {
      socket.removeAllListeners("error");
      resolve(socket);
    });
  });
}
