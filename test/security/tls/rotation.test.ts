/**
 * Certificate rotation as real tools do it: Kubernetes swaps a symlink, and the Vault agent writes two files one after the other. New
 * connections, including HTTPS, get the new certificate, and existing ones stay open (S33, F76, F77, F84).
 */
import { mkdirSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  makeAuthority,
  type Made,
} from "../../../packages/node/test/platform/tls/certificate-maker.ts";
import { pause, until } from "../../e2e/harness/cluster.ts";
import { RawClient } from "../../e2e/harness/raw-client.ts";
import { attempt } from "./support/attempt.ts";
import { TestAuthority, writeSecret, type ClientFiles } from "./support/test-authority.ts";
import { fingerprintOf, shownBy } from "./support/shown-certificate.ts";
import { getOverTls, TlsCluster } from "./tls-cluster.ts";

const NODES = [0, 1, 2];
/**
 * The delay between writing the key file and the certificate file. It is long enough for the node to see two changes, but too short
 * for the node to report the mismatch as an error.
 */
const BETWEEN_FILES_MS = 700;

/** A directory laid out like a Kubernetes secret volume: its files are symlinks through `..data`, which is swapped atomically. */
class MountedSecret {
  readonly #directory: string;
  #version = 0;

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory, { recursive: true });
  }

  path(file: string): string {
    return join(this.#directory, file);
  }

  write(files: Readonly<Record<string, string>>): void {
    const version = `..2026_11_22_${++this.#version}`;
    for (const [name, content] of Object.entries(files)) {
      writeSecret(join(this.#directory, version, name), content);
      if (this.#version === 1) symlinkSync(join("..data", name), join(this.#directory, name));
    }
    symlinkSync(version, join(this.#directory, "..data_tmp"));
    renameSync(join(this.#directory, "..data_tmp"), join(this.#directory, "..data"));
  }

  writePair(made: Made, authority: Made): void {
    this.write({ "tls.crt": made.pem, "tls.key": made.keyPem, "ca.crt": authority.pem });
  }
}

let cluster: TlsCluster;
let alice: ClientFiles;
const secrets = new Map<number, MountedSecret>();

beforeAll(async () => {
  cluster = await TlsCluster.start({
    settings: { "http-tls": "yes" },
    before: (made) => {
      for (const node of made.nodes) {
        const secret = new MountedSecret(made.path(node, "secret"));
        secret.writePair(made.pki.node(made.name(node)), made.pki.authority);
        secrets.set(node, secret);
      }
    },
    settingsOf: (made, node) => ({
      "tls-cert-file": made.path(node, "secret/tls.crt"),
      "tls-key-file": made.path(node, "secret/tls.key"),
      "tls-ca-cert-file": made.path(node, "secret/ca.crt"),
    }),
  });
  alice = cluster.pki.client("alice");
});
afterAll(async () => {
  await cluster?.close();
});

function renewed(node: number): Made {
  return cluster.pki.node(cluster.name(node));
}

describe("an updated Kubernetes secret (S33, F76, F84)", () => {
  it("gives new RESP and HTTPS connections the new certificate on every node, while existing connections stay open (S33, F76, F84)", async () => {
    const open = await Promise.all(NODES.map((node) => cluster.connect(node, alice.options)));
    for (let turn = 0; turn < 2; turn++) {
      const made = NODES.map(renewed);
      for (const node of NODES) secrets.get(node)!.writePair(made[node], cluster.pki.authority);
      for (const node of NODES) {
        const wanted = fingerprintOf(made[node].pem);
        await until("the TLS port presents the new certificate", async () => {
          return (await shownBy(cluster.tlsPorts[node])) === wanted;
        });
        await until("the HTTPS port presents the new certificate", async () => {
          return (await shownBy(cluster.base.nodes[node].httpPort)) === wanted;
        });
        expect(await cluster.attempt(node, alice.options)).toBe("+PONG");
      }
    }
    for (const client of open) {
      expect(await client.call("SET", "rotated", "1")).toBe("OK");
      client.close();
    }
    for (const node of NODES) {
      const info = await cluster.base.info(node, "certificates");
      expect(info.get("tls_clients_reloads")).toBe("2");
      expect(info.get("tls_clients_reloads_refused")).toBe("0");
      expect(info.get("tls_clients_generation")).toBe("3");
      await until("both reloads are audited", () => {
        const reloaded = cluster.audit(node).filter(({ action, reason }) => {
          return action === "certificate.reloaded" && reason?.startsWith("clients: identity");
        });
        return reloaded.length === 2;
      });
    }
  });

  it("makes the node accept the clients of a newly added CA, and disconnect the clients of a removed CA (S33, S34)", async () => {
    const secret = secrets.get(0)!;
    const open = await cluster.connect(0, alice.options);
    const directory = join(cluster.base.directory, "other");
    const other = new TestAuthority(directory, makeAuthority("Another authority"));
    const bob = other.client("bob");
    const made = renewed(0);
    secret.write({
      "tls.crt": made.pem,
      "tls.key": made.keyPem,
      "ca.crt": cluster.pki.authority.pem + other.authority.pem,
    });
    const { ca } = alice.options;
    await until("the new CA is trusted", async () => {
      return (await cluster.attempt(0, { ...bob.options, ca })) === "+PONG";
    });
    expect(await open.call("PING")).toBe("PONG");
    secret.writePair(made, other.authority);
    await until("the old CA's client is disconnected", () => !open.isOpen);
    expect(await cluster.attempt(0, alice.options)).not.toBe("+PONG");
    expect(await cluster.attempt(0, { ...bob.options, ca })).toBe("+PONG");
    secret.writePair(made, cluster.pki.authority);
    await until("alice is back", async () => {
      return (await cluster.attempt(0, alice.options)) === "+PONG";
    });
  });
});

describe("a key file and a certificate file that are written one after the other, as Vault's agent does (S33, F84),", () => {
  it.each([
    ["the key first", ["key", "crt"]],
    ["the certificate first", ["crt", "key"]],
  ] as const)(
    "are loaded only once both are written, and no error is reported: %s (S33, F77, F84)",
    async (_name, order) => {
      const open = await Promise.all(NODES.map((node) => cluster.connect(node, alice.options)));
      const refusedBefore = await refusals();
      const made = NODES.map(renewed);
      const before = await Promise.all(NODES.map((node) => shownByPeerPort(node)));
      const contents = (node: number, what: "key" | "crt"): string =>
        what === "key" ? made[node].keyPem : made[node].pem;
      for (const node of NODES) cluster.write(node, `peer.${order[0]}`, contents(node, order[0]));
      await pause(BETWEEN_FILES_MS);
      // With only one file written, the old pair stays in use.
      for (const node of NODES) expect(await shownByPeerPort(node)).toBe(before[node]);
      for (const node of NODES) cluster.write(node, `peer.${order[1]}`, contents(node, order[1]));
      for (const node of NODES) {
        await until("the peer port presents the new certificate", async () => {
          return (await shownByPeerPort(node)) === fingerprintOf(made[node].pem);
        });
      }
      expect(await refusals()).toEqual(refusedBefore);
      for (const client of open) {
        expect(await client.call("INCR", "counter")).toBeGreaterThan(0);
        client.close();
      }
      for (const node of NODES) {
        expect(await cluster.metric(node, "ferrite_peer_links_lost_total")).toBe(0);
      }
    },
  );

  function shownByPeerPort(node: number): Promise<string> {
    return shownBy(cluster.base.nodes[node].peerPort);
  }

  function refusals(): Promise<number[]> {
    const labels = { use: "peers", result: "refused" };
    return Promise.all(
      NODES.map((node) => cluster.metric(node, "ferrite_certificate_reloads_total", labels)),
    );
  }
});

describe("HTTP over TLS (S33, S38)", () => {
  it.each(["/readyz", "/livez", "/health", "/metrics"])(
    "serves %s on every node, without asking for a client certificate",
    async (path) => {
      for (const node of NODES) {
        const { httpPort } = cluster.base.nodes[node];
        const response = await getOverTls(httpPort, path, cluster.pki.anonymous);
        expect(response.status).toBe(200);
        if (path === "/metrics") expect(response.text).toContain("ferrite_certificate_expiry");
      }
    },
  );

  it("is rejected by a client that does not trust the server's CA", async () => {
    const { httpPort } = cluster.base.nodes[0];
    await expect(getOverTls(httpPort, "/readyz", { servername: "localhost" })).rejects.toThrow(
      /self-signed|unable to (verify|get)/,
    );
  });

  it("reveals nothing to a plaintext request (S38)", async () => {
    for (const node of NODES) {
      const client = await RawClient.connect(cluster.base.nodes[node].httpPort);
      await client.send("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
      await client.isClosedByServer();
      expect(client.received).not.toContain("ferrite_");
      expect(client.received).not.toMatch(/^HTTP\/1\.1 2/);
    }
  });

  it("refuses TLS versions below 1.2 (F83, S36)", async () => {
    const outcome = await attempt(cluster.base.nodes[0].httpPort, {
      ...cluster.pki.anonymous,
      minVersion: "TLSv1",
      maxVersion: "TLSv1.1",
      ciphers: "DEFAULT:@SECLEVEL=0",
    });
    expect(outcome).toMatch(/PROTOCOL_VERSION/);
  });
});
