import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { NeedsTls, NodeSession } from "../../src/connection/node-session.ts";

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

it.each([true, false])(
  "a plaintext session sends a password to a possible TLS port only after a reply to PING (it replies: %s)",
  async (replies) => {
    let received = "";
    const server = createServer((socket) => {
      socket.on("data", (bytes) => {
        received += bytes.toString();
        if (replies) socket.write(received.includes("AUTH") ? "+OK\r\n" : "-NOAUTH log in\r\n");
        else socket.end();
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const address = { host: "127.0.0.1", port, mayNeedTls: true };
    using session = new NodeSession(address, { tls: null, timeoutMs: 60_000 });
    const outcome = await session.askOne("AUTH", "sesame").catch((error: Error) => error.cause);
    expect(outcome).toEqual(replies ? "OK" : expect.any(NeedsTls));
    expect(received.includes("sesame")).toBe(replies);
  },
);
