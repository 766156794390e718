/** The two endpoints of a client connection, formatted for CLIENT LIST, the server log and the audit log. */
import type { Socket } from "node:net";
import type { ClientOrigin } from "../client/client-view.ts";
import { originOfAddress } from "./client-origin.ts";
import type { ClientPlace } from "./pre-auth-registry.ts";

export interface ClientEndpoints {
  readonly address: string;
  readonly localAddress: string;
  readonly origin: ClientOrigin;
}

/** Works for plain TCP and TLS sockets. Returns null if the client has already disconnected. */
export function tcpEndpoints(socket: Socket): ClientEndpoints | null {
  if (socket.remoteAddress === undefined) return null;
  return {
    address: printAddress(socket.remoteAddress, socket.remotePort),
    localAddress: printAddress(socket.localAddress, socket.localPort),
    origin: originOfAddress(socket.remoteAddress),
  };
}

export function unixEndpoints(path: string): ClientEndpoints {
  return { address: `${path}:0`, localAddress: `${path}:0`, origin: "unix" };
}

function printAddress(host: string | undefined, port: number | undefined): string {
  // Dual-stack sockets show IPv4 clients in IPv6 form.
  const plain = (host ?? "?").replace(/^::ffff:(?=\d+\.)/, "");
  return plain.includes(":") ? `[${plain}]:${port ?? 0}` : `${plain}:${port ?? 0}`;
}

/** Strips the port from an address such as `127.0.0.1:6379` or `[::1]:6379`. */
export function hostOf(address: string): string {
  const host = address.slice(0, address.lastIndexOf(":"));
  return host.startsWith("[") ? host.slice(1, -1) : host;
}

/** Returns the origin and host under which a connection counts toward the limits. */
export function placeOf(client: Pick<ClientEndpoints, "origin" | "address">): ClientPlace {
  const { origin, address } = client;
  return { origin, address: origin === "unix" ? null : hostOf(address) };
}

/** Sends the error reply and closes the socket without waiting for the client to close its side. */
export function refuseSocket(socket: Socket, answer: Buffer): void {
  socket.on("error", () => socket.destroy());
  socket.end(answer, () => socket.destroy());
}
