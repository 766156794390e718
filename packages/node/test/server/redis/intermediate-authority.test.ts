/** Some are given an intermediate authority and nothing above it: cert-manager's `ca.crt` is one. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import type { ManagedCredentials } from "../../../src/platform/tls/watched-credentials.ts";
import { PeerGate } from "../../../src/cluster/transport/handshake/peer-gate.ts";
import {
  makeAuthority,
  makeList,
  makeNode,
  type Made,
} from "../../platform/tls/certificate-maker.ts";
import { CredentialWorld, NODE_NAME } from "../../platform/tls/credential-world.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";

interface Room {
  readonly world: CredentialWorld;
  readonly middle: Made;
}

/** The node's certificate comes with the intermediate one, as tls.crt does. */
function room(): Room {
  const world = new CredentialWorld();
  const middle = makeAuthority("Issuer", { issuer: world.authority });
  world.writePair(makeNode(NODE_NAME, middle), middle);
  world.write("ca.crt", middle.pem);
  return { world, middle };
}

/** What a client hears who shows this. */
async function answer(test: TestServer, { middle }: Room, shown: Made | null): Promise<string> {
  const pair = shown === null ? {} : { cert: shown.pem, key: shown.keyPem };
  const trust = { ca: middle.pem, allowPartialTrustChain: true, servername: NODE_NAME };
  const client = await test.connectTls({ ...trust, ...pair });
  client.send("PING", "QUIT");
  return await client.rest();
}

describe("An intermediate authority that is named as trusted", () => {
  it("lets in those whom it has signed, and nobody else", async () => {
    const here = room();
    const credentials = await here.world.open("clients");
    const test = await startTestServer({ credentials });
    expect(await answer(test, here, makeNode("client", here.middle))).toBe("+PONG\r\n+OK\r\n");
    const above = makeNode("client", here.world.authority);
    expect(await answer(test, here, above)).toMatch(
      /certificate refused: .* does not chain to a trusted CA/,
    );
    expect(await answer(test, here, null)).toMatch(/the client presented no certificate/);
  });

  it("has revocation lists as any other", async () => {
    const here = room();
    const client = makeNode("client", here.middle);
    const files = { ...here.world.files, crlFile: here.world.path("ca.crl") };
    here.world.write("ca.crl", makeList(here.middle));
    const credentials = await here.world.open("clients", { files, staleLists: "refuse" });
    const test = await startTestServer({ credentials });
    expect(await answer(test, here, client)).toBe("+PONG\r\n+OK\r\n");
    here.world.write("ca.crl", makeList(here.middle, { revoked: [client.serial] }));
    await credentials.reload("file");
    expect(await answer(test, here, client)).toMatch(/was revoked by its CA/);
  });

  it("is enough for nodes among themselves", async () => {
    const { world } = room();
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

function gateOf(credentials: ManagedCredentials): PeerGate {
  const policy = () => ({ allowedSan: [], closeExpired: true });
  const clock = { nowMs: () => Date.now(), after: () => () => undefined };
  return new PeerGate(credentials, { selfName: NODE_NAME, policy }, clock);
}
