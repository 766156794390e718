import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createPlainServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer, type TlsOptions } from "node:tls";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { createAuthority, issueNodeCertificate } from "../../src/certs/index.ts";
import { DAY_MS, openAuthority } from "../../src/certs/authority.ts";
import { tryHandshake, type HandshakeReport } from "../../src/certs/check-handshake.ts";
import { rolesOf } from "../../src/certs/check-command.ts";
import { signRevocationList } from "../../src/certs/revocation-list.ts";
import { run } from "../../src/program.ts";
import { makeAuthority, makeNode } from "../../../node/test/platform/tls/certificate-maker.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { certs } from "./certs-runner.ts";

let directory = "";
const path = (name: string): string => join(directory, name);

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-check-"));
  await certs("init", "--out", directory);
  await certs("node", "n1", "--out", directory);
  await certs("client", "app", "--out", directory);
  await certs("client", "gone", "--out", directory);
  await certs("revoke", "gone", "--out", directory);
  await certs("gen", "other", "--out", path("foreign"));
});

afterAll(() => rmSync(directory, { recursive: true, force: true }));

async function check(...args: string[]): Promise<{ code: number; text: string }> {
  const world = new FakeWorld();
  const code = await run(["certs", "check", ...args], world);
  return { code, text: `${world.output}\n${world.errors}` };
}

/** Returns the --cert, --key and --ca arguments for `<stem>.crt`, `<stem>.key` and `ca.crt`. */
function pair(stem: string): string[] {
  return ["--cert", path(`${stem}.crt`), "--key", path(`${stem}.key`), "--ca", path("ca.crt")];
}

describe("ferrite certs check", () => {
  it("accepts a node certificate for the server and peer roles, and a client certificate for the client role", async () => {
    const node = await check(...pair("n1"), "--node-name", "n1");
    expect(node.code).toBe(0);
    expect(node.text).toContain("as a server, for clients: good");
    expect(node.text).toContain("as a peer, for other nodes: good");
    const client = await check(...pair("client-app"), "--crl", path("ca.crl"));
    expect(client.code).toBe(0);
    expect(client.text).toContain("as a client, for nodes: good");
  });

  it("refuses a client certificate for the peer role because it lacks serverAuth (S31)", async () => {
    const result = await check(...pair("client-app"), "--as", "peer");
    expect(result.code).toBe(1);
    expect(result.text).toMatch(/as a peer, for other nodes: refused\n.*does not allow serverAuth/);
  });

  it("refuses a peer certificate that does not cover --node-name, unless --allowed-san matches one of its names (S31)", async () => {
    const wrong = await check(...pair("n1"), "--as", "peer", "--node-name", "n2");
    expect(wrong.code).toBe(1);
    expect(wrong.text).toContain('does not cover the name "n2"');
    const uri = ["--uri", "spiffe://x.org/ferrite/n3"];
    await certs("node", "n3", ...uri, "--out", directory, "--force");
    const pattern = ["--allowed-san", "spiffe://x.org/ferrite/*"];
    const covered = await check(...pair("n3"), "--as", "peer", "--node-name", "n9", ...pattern);
    expect(covered.code).toBe(0);
    expect((await check(...pair("n3"), ...pattern)).text).toContain(
      "--allowed-san needs --node-name",
    );
  });

  it("reports a revoked certificate and an expired revocation list (S35)", async () => {
    const result = await check(...pair("client-gone"), "--crl", path("ca.crl"));
    expect(result.code).toBe(1);
    expect(result.text).toMatch(/A node that trusts --ca rejects it: .*was revoked/);
    expect((await check(...pair("client-gone"))).code).toBe(0);
    const [certificatePem, privateKeyPem] = ["ca.crt", "ca.key"].map((name) =>
      readFileSync(path(name), "utf8"),
    );
    const signer = await openAuthority({ certificatePem, privateKeyPem });
    const nowMs = Date.now() - 3 * DAY_MS;
    const list = { number: 9n, revocations: [], days: 2, nowMs };
    writeFileSync(path("stale.crl"), await signRevocationList(signer, list));
    const stale = await check(...pair("client-app"), "--crl", path("stale.crl"));
    expect(stale.code).toBe(1);
    expect(stale.text).toMatch(/A node that trusts --ca rejects it: .*list/);
  });

  it("reports all problems at once, and never prints key material", async () => {
    const args = ["--cert", path("client-app.crt"), "--key", path("n1.key")];
    const result = await check(...args, "--ca", path("foreign/ca.pem"));
    expect(result.code).toBe(1);
    expect(result.text).toMatch(/--key .*n1.key does not belong to --cert .*client-app.crt/);
    expect(result.text).toMatch(/does not chain to a trusted CA/);
    expect(result.text).not.toContain(readFileSync(path("n1.key"), "utf8").split("\n")[1]);
  });

  it.each<[string, (file: string) => void, RegExp]>([
    ["is missing", (file) => rmSync(file, { force: true }), /./],
    ["is empty", (file) => writeFileSync(file, ""), /empty/],
    [
      "is truncated",
      (file) => writeFileSync(file, readFileSync(path("n1.crt")).subarray(0, 200)),
      /./,
    ],
  ])(
    "fails (S33) and names the certificate file if that file %s",
    async (_what, corrupt, message) => {
      const file = path("damaged.crt");
      corrupt(file);
      const result = await check("--cert", file, "--key", path("n1.key"));
      expect(result.code).toBe(1);
      expect(result.text).toContain(file);
      expect(result.text).toMatch(message);
    },
  );

  it("reports an expired certificate (S33)", async () => {
    const nowMs = Date.now() - 20 * DAY_MS;
    const authority = await createAuthority({ nowMs });
    const old = await issueNodeCertificate(authority, { name: "old", days: 10, nowMs });
    writeFileSync(path("old.crt"), old.certificatePem);
    writeFileSync(path("old.key"), old.privateKeyPem, { mode: 0o600 });
    writeFileSync(path("old-ca.crt"), authority.certificatePem);
    const args = ["--cert", path("old.crt"), "--key", path("old.key"), "--ca", path("old-ca.crt")];
    const result = await check(...args, "--as", "server");
    expect(result.code).toBe(1);
    expect(result.text).toMatch(/expired on/);
    expect(result.text).toMatch(/expired (9|10) days ago/);
  });

  it("lists a warning in its JSON output if other users can read the key file", async () => {
    writeFileSync(path("open.key"), readFileSync(path("n1.key")));
    chmodSync(path("open.key"), 0o644);
    const args = ["--cert", path("n1.crt"), "--key", path("open.key"), "--ca", path("ca.crt")];
    const { code, text } = await check(...args, "-o", "json");
    expect(code).toBe(0);
    expect(JSON.parse(text)).toMatchObject({
      certificate: { subject: "CN=n1" },
      roles: [
        { role: "server", problems: [] },
        { role: "peer", problems: [] },
      ],
      warnings: [expect.stringContaining("chmod 600")],
      handshake: null,
    });
  });

  it("decrypts the key with --key-passphrase-file, and reports a wrong passphrase without printing it", async () => {
    writeFileSync(path("pass"), "one two\n");
    writeFileSync(path("nope"), "three\n");
    await certs("client", "sealed", "--key-passphrase-file", path("pass"), "--out", directory);
    const good = await check(...pair("client-sealed"), "--key-passphrase-file", path("pass"));
    expect(good.code).toBe(0);
    const wrong = await check(...pair("client-sealed"), "--key-passphrase-file", path("nope"));
    expect(wrong.code).toBe(1);
    expect(wrong.text).toContain("--key-passphrase-file");
    expect(wrong.text).not.toContain("three");
  });

  it("accepts one PEM file with the certificate, the CA and the key, as Vault templates produce", async () => {
    const all = ["n1.crt", "ca.crt", "n1.key"].map((name) => readFileSync(path(name), "utf8"));
    writeFileSync(path("all.pem"), all.join("\n"), { mode: 0o600 });
    const args = ["--cert", path("all.pem"), "--key", path("all.pem"), "--ca", path("ca.crt")];
    const result = await check(...args, "--node-name", "n1");
    expect(result).toMatchObject({ code: 0 });
    expect(result.text).not.toContain("refused");
  });

  it("accepts certificates from both the old and the new CA during a CA rotation, given bundles of both CAs and both revocation lists (S34)", async () => {
    const next = path("next");
    await certs("init", "--out", next);
    await certs("node", "roll", "--out", directory);
    const together = (to: string, ...files: string[]): void =>
      writeFileSync(path(to), files.map((file) => readFileSync(file, "utf8")).join(""));
    together("bundle.pem", path("ca.crt"), join(next, "ca.crt"));
    await certs("crl", "--out", next);
    together("lists.pem", path("ca.crl"), join(next, "ca.crl"));
    const ours = ["--cert", path("roll.crt"), "--key", path("roll.key"), "--node-name", "roll"];
    const both = [...ours, "--ca", path("bundle.pem"), "--crl", path("lists.pem")];
    expect(await check(...both)).toMatchObject({ code: 0 });
    await certs("renew", "roll", "--ca-dir", next, "--new-authority", "--out", directory);
    expect(await check(...both)).toMatchObject({ code: 0 });
    expect(await check(...ours, "--ca", join(next, "ca.crt"))).toMatchObject({ code: 0 });
    const old = await check(...ours, "--ca", path("ca.crt"));
    expect(old.code).toBe(1);
  });

  it("derives a certificate's roles from its extended key usage", () => {
    expect(rolesOf({ uses: ["server", "client"] })).toEqual(["server", "peer"]);
    expect(rolesOf({ uses: ["client"] })).toEqual(["client"]);
    expect(rolesOf({ uses: ["server"] })).toEqual(["server"]);
    expect(rolesOf(null)).toEqual(["server"]);
  });
});

/** Starts a TLS server that replies to PING like a node, and returns its port. */
async function serve(options: TlsOptions): Promise<number> {
  const server = createServer(
    {
      cert: readFileSync(path("n1.crt")),
      key: readFileSync(path("n1.key")),
      ca: readFileSync(path("ca.crt")),
      ...options,
    },
    (socket) => {
      socket.on("error", () => undefined);
      socket.on("data", () => socket.write("+PONG\r\n"));
    },
  );
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return (server.address() as { port: number }).port;
}

describe("ferrite certs check --connect", () => {
  it("trusts an intermediate CA given by --ca, without its root", async () => {
    const intermediate = makeAuthority("Middle", { issuer: makeAuthority("Root") });
    const [server, client] = [makeNode("localhost", intermediate), makeNode("app", intermediate)];
    writeFileSync(path("middle.pem"), intermediate.pem);
    writeFileSync(path("app.pem"), client.pem + client.keyPem);
    const port = await serve({ cert: server.pem, key: server.keyPem });
    const files = ["--cert", path("app.pem"), "--key", path("app.pem"), "--ca", path("middle.pem")];
    const result = await check(...files, "--connect", `localhost:${port}`);
    expect(result.text).toContain(`with localhost:${port}: good`);
    expect(result.code).toBe(0);
  });

  it("completes the handshake and describes the server's certificate", async () => {
    const port = await serve({ requestCert: true });
    const result = await check(...pair("client-app"), "--connect", `127.0.0.1:${port}`);
    expect(result.code).toBe(0);
    expect(result.text).toMatch(new RegExp(`with 127.0.0.1:${port}: good`));
    expect(result.text).toMatch(/TLSv1.3, TLS_/);
    expect(result.text).toMatch(
      /the server presents CN=n1, signed by CN=Ferrite cluster authority/,
    );
    expect(result.text).toContain("names DNS:n1, DNS:localhost");
  });

  it("reports a server's rejection of the client certificate, under both TLS 1.2 and TLS 1.3", async () => {
    for (const maxVersion of ["TLSv1.3", "TLSv1.2"] as const) {
      const ca = readFileSync(path("foreign/ca.pem"));
      const port = await serve({ requestCert: true, rejectUnauthorized: true, ca, maxVersion });
      const result = await check(...pair("client-app"), "--connect", `127.0.0.1:${port}`);
      expect(result.code).toBe(1);
      expect(result.text).toMatch(/The server rejected the connection|The handshake failed/);
    }
  });

  it("reports a server certificate with an untrusted CA and a wrong name", async () => {
    const port = await serve({
      cert: readFileSync(path("foreign/other/cert.pem")),
      key: readFileSync(path("foreign/other/key.pem")),
    });
    const result = await check(...pair("n1"), "--connect", `127.0.0.1:${port}`, "--sni", "n1");
    expect(result.code).toBe(1);
    expect(result.text).toMatch(
      /A client would reject the server: its certificate is not signed by/,
    );
    expect(result.text).toContain(
      'A client would reject the server: its certificate does not cover "n1"',
    );
  });

  it("reports a timeout, a port without TLS and a refused connection", async () => {
    const silent = createPlainServer((socket) => socket.on("error", () => undefined).resume());
    const plain = createPlainServer((socket) => {
      socket.on("error", () => undefined).resume();
      socket.end("-ERR no TLS here\r\n");
    });
    for (const server of [silent, plain]) {
      await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    }
    onTestFinished(() => void plain.close());
    const portOf = (server: typeof plain): number => (server.address() as { port: number }).port;
    const handshake = (port: number, timeoutMs = 60_000): Promise<HandshakeReport> =>
      tryHandshake({
        host: "127.0.0.1",
        port,
        serverName: null,
        context: {},
        ping: true,
        timeoutMs,
      });
    expect((await handshake(portOf(silent), 50)).problems[0]).toContain("timed out");
    expect((await handshake(portOf(plain))).problems[0]).toMatch(/does not use TLS|reset|closed/);
    const free = portOf(silent);
    await new Promise((resolve) => silent.close(resolve));
    expect((await handshake(free)).problems[0]).toContain("connection refused");
  });

  it("fails on a missing certificate file or an invalid address", async () => {
    const args = ["--cert", path("none.crt"), "--key", path("n1.key")];
    const result = await check(...args, "--connect", "127.0.0.1:1");
    expect(result.code).toBe(1);
    expect(result.text).toMatch(/The handshake failed: .*none.crt/);
    expect((await check(...pair("n1"), "--connect", "nowhere")).text).toContain("host:port");
  });
});
