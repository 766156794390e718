import { createServer, type AddressInfo } from "node:net";
import { PassThrough, Duplex } from "node:stream";
import { afterEach, describe, expect, it } from "vitest";
import { freePorts } from "../../../../../test/e2e/harness/free-ports.ts";
import { Listener, type ListenOptions } from "../../../src/server/redis/listeners/listeners.ts";
import { silentLogger } from "../../../src/platform/logging/server-logger.ts";
import { request } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});

function makeListener(options: Partial<ListenOptions>): Listener {
  const defaults = {
    optionalHosts: new Set<string>(),
    port: 0,
    keepaliveSeconds: 300,
  };
  const all = { hosts: ["127.0.0.1"], ...defaults, ...options };
  const listener = new Listener(all, silentLogger, (socket) => socket.destroy());
  cleanups.push(() => listener.stop());
  return listener;
}

describe("a listener", () => {
  it("listens on several addresses with one ephemeral port", async () => {
    const addresses = await makeListener({ hosts: ["127.0.0.1", "127.0.0.2"] }).start();
    expect(addresses.map((address) => address.host)).toEqual(["127.0.0.1", "127.0.0.2"]);
    expect(addresses[0].port).toBeGreaterThan(0);
    expect(addresses[1].port).toBe(addresses[0].port);
  });

  it("names the host and port in its error if another program listens there", async () => {
    const other = createServer();
    await new Promise<void>((resolve) => other.listen(0, "127.0.0.1", resolve));
    cleanups.push(() => other.close());
    const { port } = other.address() as AddressInfo;
    await expect(makeListener({ port }).start()).rejects.toMatchObject({
      code: "LISTEN_FAILED",
      message:
        `cannot listen on 127.0.0.1:${port}: another program listens there already; stop it or ` +
        "set another port",
    });
  });

  it("skips an optional address that this machine lacks", async () => {
    const lacking = "192.0.2.77";
    const hosts = ["127.0.0.1", lacking];
    const addresses = await makeListener({ hosts, optionalHosts: new Set([lacking]) }).start();
    expect(addresses.length).toBe(1);
    await expect(makeListener({ hosts }).start()).rejects.toMatchObject({
      code: "LISTEN_FAILED",
      message: expect.stringContaining("192.0.2.77"),
    });
  });

  it("fails to start if all its addresses are optional and unavailable", async () => {
    const lacking = "192.0.2.77";
    const listener = makeListener({ hosts: [lacking], optionalHosts: new Set([lacking]) });
    await expect(listener.start()).rejects.toMatchObject({ code: "LISTEN_FAILED" });
  });

  it("releases the first address if the second is in use", async () => {
    const other = createServer();
    const [port] = await freePorts(1);
    await new Promise<void>((resolve) => other.listen(port, "127.0.0.2", resolve));
    cleanups.push(() => other.close());
    const hosts = ["127.0.0.1", "127.0.0.2"];
    await expect(makeListener({ hosts, port }).start()).rejects.toMatchObject({
      code: "LISTEN_FAILED",
    });
    const again = await makeListener({ hosts: ["127.0.0.1"], port }).start();
    expect(again[0].port).toBe(port);
  });
});

describe.each([true, false])(
  "with staticReads (one reused buffer for all socket reads) set to %s",
  (staticReads) => {
    it("the server reads in the configured mode, and serves pipelines, large values and half-closed clients", async () => {
      const test = await startTestServer({ staticReads });
      // If this fails for `true`, Node.js has removed the internal API that client-reader.ts uses.
      expect(test.server.acceptor.reader.isStatic).toBe(staticReads);
      const client = await test.connect();
      const value = "0123456789".repeat(100_000);
      client.write(request("SET", "a", value) + request("STRLEN", "a") + request("PING"));
      const all = "+OK\r\n:1000000\r\n+PONG\r\n";
      expect(await client.expectBytes(all)).toBe(all);
      expect(test.server.acceptor.reader.isStatic).toBe(staticReads);
      const half = await test.connect({ allowHalfOpen: true });
      half.socket.end("PING\r\nPING\r\n");
      expect(await half.rest()).toBe("+PONG\r\n+PONG\r\n");
      await until(() => test.server.clientCount === 1);
    });

    it("interleaved clients do not see each other's bytes", async () => {
      const test = await startTestServer({ staticReads });
      const clients = [];
      for (let number = 0; number < 20; number++) clients.push(await test.connect());
      for (let round = 0; round < 30; round++) {
        for (const [number, client] of clients.entries()) {
          const bytes = request("ECHO", `${number}-${round}-${"x".repeat(number * 7)}`);
          // Each request is split at a different offset, so that the server must keep partial requests between reads.
          client.write(bytes.slice(0, (round * 5) % bytes.length));
          client.write(bytes.slice((round * 5) % bytes.length));
        }
      }
      for (const [number, client] of clients.entries()) {
        for (let round = 0; round < 30; round++) {
          const text = `${number}-${round}-${"x".repeat(number * 7)}`;
          expect(await client.reply()).toBe(`$${text.length}\r\n${text}\r\n`);
        }
      }
    });
  },
);

describe("a server", () => {
  it("serves any duplex stream that is attached to it, and not only sockets", async () => {
    const test = await startTestServer();
    const toServer = new PassThrough();
    const fromServer = new PassThrough();
    const stream = Duplex.from({ readable: toServer, writable: fromServer } as never);
    test.server.acceptor.attach(stream, {
      address: "tls:1",
      localAddress: "tls:2",
      origin: "loopback",
    });
    toServer.write(request("SET", "a", "1") + request("GET", "a"));
    let received = "";
    fromServer.on("data", (bytes: Buffer) => {
      received += bytes.toString();
    });
    await until(() => received.length >= 12);
    expect(received).toBe("+OK\r\n$1\r\n1\r\n");
    expect([...test.server.clients()].map((client) => client.address)).toEqual(["tls:1"]);
  });

  it("keeps accepting after a failed accept (S23, CVE-2025-48367)", async () => {
    const test = await startTestServer();
    const net = await import("node:net");
    const listening = (process as unknown as { _getActiveHandles(): unknown[] })
      ._getActiveHandles()
      .filter((handle) => handle instanceof net.Server)
      .find((server) => (server.address() as AddressInfo | null)?.port === test.port)!;
    listening.emit("error", Object.assign(new Error("accept EMFILE"), { code: "EMFILE" }));
    expect(test.warnings).toEqual(["could not accept a connection"]);
    const client = await test.connect();
    expect(await client.ask("PING")).toBe("+PONG\r\n");
  });

  it("cannot be started twice", async () => {
    const test = await startTestServer();
    await expect(test.server.start()).rejects.toMatchObject({ code: "ALREADY_STARTED" });
  });
});
