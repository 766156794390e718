import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { NodeSession } from "../../src/connection/node-session.ts";

it.each([
  ["end", 0, /closed without a reply \(if the port uses TLS/],
  ["end", 1, /closed without a reply$/],
  ["resetAndDestroy", 0, /was reset \(.*add --tls/],
  ["resetAndDestroy", 1, /was reset$/],
] as const)(
  "a connection error suggests TLS only if the server has never replied (the server calls socket.%s() after %i replies)",
  async (how, replyCount, message) => {
    const server = createServer((socket) => {
      let left = replyCount;
      socket.on("data", () => (left-- > 0 ? socket.write("+PONG\r\n") : socket[how]()));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const session = new NodeSession({ host: "127.0.0.1", port }, { tls: null, timeoutMs: 60_000 });
    if (replyCount > 0) await session.askOne("PING");
    await expect(session.askOne("PING")).rejects.toThrow(message);
  },
);
