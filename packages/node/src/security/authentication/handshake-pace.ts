/**
 * TLS handshakes take turns. Each costs the node a signature, and a stranger a hello that it has recorded: a thousand at the same
 * moment would keep heartbeats waiting until another node is elected.
 */
import type { Socket } from "node:net";
import { TurnQueue } from "../../platform/os/turn-queue.ts";

export const HANDSHAKES_PER_TURN_MAX = 8;

export class HandshakePace {
  readonly #turns = new TurnQueue(HANDSHAKES_PER_TURN_MAX);

  /** Calls `begin` when the client has said something, which is still to be read, and has its turn. One that leaves before is ended. */
  admit(socket: Socket, begin: () => void): void {
    const giveTurn = (): void => {
      if (!socket.destroyed) begin();
    };
    socket.on("error", () => socket.destroy());
    socket.once("readable", () => {
      if (socket.readableLength === 0) socket.destroy();
      else if (this.#turns.take({ weight: 1, giveTurn })) giveTurn();
    });
  }
}
