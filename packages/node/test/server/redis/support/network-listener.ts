/** A loopback listener whose clients appear remote to the server. */
import { createServer, type AddressInfo } from "node:net";
import { onTestFinished } from "vitest";
import { RawClient } from "./raw-client.ts";
import type { TestServer } from "./test-server.ts";

export async function networkListener(test: TestServer): Promise<() => Promise<RawClient>> {
  let clients = 0;
  const listener = createServer({ allowHalfOpen: true }, (socket) => {
    const address = `203.0.113.${++clients % 250}:4000`;
    test.server.acceptor.admit(socket, {
      address,
      localAddress: "203.0.113.254:6379",
      origin: "remote",
    });
  });
  onTestFinished(() => void listener.close());
  await new Promise<void>((resolve) => listener.listen(0, "127.0.0.1", resolve));
  const { port } = listener.address() as AddressInfo;
  return async () => {
    const client = await RawClient.connect(port);
    test.clients.push(client);
    return client;
  };
}
