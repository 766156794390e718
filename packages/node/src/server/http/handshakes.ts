/** Handshakes of a port with TLS take turns, and their time counts from the connection on. */
import type { Server } from "node:https";
import type { Socket } from "node:net";
import { HandshakePace } from "../../security/authentication/handshake-pace.ts";
import { endsOf } from "./connection-places.ts";

/** Before anything else listens for connections. */
export function paceHandshakes(server: Server, timeoutMs: number): void {
  const pace = new HandshakePace();
  const deadlines = new Map<string, NodeJS.Timeout>();
  const [shakeHands] = server.listeners("connection") as ((socket: Socket) => void)[];
  server.off("connection", shakeHands);
  server.on("connection", (socket: Socket) => {
    const ends = endsOf(socket);
    const deadline = setTimeout(() => socket.destroy(), timeoutMs).unref();
    deadlines.set(ends, deadline);
    socket.once("close", () => {
      clearTimeout(deadline);
      if (deadlines.get(ends) === deadline) deadlines.delete(ends);
    });
    pace.admit(socket, () => shakeHands.call(server, socket));
  });
  server.on("secureConnection", (socket) => clearTimeout(deadlines.get(endsOf(socket))));
}
