/** A CA file may hold only an intermediate CA without its root, as cert-manager's `ca.crt` does. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import type { WatchedCredentials } from "../../../src/platform/tls/watched-credentials.ts";
import { PeerGate } from "../../../src/cluster/transport/handshake/peer-gate.ts";
import {
  makeAuthority,
  makeList,
  makeNode,
  type Made,
} from "../../platform/tls/certificate-maker.ts";
import { CredentialWorld, NODE_NAME } from "../../platform/tls/credential-world.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";

interface Setup {
  readonly world: CredentialWorld;
  readonly middle: Made;
}

/**
 * Creates credentials that trust only the intermediate CA. The node's certificate file also includes the intermediate, as
 * cert-manager's tls.crt does.
 */
function createSetup(): Setup {
  const world = new CredentialWorld();
  const middle = makeAuthority("Issuer", { issuer: world.authority });
  world.writePair(makeNode(NODE_NAME, middle), middle);
  world.write("ca.crt", middle.pem);
  return { world, middle };
}

/** Returns the server's reply to a client that presents this certificate. */
async function reply(test: TestServer, { middle }: Setup, shown: Made | null): Promise<string> {
  const pair = shown === null ? {} : { cert: shown.pem, key: shown.keyPem };
  const trust = { ca: middle.pem, allowPartialTrustChain: true, servername: NODE_NAME };
  const client = await test.connectTls({ ...trust, ...pair });
  client.send("PING", "QUIT");
  return await client.rest();
}

describe("A trusted intermediate CA", () => {
  it("admits only clients whose certificates it has signed, and not those that its root has signed", async () => {
    const setup = createSetup();
    const credentials = await setup.world.open("clients");
    const test = await startTestServer({ credentials });
    expect(await reply(test, setup, makeNode("client", setup.middle))).toBe("+PONG\r\n+OK\r\n");
    const above = makeNode("client", setup.world.authority);
    expect(await reply(test, setup, above)).toMatch(
      /certificate refused: .* does not chain to a trusted CA/,
    );
    expect(await reply(test, setup, null)).toMatch(/the client presented no certificate/);
  });

  it("supports revocation lists like any other CA", async () => {
    const setup = createSetup();
    const client = makeNode("client", setup.middle);
    const files = { ...setup.world.files, crlFile: setup.world.path("ca.crl") };
    setup.world.write("ca.crl", makeList(setup.middle));
    const credentials = await setup.world.open("clients", { files, staleLists: "refuse" });
    const test = await startTestServer({ credentials });
    expect(await reply(test, setup, client)).toBe("+PONG\r\n+OK\r\n");
    setup.world.write("ca.crl", makeList(setup.middle, { revoked: [client.serial] }));
    await credentials.reload("file");
    expect(await reply(test, setup, client)).toMatch(/was revoked by its CA/);
  });

  it("is enough to verify peer connections without its root", async () => {
    const { world } = createSetup();
    const credentials = await world.open("peers");
    const gate = gateOf(credentials);
    const server = createServer({
      ...gate.serverOptions(),
      requestCert: true,
      rejectUnauthorized: false,
    });
    const accepted = once(server, "secureConnection");
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const socket = connect({
      port,
      host: "127.0.0.1",
      secureContext: gate.secureContext(),
      checkServerIdentity: () => undefined,
    });
    const [[other]] = (await Promise.all([accepted, once(socket, "secureConnect")])) as [
      [TLSSocket],
      unknown,
    ];
    onTestFinished(() => {
      for (const each of [socket, other]) each.destroy();
      server.close();
    });
    expect([socket, other].map((each) => gate.evaluate(each).refusal)).toEqual([null, null]);
  });
});

function gateOf(credentials: WatchedCredentials): PeerGate {
  const policy = () => ({ allowedSan: [], closeExpired: true });
  const clock = { nowMs: () => Date.now(), after: () => () => undefined };
  return new PeerGate(credentials, { selfName: NODE_NAME, policy }, clock);
}
