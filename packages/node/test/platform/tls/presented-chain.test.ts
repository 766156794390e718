import { once } from "node:events";
import type { AddressInfo } from "node:net";
import {
  connect,
  createSecureContext,
  createServer,
  type SecureVersion,
  type TLSSocket,
} from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import type { LiveCredentials } from "../../../src/platform/tls/live-credentials.ts";
import { checkPresented, type VerifiedChain } from "../../../src/platform/tls/presented-chain.ts";
import { makeAuthority, makeList, makeNode, type Made } from "./certificate-maker.ts";
import { CredentialWorld } from "./credential-world.ts";
import { memoryOfHandshakes } from "./handshake-memory.ts";

describe("The chain that a client presented", () => {
  it.each(["TLSv1.2", "TLSv1.3"] as const)(
    "is verified through an intermediate CA on a resumed %s session too (S35)",
    async (version) => {
      const world = new CredentialWorld();
      const crlFile = world.write("list.crl", makeList(world.authority));
      const credentials = await world.open("clients", { files: { ...world.files, crlFile } });
      const middle = makeAuthority("Middle", { issuer: world.authority });
      const client = makeNode("client", middle);
      const accepted: TLSSocket[] = [];
      const server = createServer({
        ...credentials.current().contextOptions,
        requestCert: true,
        rejectUnauthorized: true,
      });
      server.on("secureConnection", (socket) => {
        accepted.push(socket);
        socket.on("error", () => undefined);
        socket.write("x");
      });
      server.listen(0, "127.0.0.1");
      await once(server, "listening");
      onTestFinished(() => void server.close());
      const { port } = server.address() as AddressInfo;
      const dial = { port, cert: client.pem + middle.pem, key: client.keyPem, version };

      const session = await handshake(dial);
      if (session === null) throw new Error("no session to resume");
      await handshake({ ...dial, session });
      expect(accepted.map((socket) => socket.isSessionReused())).toEqual([false, true]);

      const verdicts = (): unknown[] =>
        accepted.map((socket) => {
          const { chain, refusal } = evaluate(socket, credentials);
          const serial = chain[0]?.serialNumber ?? "";
          expect(BigInt(`0x${serial}`)).toBe(client.serial);
          return refusal?.reason ?? null;
        });
      expect(verdicts()).toEqual([null, null]);

      world.write(
        "list.crl",
        makeList(world.authority) + makeList(middle, { revoked: [client.serial] }),
      );
      await credentials.reload("file");
      expect(verdicts()).toEqual(["revoked", "revoked"]);
    },
  );

  it("is empty if no certificate was requested", async () => {
    const world = new CredentialWorld();
    const credentials = await world.open("clients");
    const server = createServer(credentials.current().contextOptions);
    const accepted = once(server, "secureConnection");
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const socket = connect({ port, host: "127.0.0.1", rejectUnauthorized: false });
    onTestFinished(() => void socket.destroy());
    const [serverSide] = (await accepted) as [TLSSocket];
    expect(evaluate(serverSide, credentials).chain).toEqual([]);
    serverSide.destroy();
  });

  it("is valid if it contains both an expired CA and its renewal", async () => {
    const world = new CredentialWorld();
    const credentials = await world.open("clients");
    const old = makeAuthority("Middle", { issuer: world.authority, untilMs: Date.now() - 1000 });
    const renewed = makeAuthority("Middle", { issuer: world.authority, keys: old.keys });
    const client = makeNode("client", renewed);
    const [first, second] = await acceptedSockets(credentials, client, [old, renewed], 2);
    expect(evaluate(first, credentials)).toMatchObject({ refusal: null, chain: { length: 3 } });
    expect(evaluate(second, credentials).refusal).toBeNull();
    for (const socket of [first, second]) socket.destroy();
  });

  it("does not leak memory after the connection closes", async () => {
    const [count, certificateBytes] = [100, 80_000];
    // A leak would cost six times the certificate's size per handshake, so the limit is set at twice that size. The measurement is
    // retried because a process sometimes grows beyond the limit without a leak.
    const limitBytes = count * certificateBytes * 2;
    const grownBytes: number[] = [];
    while (grownBytes.length < 4 && !grownBytes.some((bytes) => bytes < limitBytes)) {
      grownBytes.push(await memoryOfHandshakes({ warmUp: 100, count, certificateBytes }));
    }
    expect(Math.min(...grownBytes)).toBeLessThan(limitBytes);
  });
});

function evaluate(socket: TLSSocket, credentials: LiveCredentials): VerifiedChain {
  return checkPresented(socket, (chain) =>
    credentials.current().verify(chain, "client", Date.now()),
  );
}

/**
 * Opens `count` connections that present the certificate `client` and the CA certificates in `above`, and returns the server-side
 * sockets.
 */
async function acceptedSockets(
  credentials: LiveCredentials,
  client: Made,
  above: readonly Made[],
  count = 1,
): Promise<TLSSocket[]> {
  const options = { ...credentials.current().contextOptions, requestCert: true };
  const accepted: TLSSocket[] = [];
  const all = Promise.withResolvers<void>();
  const server = createServer(options, (socket) => {
    socket.on("error", () => undefined);
    if (accepted.push(socket) === count) all.resolve();
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const secureContext = createSecureContext({
    cert: [client, ...above].map(({ pem }) => pem).join(""),
    key: client.keyPem,
  });
  for (let index = 0; index < count; index++) {
    connect({ port, host: "127.0.0.1", secureContext, rejectUnauthorized: false })
      .on("error", () => undefined)
      .resume();
  }
  await all.promise;
  server.close();
  return accepted;
}

interface Dial {
  readonly port: number;
  readonly cert: string;
  readonly key: string;
  readonly version: SecureVersion;
  readonly session?: Buffer;
}

/** Opens a TLS connection that stays open until the test ends. Returns the session ticket, or null for a resumed session. */
async function handshake({ version, ...options }: Dial): Promise<Buffer | null> {
  const socket = connect({
    ...options,
    host: "127.0.0.1",
    rejectUnauthorized: false,
    minVersion: version,
    maxVersion: version,
  });
  onTestFinished(() => void socket.destroy());
  const resumed = options.session !== undefined;
  const [[ticket]] = await Promise.all([
    resumed ? Promise.resolve([null]) : once(socket, "session"),
    once(socket, "data"),
  ]);
  return ticket as Buffer | null;
}
