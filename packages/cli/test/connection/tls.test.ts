import { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { tryHandshake } from "../../src/certs/check-handshake.ts";
import { connectionProblem } from "../../src/connection/node-session.ts";
import {
  resolveFlags,
  parseLocation,
  memberAddress,
} from "../../src/connection/connection-options.ts";
import { certs } from "../certs/certs-runner.ts";
import { PATIENTLY } from "../status/fake-cluster.ts";
import { OneNode, type CommandResult } from "../user/one-node.ts";

let node: OneNode;
const path = (name: string): string => join(node.directory, "certs", name);

beforeAll(async () => {
  node = await OneNode.start(async (directory) => {
    const out = join(directory, "certs");
    await certs("init", "--out", out);
    await certs("node", "box", "--out", out);
    await certs("client", "ops", "--out", out);
    writeFileSync(join(out, "pass"), "let me in\n");
    await certs("client", "locked", "--key-passphrase-file", join(out, "pass"), "--out", out);
    await certs("init", "--out", join(out, "other"));
    await certs("client", "ops", "--out", join(out, "other"));
    return {
      "tls-port": "auto",
      "tls-cert-file": join(out, "box.crt"),
      "tls-key-file": join(out, "box.key"),
      "tls-ca-cert-file": join(out, "ca.crt"),
    };
  });
});

afterAll(async () => {
  await node.stop();
});

function caFlags(): string[] {
  return ["--cacert", path("ca.crt")];
}

function clientFlags(stem = "client-ops"): string[] {
  return ["--cert", path(`${stem}.crt`), "--key", path(`${stem}.key`)];
}

async function list(...options: string[]): Promise<CommandResult> {
  return node.run(["user", "list", "--port", node.tlsPort, ...options]);
}

describe("the CLI over TLS", () => {
  it.each([
    ["status", PATIENTLY],
    ["user", ["list"]],
    ["audit", ["tail"]],
  ])(
    "runs ferrite %s with a client certificate, and verifies the node's certificate",
    async (command, words) => {
      const result = await node.run([
        command,
        ...words,
        "--port",
        node.tlsPort,
        ...caFlags(),
        ...clientFlags(),
      ]);
      expect(result).toMatchObject({ code: 0, errors: "" });
      expect(result.printed.length).toBeGreaterThan(0);
    },
  );

  it("accepts a rediss:// URL instead of host, port and --tls", async () => {
    const host = `rediss://127.0.0.1:${node.tlsPort}`;
    const result = await node.run(["user", "list", "--host", host, ...caFlags(), ...clientFlags()]);
    expect(result).toMatchObject({ code: 0, errors: "" });
    const status = await node.run([
      "status",
      ...PATIENTLY,
      "--host",
      host,
      ...caFlags(),
      ...clientFlags(),
    ]);
    expect(status.code).toBe(0);
  });

  it("derives another member's TLS port by adding the difference between the first node's TLS and plaintext ports", async () => {
    const result = await node.run([
      "status",
      ...PATIENTLY,
      "--port",
      node.tlsPort,
      "--json",
      ...caFlags(),
      ...clientFlags(),
    ]);
    expect(JSON.parse(result.printed.join("\n"))).toMatchObject({ healthy: true });
    const first = { port: 6380, announced: "10.0.0.1:6379", tls: true };
    expect(memberAddress("10.0.0.2:6479", first)).toEqual({ host: "10.0.0.2", port: 6480 });
    expect(memberAddress("10.0.0.2:6479", { ...first, tls: false })).toMatchObject({ port: 6479 });
    expect(memberAddress("10.0.0.2:65535", first)).toMatchObject({ port: 65_535 });
    expect(memberAddress("nowhere", first)).toBeNull();
  });

  it("names the option, the file and the cause when a certificate or key is unusable", async () => {
    const swapped = ["--cert", path("client-ops.key"), "--key", path("client-ops.crt")];
    expect((await list(...caFlags(), ...swapped)).errors).toMatch(
      /--cert \S+client-ops.key holds no certificate .*are certificate and key swapped\?/,
    );
    const foreign = ["--cert", path("client-ops.crt"), "--key", path("box.key")];
    expect((await list(...caFlags(), ...foreign)).errors).toMatch(
      /--key \S+box.key is not the key of --cert \S+client-ops.crt/,
    );
  });

  it("reads certificate and key files in UTF-16 with CRLF line endings and leading text, as PowerShell may save them", async () => {
    const files = ["ca.crt", "client-ops.crt", "client-ops.key"].map((name) => {
      const text = `0 s:CN = ops\r\n${readFileSync(path(name), "utf8").replaceAll("\n", "\r\n")}`;
      writeFileSync(path(`saved-${name}`), `\ufeff${text}`, { encoding: "utf16le", mode: 0o600 });
      return path(`saved-${name}`);
    });
    const [ca = "", cert = "", key = ""] = files;
    const result = await list("--cacert", ca, "--cert", cert, "--key", key);
    expect(result).toMatchObject({ code: 0, errors: "" });
  });

  it("decrypts the client key with --key-passphrase-file, and reports a missing or wrong passphrase", async () => {
    const pass = ["--key-passphrase-file", path("pass")];
    expect(await list(...caFlags(), ...clientFlags("client-locked"), ...pass)).toMatchObject({
      code: 0,
    });
    const without = await list(...caFlags(), ...clientFlags("client-locked"));
    expect(without.errors).toMatch(
      /locked.key is encrypted: supply its passphrase with --key-passphrase-file/,
    );
    writeFileSync(path("wrong"), "let me out\n");
    const wrong = await list(
      ...caFlags(),
      ...clientFlags("client-locked"),
      "--key-passphrase-file",
      path("wrong"),
    );
    expect(wrong.errors).toMatch(/--key .*locked.key cannot be opened with the passphrase in/);
    expect(wrong.errors).not.toContain("let me out");
  });

  it("refuses a node whose certificate is not signed by --cacert or a system CA, or does not cover the --sni name", async () => {
    const foreign = await list("--cacert", path("other/ca.crt"), ...clientFlags());
    expect(foreign).toMatchObject({ code: 1 });
    expect(foreign.errors).toContain("is not signed by --cacert");
    const named = await list(...caFlags(), ...clientFlags(), "--sni", "another");
    expect(named.errors).toMatch(/does not cover the requested name \(it has DNS:box/);
    expect(await list(...caFlags(), ...clientFlags(), "--sni", "box")).toMatchObject({ code: 0 });
    const unknown = await list("--tls", ...clientFlags());
    expect(unknown.code).toBe(1);
    expect(unknown.errors).toContain("--cacert");
  });

  it("warns once about --insecure, and refuses it together with --cacert", async () => {
    const result = await node.run([
      "audit",
      "tail",
      "--port",
      node.tlsPort,
      "--insecure",
      ...clientFlags(),
    ]);
    expect(result.code).toBe(0);
    expect(result.errors.match(/WARNING: --insecure/g)).toHaveLength(1);
    const both = await list("--insecure", ...caFlags());
    expect(both.errors).toContain("--insecure disables verification");
  });

  it("explains why the node rejects a missing or untrusted client certificate", async () => {
    const without = await list(...caFlags());
    expect(without.code).toBe(1);
    expect(without.errors).toMatch(
      /requires a client certificate|does the node accept the client certificate/,
    );
    const foreign = await list(...caFlags(), ...clientFlags("other/client-ops"));
    expect(foreign.code).toBe(1);
    expect(foreign.errors).toMatch(
      /does not trust the CA|rejects the client certificate|does the node accept/,
    );
    const server = await list(...caFlags(), ...clientFlags("box"));
    expect(server.code).toBe(0);
  });

  it("explains the mistake when TLS is used on the plaintext port, or plaintext on the TLS port", async () => {
    const plain = await node.run(["user", "list", "--port", node.port, ...caFlags()]);
    expect(plain.code).toBe(1);
    expect(plain.errors).toMatch(/does not use TLS|does the port use TLS|if the port uses TLS/);
    const tls = await node.run(["user", "list", "--port", node.tlsPort]);
    expect(tls.code).toBe(1);
    expect(tls.errors).toMatch(
      /plaintext Redis port\? for a TLS port, add --tls|closed without a reply/,
    );
  });

  it("sends no credentials before the server is verified", async () => {
    let received = Buffer.alloc(0);
    const server = createServer((socket) => {
      socket.on("data", (bytes: Buffer) => {
        received = Buffer.concat([received, bytes]);
        socket.destroy();
      });
      socket.on("error", () => undefined);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void server.close());
    const { port } = server.address() as { port: number };
    const environment = { FERRITE_PASSWORD: "canary" };
    const result = await node.run(["user", "list", "--port", String(port), ...caFlags()], {
      environment,
    });
    expect(result.code).toBe(1);
    expect(received.length).toBeGreaterThan(0);
    expect(received.toString("latin1")).not.toMatch(/canary|AUTH/);
  });

  it.each<[string[], RegExp]>([
    [["--cert", "x.crt"], /--cert and --key must be used together/],
    [["--cacert", "/nowhere/ca.crt"], /\/nowhere\/ca.crt cannot be read/],
    [["--cacert", "/dev/null"], /--cacert \/dev\/null holds no certificate/],
    [["--cert", "/nowhere/a.crt", "--key", "/nowhere/a.key"], /--cert \/nowhere\/a.crt cannot/],
    [["--key-passphrase-file", "x"], /needs --key/],
    [["--tls", "--unixsocket", "some.socket"], /TLS is not available on a Unix socket/],
    [["--host", "rediss://h:1"], /is not the port of/],
    [["--host", "http://h"], /begins with redis/],
    [["--host", "rediss://u:secret@h"], /visible to all users/],
    [["--host", "rediss://h/1"], /the URL cannot select a database/],
  ])("refuses the options %j with an explanation", async (options, message) => {
    const result = await list(...options);
    expect(result.code).toBe(1);
    expect(result.errors).toMatch(message);
    expect(result.errors).not.toContain("secret");
  });
});

describe("ferrite certs renew on a running node", () => {
  async function presentedSerial(): Promise<string> {
    const report = await tryHandshake({
      host: "127.0.0.1",
      port: Number(node.tlsPort),
      serverName: null,
      context: {
        ca: readFileSync(path("ca.crt")),
        cert: readFileSync(path("client-ops.crt")),
        key: readFileSync(path("client-ops.key")),
      },
      ping: true,
    });
    expect(report.problems).toEqual([]);
    return new X509Certificate(report.shown ?? "").serialNumber;
  }

  it("takes effect without a restart, and no TLS handshake fails during the switch (S33)", async () => {
    const before = await presentedSerial();
    await certs("renew", "box", "--out", join(node.directory, "certs"));
    const renewed = new X509Certificate(readFileSync(path("box.crt"))).serialNumber;
    expect(renewed).not.toBe(before);
    await expect.poll(presentedSerial).toBe(renewed);
    const status = await node.run([
      "status",
      ...PATIENTLY,
      "--port",
      node.tlsPort,
      "--json",
      ...caFlags(),
      ...clientFlags(),
    ]);
    expect(JSON.parse(status.printed.join("\n"))).toMatchObject({
      members: [{ certificates: [{ use: "clients", serial: renewed, refused: null }] }],
    });
  });
});

describe("ferrite audit verify", () => {
  it("connects over TLS when --node is a rediss:// URL", async () => {
    const auditLog = join(node.directory, "data", "audit");
    const options = [
      "--node",
      `rediss://127.0.0.1:${node.tlsPort}`,
      ...caFlags(),
      ...clientFlags(),
    ];
    const result = await node.run(["audit", "verify", auditLog, ...options]);
    // The verification itself may fail, because a single node may not have committed an anchor (a hash of its audit log) yet. Only
    // the connection is checked.
    expect(result.errors).not.toMatch(/certificate|TLS|connection refused/);
  });
});

describe("the CLI's connection handling", () => {
  it.each([
    ["h", { host: "h", port: null, user: null, tls: false }],
    ["h:7", { host: "h", port: 7, user: null, tls: false }],
    ["[::1]:7", { host: "::1", port: 7, user: null, tls: false }],
    ["::1", { host: "::1", port: null, user: null, tls: false }],
    ["[::1]", { host: "::1", port: null, user: null, tls: false }],
    ["redis://h:7", { host: "h", port: 7, user: null, tls: false }],
    ["rediss://ops@[::1]:7/0", { host: "::1", port: 7, user: "ops", tls: true }],
  ])("parses the address %s into host, port, user and TLS flag", (text, location) => {
    expect(parseLocation(text)).toEqual(location);
  });

  it("refuses an out-of-range port", () => {
    expect(() => parseLocation("h:65536")).toThrow("A port is at most 65535.");
  });

  it("enables TLS for --tls, --cacert or a rediss:// URL, and then uses 6380 as the default port", () => {
    const flags = { host: "h", timeout: 1, json: false };
    expect(resolveFlags(flags)).toMatchObject({ port: 6379, tls: false });
    expect(resolveFlags({ ...flags, tls: true })).toMatchObject({ port: 6380, tls: true });
    expect(resolveFlags({ ...flags, cacert: "x" })).toMatchObject({ port: 6380, tls: true });
    expect(resolveFlags({ ...flags, host: "rediss://a@h" })).toMatchObject({
      port: 6380,
      user: "a",
    });
    expect(resolveFlags({ ...flags, host: "rediss://a@h", user: "b" })).toMatchObject({
      user: "b",
    });
  });

  it("explains known connection errors, and keeps the message of an unknown one", () => {
    const error = Object.assign(new Error("odd"), { code: "EODD" });
    expect(connectionProblem(error)).toBe("odd");
    const untrusted = Object.assign(new Error("x"), { code: "SELF_SIGNED_CERT_IN_CHAIN" });
    expect(connectionProblem(untrusted, true)).toContain("is not signed by --cacert");
    expect(connectionProblem(untrusted, true, false)).toContain(
      "pass the cluster's CA with --cacert",
    );
    expect(
      connectionProblem(Object.assign(new Error("x"), { code: "CERT_HAS_EXPIRED" })),
    ).toContain("has expired");
  });
});
