/**
 * Unauthorized connections to the peer port: with a client certificate from the same CA, with none, or with one from another CA. Every
 * refusal is counted, logged and audited, no link is lost, and no certificate crashes a node (S30 to S32).
 */
import { createSecureContext, type ConnectionOptions } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  DAY_MS,
  SERVER_AUTH,
  dnsName,
  makeAuthority,
  makeCertificate,
  pem,
} from "../../../packages/node/test/platform/tls/certificate-maker.ts";
import {
  COMMON_NAME,
  attribute,
  nameOf,
  sequence,
  set,
  utf8,
} from "../../../packages/node/test/platform/tls/der-maker.ts";
import { until } from "../../e2e/harness/cluster.ts";
import { RawClient } from "../../e2e/harness/raw-client.ts";
import { RawPeer, helloOf } from "../../e2e/peers/raw-peer.ts";
import { attempt } from "./support/attempt.ts";
import type { ClientFiles } from "./support/test-authority.ts";
import { sClient, skipOpenssl } from "./support/openssl.ts";
import { TlsCluster } from "./tls-cluster.ts";

const NODES = [0, 1, 2];
const MUTATIONS = 150;

let cluster: TlsCluster;

beforeAll(async () => {
  cluster = await TlsCluster.start({
    settings: { "audit-repeat-limit": "0", "tls-auth-clients": "optional" },
  });
});
afterAll(async () => {
  await cluster?.close();
});

interface BadPeer {
  readonly what: string;
  readonly reason: string;
  readonly make: () => ClientFiles | null;
  readonly words?: readonly string[];
}

const BAD_PEERS: readonly BadPeer[] = [
  { what: "no certificate", reason: "missing", make: () => null },
  {
    what: "a client certificate from the same CA",
    reason: "wrongUse",
    make: () => cluster.pki.client("node1", { dnsNames: ["node1"] }),
  },
  {
    what: "a server-only certificate from the same CA",
    reason: "wrongUse",
    make: () => cluster.pki.files(cluster.pki.node("node1", { usages: [SERVER_AUTH] })),
  },
  {
    what: "a node's certificate that has expired",
    reason: "expired",
    make: () => cluster.pki.files(cluster.pki.node("node1", { untilMs: Date.now() - 1000 })),
  },
  {
    what: "a node's certificate that is not valid yet",
    reason: "notYetValid",
    make: () => cluster.pki.files(cluster.pki.node("node1", { fromMs: Date.now() + DAY_MS })),
  },
  {
    what: "a node's certificate of another cluster",
    reason: "untrusted",
    make: () =>
      cluster.pki.files(cluster.pki.node("node1", { issuer: makeAuthority("Another cluster") })),
  },
  {
    what: "a node's certificate from another CA with the same name",
    reason: "untrusted",
    make: () =>
      cluster.pki.files(cluster.pki.node("node1", { issuer: makeAuthority("Test authority") })),
  },
  {
    what: "TLS 1.2, whatever its certificate",
    reason: "tlsVersion",
    make: () => cluster.pki.files(cluster.pki.node("node1")),
    words: ["-tls1_2"],
  },
];

function refusals(node: number, reason: string): Promise<number> {
  return cluster.metric(node, "ferrite_peer_refusals_total", { reason });
}

async function isReported(node: number, reason: string): Promise<void> {
  await until("the refusal is logged", () =>
    cluster
      .log(node)
      .some((line) => line.msg === "A peer was refused" && line["reason"] === reason),
  );
  await until("the refusal is audited", () =>
    cluster.audit(node).some(({ action }) => action === `peer.refused.${reason}`),
  );
}

describe("an unauthorized connection to the peer port (S31)", () => {
  it.skipIf(skipOpenssl).each(BAD_PEERS)(
    "with $what is refused by every node, which counts, logs and audits the reason (S31)",
    async ({ reason, make, words = [] }) => {
      const client = make();
      for (const node of NODES) {
        const before = await refusals(node, reason);
        const { text } = await sClient(cluster.base.nodes[node].peerPort, {
          client,
          words,
          input: "PING\r\n",
        });
        expect(text).not.toContain("PONG");
        await until("it is counted", async () => (await refusals(node, reason)) === before + 1);
        await isReported(node, reason);
      }
    },
  );

  it("cannot use one member's valid certificate to impersonate another member (S32, S31)", async () => {
    const files = cluster.pki.files(cluster.pki.node("node2"));
    const { peerPort } = cluster.base.nodes[0];
    const peer = await RawPeer.connect(`127.0.0.1:${peerPort}`, files, "localhost");
    peer.sayHello(helloOf("node3", "11111111-1111-4111-8111-111111111111"));
    await peer.closed;
    expect(peer.refusals.map(({ reason }) => reason)).toEqual(["wrongCertificate"]);
    expect(peer.hellos).toEqual([]);
    expect(await refusals(0, "wrongCertificate")).toBe(1);
    await isReported(0, "wrongCertificate");
  });

  it("with a member's valid certificate but another node ID is refused (S31)", async () => {
    const files = cluster.pki.files(cluster.pki.node("node2"));
    const { peerPort } = cluster.base.nodes[0];
    const peer = await RawPeer.connect(`127.0.0.1:${peerPort}`, files, "localhost");
    peer.sayHello(helloOf("node2", "11111111-1111-4111-8111-111111111111"));
    await peer.closed;
    expect(peer.refusals).toHaveLength(1);
    expect(peer.hellos).toEqual([]);
  });

  it("in plaintext gets no reply, and is counted as notTls (S38)", async () => {
    for (const node of NODES) {
      const client = await RawClient.connect(cluster.base.nodes[node].peerPort);
      await client.send("PING\r\n");
      await client.isClosedByServer();
      expect(client.received).not.toContain("PONG");
      await until("it is counted", async () => (await refusals(node, "notTls")) === 1);
    }
  });
});

describe("every node survives a certificate (S30)", () => {
  const hostile: readonly (readonly [string, () => ConnectionOptions])[] = [
    [
      "no subject and no issuer",
      () => {
        const made = makeCertificate({ subject: sequence() });
        return { cert: made.pem, key: made.keyPem };
      },
    ],
    [
      "no subject, from the trusted CA",
      () => cluster.pki.files(cluster.pki.node("node1", { subject: sequence() })).options,
    ],
    [
      "names full of control characters",
      () => {
        const subject = sequence(set(attribute(COMMON_NAME, utf8('a\0\r\n"},{\u202e'))));
        const made = makeCertificate({ subject, dnsNames: ["node1\0.evil", "a\r\nb"] });
        return { cert: made.pem, key: made.keyPem };
      },
    ],
    [
      "thousands of names",
      () => {
        const names = Array.from({ length: 3000 }, (_, at) => dnsName(`n${at}`));
        const made = makeCertificate({ alternativeNames: sequence(...names) });
        return { cert: made.pem, key: made.keyPem };
      },
    ],
    [
      "an expiry in the year 9999",
      () => {
        const made = makeCertificate({ subject: nameOf("x"), untilMs: 253_402_300_799_000 });
        return { cert: made.pem, key: made.keyPem };
      },
    ],
  ];

  /** Connects to each of the node's ports that verifies certificates. */
  async function connectToEachPort(node: number, options: ConnectionOptions): Promise<void> {
    for (const port of [cluster.tlsPorts[node], cluster.base.nodes[node].peerPort]) {
      await attempt(port, { ...options, rejectUnauthorized: false });
    }
  }

  it.each(hostile)(
    "that has %s, on the TLS port and on the peer port (S30)",
    async (_what, make) => {
      for (const node of NODES) {
        await connectToEachPort(node, make());
        expect(cluster.base.isRunning(node)).toBe(true);
        expect(await cluster.admin(node, "PING")).toBe("PONG");
      }
    },
  );

  it("that has a flipped bit at one of many positions, on the TLS port and on the peer port (S30)", async () => {
    const made = cluster.pki.client("alice", { dnsNames: ["alice"] }).made;
    let shown = 0;
    for (let at = 0; at < MUTATIONS; at++) {
      const bytes = Buffer.from(made.der);
      const position = Math.floor((at * bytes.length) / MUTATIONS);
      bytes[position] ^= 1 << (at % 8);
      const options = { cert: pem("CERTIFICATE", bytes), key: made.keyPem };
      if (!isLoadable(options)) continue;
      shown++;
      await connectToEachPort(at % NODES.length, options);
    }
    // Not every mutation is tested, because OpenSSL refuses to send a certificate that it cannot parse.
    expect(shown).toBeGreaterThan(MUTATIONS / 4);
    for (const node of NODES) {
      expect(cluster.base.isRunning(node)).toBe(true);
      expect(await cluster.admin(node, "PING")).toBe("PONG");
    }
  });

  function isLoadable(options: { readonly cert: string; readonly key: string }): boolean {
    try {
      createSecureContext(options);
      return true;
    } catch {
      return false;
    }
  }
});

it("after all these unauthorized connections, no peer link was lost, and a write reaches every node (S31)", async () => {
  await cluster.admin(0, "SET", "whole", "yes");
  for (const node of NODES) {
    await until(
      "the node has the write",
      async () => (await cluster.admin(node, "GET", "whole")) === "yes",
    );
    expect(await cluster.metric(node, "ferrite_peer_links_lost_total")).toBe(0);
  }
});
