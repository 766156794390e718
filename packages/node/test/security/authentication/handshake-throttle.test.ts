/** Tests many simultaneous TLS handshakes on the two ports that unauthenticated clients can reach: tls-port and http-port. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { connect as connectTls } from "node:tls";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { HANDSHAKES_PER_TURN_MAX } from "../../../src/security/authentication/handshake-throttle.ts";
import { serverContextOptions } from "../../../src/server/redis/tls/tls-context.ts";
import { FakeNode } from "../../server/http/fakes.ts";
import { startTestServer, testConfig } from "../../server/redis/support/test-server.ts";
import { TlsFixture } from "../../server/redis/support/tls-fixture.ts";

const TLS_HANDSHAKE_RECORD = 0x16;

let fixture: TlsFixture;
let hello: Buffer;

beforeAll(async () => {
  fixture = await TlsFixture.create();
  hello = await new Promise((write) => {
    connectTls({ socket: new Duplex({ write, read: () => undefined }) });
  });
});

async function startHttps(handshakeTimeoutMs = 600_000): Promise<number> {
  const context = () => serverContextOptions(testConfig(), fixture.credentials.current());
  const tls = { context, onChange: () => () => undefined, handshakeTimeoutMs };
  const server = await new FakeNode().start({ tls });
  onTestFinished(() => server.close());
  return server.address.port;
}

async function startResp(): Promise<number> {
  return (await startTestServer({ credentials: fixture.credentials })).tlsPort;
}

async function open(port: number): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  await once(socket, "connect");
  return socket;
}

it.each([
  ["tls-port", startResp],
  ["http-port", () => startHttps()],
])(
  "%s spreads handshakes over several event loop ticks, and responds to every client",
  async (_, start) => {
    const port = await start();
    const sockets: Socket[] = [];
    while (sockets.length < 10 * HANDSHAKES_PER_TURN_MAX) sockets.push(await open(port));
    let turn = 0;
    let counting = setImmediate(function count() {
      turn++;
      counting = setImmediate(count);
    });
    const turns = await Promise.all(
      sockets.map(async (socket) => {
        socket.write(hello);
        const [answer] = (await once(socket, "data")) as [Buffer];
        expect(answer[0]).toBe(TLS_HANDSHAKE_RECORD);
        return turn;
      }),
    );
    clearImmediate(counting);
    expect(new Set(turns).size).toBeGreaterThanOrEqual(5);
  },
);

it("http-port closes connections whose handshake times out, and keeps established connections", async () => {
  const port = await startHttps(2000);
  const secure = connectTls({ socket: await open(port), rejectUnauthorized: false });
  await once(secure, "secureConnect");
  const [silent, halfway] = [await open(port), await open(port)];
  halfway.write(hello);
  await Promise.all([silent, halfway].map((socket) => once(socket.resume(), "close")));
  secure.write("GET /health HTTP/1.1\r\nhost: x\r\n\r\n");
  expect(String(await once(secure, "data"))).toMatch(/^HTTP\/1\.1 200 /);
});
