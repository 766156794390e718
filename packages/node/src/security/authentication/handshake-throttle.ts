/**
 * Limits TLS handshakes per event loop tick. Each costs the node a signature, while an attacker only has to replay a ClientHello.
 * A thousand at once would delay heartbeats long enough to trigger an election.
 */
import type { Socket } from "node:net";
import { TurnQueue } from "../../platform/os/turn-queue.ts";

export const HANDSHAKES_PER_TURN_MAX = 8;

export class HandshakeThrottle {
  readonly #turns = new TurnQueue(HANDSHAKES_PER_TURN_MAX);

  /** Calls `begin` once the client has sent data, which stays unread, and its turn has come. A client that sends none is closed at EOF. */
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
