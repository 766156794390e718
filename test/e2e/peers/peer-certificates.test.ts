import { rmSync, writeFileSync } from "node:fs";
import { connect as connectTcp } from "node:net";
import { connect as connectTls } from "node:tls";
import { readFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import {
  createAuthority,
  issueClientCertificate,
  issueNodeCertificate,
} from "../../../packages/cli/src/certs/index.ts";
import type { TlsFiles } from "../../../packages/node/src/platform/tls/source.ts";
import { PeerFixture, freeAddresses } from "./peer-fixture.ts";
import type { TestNode } from "./peer-fixture.ts";

const DAY_MS = 24 * 60 * 60 * 1000;
const NAMES = ["node-1", "node-2"];

let fixture: PeerFixture;
beforeEach(() => {
  fixture = new PeerFixture();
});
afterEach(async () => {
  await fixture.close();
});

describe("a node does not start", () => {
  async function startWith(tls: TlsFiles | null): Promise<void> {
    const addresses = await freeAddresses(NAMES);
    await (await fixture.node("node-1", tls, addresses)).network.start();
  }

  it("if it has peers but no certificates", async () => {
    await expect(startWith(null)).rejects.toThrow(/needs certificates: set peer-tls-cert-file/);
  });

  it("if a certificate, key or CA file is missing, and the error names the file", async () => {
    const files = await fixture.nodeFiles("node-1");
    for (const [key, setting] of [
      ["certFile", "peer-tls-cert-file"],
      ["keyFile", "peer-tls-key-file"],
      ["caFile", "peer-tls-ca-cert-file"],
    ] as const) {
      const missing = { ...files, [key]: `${files[key]}.gone` };
      await expect(startWith(missing)).rejects.toThrow(
        `${setting} ${files[key]}.gone cannot be read: it does not exist`,
      );
    }
  });

  it("with a file that holds no valid certificate, key or CA certificate", async () => {
    const files = await fixture.nodeFiles("node-1");
    const text = `${fixture.directory}/text`;
    writeFileSync(text, "hello");
    await expect(startWith({ ...files, certFile: text })).rejects.toThrow(
      /text holds no certificate in PEM form/,
    );
    await expect(startWith({ ...files, keyFile: text })).rejects.toThrow(
      /text holds no private key/,
    );
    await expect(startWith({ ...files, caFile: text })).rejects.toThrow(
      /text holds no certificate/,
    );
  });

  it("with a key that belongs to another certificate", async () => {
    const files = await fixture.nodeFiles("node-1");
    const other = await fixture.nodeFiles("node-2");
    await expect(startWith({ ...files, keyFile: other.keyFile })).rejects.toThrow(
      /key does not belong to peer-tls-cert-file .*node-1/,
    );
  });

  it("with a certificate that has expired or is not yet valid", async () => {
    const authority = await createAuthority({ days: 100, nowMs: Date.now() - 50 * DAY_MS });
    const old = await issueNodeCertificate(authority, {
      name: "node-1",
      days: 1,
      nowMs: Date.now() - 40 * DAY_MS,
    });
    await expect(startWith(await fixture.files("old", old, authority))).rejects.toThrow(
      /crt expired on/,
    );
    const early = await issueNodeCertificate(authority, {
      name: "node-1",
      days: 1,
      nowMs: Date.now() + 2 * DAY_MS,
    });
    await expect(startWith(await fixture.files("early", early, authority))).rejects.toThrow(
      /is not valid before .* is this machine's clock right/,
    );
  });

  it("with a client certificate", async () => {
    const pair = await issueClientCertificate(await fixture.authority(), { name: "node-1" });
    await expect(startWith(await fixture.files("client", pair))).rejects.toThrow(
      /does not allow serverAuth in its extended key usage/,
    );
  });

  it("with a certificate that was issued for another node's name", async () => {
    await expect(startWith(await fixture.nodeFiles("node-2"))).rejects.toThrow(
      /is not this node's, it covers: node-2, localhost.*"node-1"/,
    );
  });

  it("with a certificate from an untrusted CA", async () => {
    const pair = await issueNodeCertificate(await createAuthority(), { name: "node-1" });
    await expect(startWith(await fixture.files("foreign", pair))).rejects.toThrow(
      /does not chain to a CA in peer-tls-ca-cert-file/,
    );
  });

  it("if its peer port is in use, and the error names the port", async () => {
    const addresses = await freeAddresses(NAMES);
    const first = await fixture.node("node-2", await fixture.nodeFiles("node-2"), addresses);
    await first.network.start();
    const same = { ...addresses, "node-1": addresses["node-2"], "node-2": "127.0.0.1:1" };
    const second = await fixture.node("node-1", await fixture.nodeFiles("node-1"), same);
    await expect(second.network.start()).rejects.toThrow(
      `The peer port ${addresses["node-2"]} is in use by another program`,
    );
  });
});

describe("S31, S38: the peer port", () => {
  let node: TestNode;
  let address: { host: string; port: number };
  beforeEach(async () => {
    const addresses = await freeAddresses(NAMES);
    node = await fixture.node("node-1", await fixture.nodeFiles("node-1"), addresses);
    await node.network.start();
    const [host, port] = addresses["node-1"].split(":") as [string, string];
    address = { host, port: Number(port) };
  });

  /**
   * Connects as a TLS client, and returns all data and errors that it receives until the connection closes. Data that contains
   * "FERR", the magic bytes of the peer protocol, would mean that the node has accepted the client.
   */
  async function visit(
    files: TlsFiles | null,
    version: "TLSv1.2" | "TLSv1.3" = "TLSv1.3",
  ): Promise<string> {
    const credentials =
      files === null
        ? {}
        : { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
    return new Promise((resolve) => {
      let received = "";
      const socket = connectTls({
        ...address,
        ...credentials,
        minVersion: version,
        maxVersion: version,
        // The client need not verify the server. Only the node's behavior is tested.
        rejectUnauthorized: false,
      });
      socket.on("error", (error: NodeJS.ErrnoException) => {
        received += `error ${error.code ?? ""} ${error.message}`;
      });
      socket.on("data", (chunk) => {
        received += chunk.toString("latin1");
      });
      socket.on("close", () => {
        resolve(received);
      });
    });
  }

  it("sends nothing to a client without a certificate", async () => {
    expect(await visit(null)).not.toContain("FERR");
    expect(await node.refused("missing")).toMatchObject({ side: "accepted", certificate: null });
    expect(node.network.counters.handshakesFailed).toBe(1);
  });

  it("refuses a client certificate, even one from the cluster's own CA", async () => {
    const pair = await issueClientCertificate(await fixture.authority(), { name: "node-2" });
    expect(await visit(await fixture.files("client", pair))).not.toContain("FERR");
    expect(await node.refused("wrongUse")).toMatchObject({ side: "accepted", peer: null });
  });

  it("refuses a certificate from another CA", async () => {
    const authority = await createAuthority();
    const pair = await issueNodeCertificate(authority, { name: "node-2" });
    expect(await visit(await fixture.files("foreign", pair))).not.toContain("FERR");
    const { certificate, remote } = await node.refused("untrusted");
    expect(remote).toMatch(/^127\.0\.0\.1:\d+$/);
    expect(certificate?.fingerprint).toMatch(/^[0-9A-F]{64}$/);
  });

  it("refuses an expired certificate", async () => {
    const pair = await issueNodeCertificate(await fixture.authority(), {
      name: "node-2",
      days: 1,
      nowMs: Date.now() - 5 * DAY_MS,
    });
    expect(await visit(await fixture.files("ended", pair))).not.toContain("FERR");
    await node.refused("expired");
    expect(node.network.counters.handshakesFailed).toBe(1);
    expect(node.network.refusals.expired).toBe(1);
  });

  it("refuses a certificate that is not yet valid", async () => {
    const pair = await issueNodeCertificate(await fixture.authority(), {
      name: "node-2",
      nowMs: Date.now() + 5 * DAY_MS,
    });
    expect(await visit(await fixture.files("early", pair))).not.toContain("FERR");
    await node.refused("notYetValid");
  });

  it("refuses TLS versions older than 1.3", async () => {
    expect(await visit(await fixture.nodeFiles("node-2"), "TLSv1.2")).toMatch(
      /error .*(PROTOCOL_VERSION|ECONNRESET)/i,
    );
    await node.refused("tlsVersion");
  });

  it("closes plaintext connections", async () => {
    for (const text of ["PING\r\n", "GET / HTTP/1.1\r\n\r\n", "*1\r\n$4\r\nPING\r\n"]) {
      const response = await new Promise<string>((resolve) => {
        let received = "";
        const socket = connectTcp(address, () => socket.write(text));
        socket.on("data", (chunk) => (received += chunk.toString("latin1")));
        socket.on("error", () => undefined);
        socket.on("close", () => {
          resolve(received);
        });
      });
      expect(response).not.toContain("FERR");
    }
    expect(node.network.counters.handshakesFailed).toBe(3);
    expect(node.network.refusals.notTls).toBe(3);
  });
});

describe("a node that is dialed", () => {
  it("must have a certificate for the name that was dialed", async () => {
    const addresses = await freeAddresses(["node-1", "node-2", "node-3"]);
    const dialer = await fixture.node("node-1", await fixture.nodeFiles("node-1"), addresses);
    // node-3 listens at node-2's address.
    const wrong = { "node-3": addresses["node-2"], "node-1": addresses["node-1"] };
    const other = await fixture.node("node-3", await fixture.nodeFiles("node-3"), wrong);
    await Promise.all([dialer.network.start(), other.network.start()]);
    await dialer.logged(/does not cover the name \\"node-2\\"/);
    expect(dialer.network.counters.linksOpened).toBe(0);
  });

  it("must have a certificate from the dialer's CA", async () => {
    const addresses = await freeAddresses(NAMES);
    const dialer = await fixture.node("node-1", await fixture.nodeFiles("node-1"), addresses);
    const authority = await createAuthority();
    const pair = await issueNodeCertificate(authority, { name: "node-2" });
    const foreign = await fixture.node(
      "node-2",
      await fixture.files("foreign", pair, authority),
      addresses,
    );
    await Promise.all([dialer.network.start(), foreign.network.start()]);
    expect(await dialer.refused("untrusted")).toMatchObject({ side: "dialed", peer: "node-2" });
    await dialer.logged(/A peer cannot be reached/);
    expect(dialer.network.counters.linksOpened + dialer.network.counters.linksAccepted).toBe(0);
  });

  it("is still reached if the dialing node's certificate files were deleted after that node started", async () => {
    const addresses = await freeAddresses(NAMES);
    const files = await fixture.nodeFiles("node-1");
    const first = await fixture.node("node-1", files, addresses);
    const second = await fixture.node("node-2", await fixture.nodeFiles("node-2"), addresses);
    await first.network.start();
    for (const path of [files.certFile, files.keyFile, files.caFile ?? ""]) {
      rmSync(path);
    }
    await second.network.start();
    const [one, two] = await Promise.all([first.network.form(), second.network.form()]);
    expect(one).toEqual(two);
  });
});
