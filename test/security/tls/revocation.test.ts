/**
 * Tests `ferrite certs revoke`. All nodes close a revoked client's connections and refuse to resume its TLS sessions, without
 * affecting other clients (S35). A revoked node loses its peer links, and cannot rejoin until it has a new certificate.
 */
import { copyFileSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { connect, type ConnectionOptions, type TLSSocket } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FERRITE, report, until } from "../../e2e/harness/cluster.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import type { RespClient } from "../../e2e/harness/resp-client.ts";
import { REFUSED } from "./support/attempt.ts";
import { TlsCluster } from "./tls-cluster.ts";
import { eventually } from "../../e2e/harness/eventually.ts";

const NODES = [0, 1, 2];
const VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;
let cluster: TlsCluster;
let directory: string;

beforeAll(async () => {
  cluster = await TlsCluster.start({
    settings: { "audit-repeat-limit": "0", "tls-auth-clients-user": "CN" },
    before: async (made) => {
      directory = join(made.base.directory, "made-by-ferrite");
      const clients = ["alice", "bob"].flatMap((name) => ["--client", name]);
      await certs("gen", "node1", "node2", "node3", ...clients);
      await certs("crl");
      for (const node of made.nodes) publish(made, node);
    },
    settingsOf: (made, node) => ({
      "tls-cert-file": join(directory, made.name(node), "cert.pem"),
      "tls-key-file": join(directory, made.name(node), "key.pem"),
      "tls-ca-cert-file": join(directory, "ca.pem"),
      "tls-crl-file": made.path(node, "ca.crl"),
      // The peer certificate settings are left empty, so peer links use the same files.
      "peer-tls-cert-file": "",
      "peer-tls-key-file": "",
      "peer-tls-ca-cert-file": "",
    }),
  });
  for (const name of ["alice", "bob"]) {
    await cluster.admin(0, "ACL", "SETUSER", name, "on", "nopass", "~*", "+@all");
  }
  await until("all nodes know bob", async () => {
    const lists = await Promise.all(NODES.map((node) => cluster.admin(node, "ACL", "USERS")));
    return lists.every((list) => (list as readonly string[]).includes("bob"));
  });
});
afterAll(async () => {
  await cluster?.close();
});

/** Runs `ferrite certs` in the CA's directory. */
async function certs(command: string, ...words: readonly string[]): Promise<string> {
  const arguments_ = [FERRITE, "certs", command, ...words, "--out", directory];
  const result = await runProgram(process.execPath, arguments_);
  expect(result.exitCode, result.errorOutput).toBe(0);
  return result.output;
}

/** Atomically deploys the current revocation list to a node. */
function publish(made: TlsCluster, node: number): void {
  const next = made.write(node, "ca.crl.next", "");
  copyFileSync(join(directory, "ca.crl"), next);
  renameSync(next, made.path(node, "ca.crl"));
}

function optionsOf(name: string): ConnectionOptions {
  const read = (file: string): string => readFileSync(join(directory, file), "utf8");
  return {
    ca: read("ca.pem"),
    servername: "localhost",
    cert: read(`client-${name}/cert.pem`),
    key: read(`client-${name}/key.pem`),
  };
}

/** Connects once, and returns a TLS session that a client could resume. */
function sessionOf(node: number, options: ConnectionOptions): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const socket: TLSSocket = connect({
      ...options,
      host: "127.0.0.1",
      port: cluster.tlsPorts[node],
    });
    socket.on("session", (session: Buffer) => {
      resolve(session);
      socket.destroy();
    });
    socket.on("secureConnect", () => socket.write("PING\r\n"));
    socket.on("data", () => undefined);
    socket.on("error", reject);
  });
}

describe("a revoked client (S35)", () => {
  it("is disconnected on all nodes and can neither reconnect nor resume a session, while other clients stay connected (S35)", async () => {
    const [alice, bob] = [optionsOf("alice"), optionsOf("bob")];
    const connectAll = async (options: ConnectionOptions): Promise<RespClient[]> => {
      const clients = NODES.flatMap((node) =>
        VERSIONS.map((maxVersion) => cluster.connect(node, { ...options, maxVersion })),
      );
      return await Promise.all(clients);
    };
    const [ofAlice, ofBob] = [await connectAll(alice), await connectAll(bob)];
    for (const client of [...ofAlice, ...ofBob]) expect(await client.call("PING")).toBe("PONG");
    const sessions = new Map<string, Buffer>();
    for (const node of NODES) {
      for (const maxVersion of VERSIONS) {
        const session = await sessionOf(node, { ...alice, maxVersion });
        sessions.set(`${node} ${maxVersion}`, session);
        const again = await cluster.attempt(node, { ...alice, maxVersion, session });
        expect(again).toBe("+PONG");
      }
    }

    expect(await certs("revoke", "client-alice", "--reason", "keyCompromise")).toContain("Revoked");
    const beganMs = performance.now();
    for (const node of NODES) publish(cluster, node);
    await until("alice's connections are closed", () => ofAlice.every((client) => !client.isOpen));
    const tookMs = performance.now() - beganMs;
    report(`${ofAlice.length} connections on 3 nodes ended ${tookMs.toFixed(0)} ms after the list`);
    for (const client of ofBob) {
      expect(await client.call("ACL", "WHOAMI")).toBe("bob");
      client.close();
    }
    for (const node of NODES) {
      for (const maxVersion of VERSIONS) {
        expect(await cluster.attempt(node, { ...alice, maxVersion })).toMatch(REFUSED);
        const session = sessions.get(`${node} ${maxVersion}`)!;
        expect(await cluster.attempt(node, { ...alice, maxVersion, session })).toMatch(REFUSED);
      }
      expect(await cluster.attempt(node, bob)).toBe("+PONG");
      await isReported(node);
    }
  });

  async function isReported(node: number): Promise<void> {
    const reason = { reason: "revoked" };
    expect(await cluster.metric(node, "ferrite_tls_handshake_failures_total", reason)).toBe(4);
    expect(await cluster.metric(node, "ferrite_tls_certificates_closed_total")).toBe(2);
    await until("both closed connections are audited", () => {
      const closed = cluster.audit(node).filter(({ action }) => action === "connection.revoked");
      return closed.length === 2 && closed.every(({ client }) => client?.cert_serial !== null);
    });
    await eventually(() => {
      const refused = cluster
        .audit(node)
        .filter(({ action }) => action === "connection.refused.certificate");
      expect(refused).toHaveLength(4);
      expect(JSON.stringify(refused)).toContain("revoked");
    });
  }
});

describe("a revoked node (S35, S31)", () => {
  const REVOKED = 2;
  const OTHERS = [0, 1];

  it("loses its links and is refused, also after a restart, while the others keep serving (S35, S31)", async () => {
    await cluster.admin(0, "SET", "before", "1");
    await certs("revoke", "node3");
    // Give the revocation list only to the other nodes, to check that they enforce it without the revoked node's help.
    for (const node of OTHERS) publish(cluster, node);
    await until("node3 knows no leader", async () => !(await isReady(REVOKED)));
    for (const node of OTHERS) {
      await until("its links are refused", async () => {
        const labels = { reason: "revoked" };
        return (await cluster.metric(node, "ferrite_peer_refusals_total", labels)) > 0;
      });
      await until("the refusal is logged", () =>
        cluster
          .log(node)
          .some((line) => line["reason"] === "revoked" && line["side"] !== undefined),
      );
      await until("the refusal is audited", () =>
        JSON.stringify(cluster.audit(node)).includes("revoked"),
      );
    }
    await until("the others serve", async () => {
      const response = await cluster.base.call(OTHERS[0], "SET", "while", "2").catch(() => null);
      return response === "OK";
    });
    expect(await cluster.base.end(REVOKED, "SIGTERM")).toBe(0);
    cluster.spawn(REVOKED);
    const refusals = await refusalsOf(0);
    await until("the node is refused again", async () => (await refusalsOf(0)) > refusals);
    expect(await isReady(REVOKED)).toBe(false);
  });

  it("rejoins with a new certificate without a restart, and catches up (S35, S33)", async () => {
    await certs("node", "node3", "--force");
    await cluster.ready(REVOKED);
    await until("the node has caught up", async () => {
      return (await cluster.base.call(REVOKED, "GET", "while")) === "2";
    });
  });

  async function isReady(node: number): Promise<boolean> {
    const response = await cluster.http(node, "/readyz").catch(() => null);
    return response?.status === 200;
  }

  function refusalsOf(node: number): Promise<number> {
    return cluster.metric(node, "ferrite_peer_refusals_total", { reason: "revoked" });
  }
});
