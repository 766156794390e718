import { X509Certificate } from "node:crypto";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createAuthority, issueNodeCertificate } from "../../../packages/cli/src/certs/index.ts";
import type { CertificatePair } from "../../../packages/cli/src/certs/index.ts";
import type { TlsFiles } from "../../../packages/node/src/platform/tls/source.ts";
import { withList, writeAuthorities, writeList, writeOwn } from "./changing-files.ts";
import { MessageFlow } from "./message-flow.ts";
import { PeerFixture, freeAddresses } from "./peer-fixture.ts";
import type { NodeChanges, TestNode } from "./peer-fixture.ts";

const NAMES = ["node-1", "node-2", "node-3"];
const DAY_MS = 24 * 60 * 60 * 1000;
/**
 * The lifetime of a short-lived certificate. It allows for expiry times that are rounded to seconds, and for establishing the links
 * first.
 */
const SHORT_LIFE_MS = 12_000;

let fixture: PeerFixture;
beforeEach(() => {
  fixture = new PeerFixture();
});
afterEach(async () => {
  await fixture.close();
});

interface Cluster {
  readonly nodes: readonly TestNode[];
  readonly files: readonly TlsFiles[];
}

/** Starts connected nodes with the given certificate files. After a reload, they renew their links without delay. */
async function clusterOf(files: readonly TlsFiles[], changes: NodeChanges = {}): Promise<Cluster> {
  const addresses = await freeAddresses(NAMES);
  const nodes: TestNode[] = [];
  for (const [i, own] of files.entries()) {
    const limits = { linkRenewalMs: 50 };
    nodes.push(await fixture.node(NAMES[i], own, addresses, { limits, ...changes }));
  }
  await Promise.all(nodes.map((node) => node.network.start()));
  await Promise.all(nodes.map((node) => node.network.form()));
  for (const node of nodes) node.network.activate();
  for (const node of nodes) await node.connectedTo(...nodes.filter((other) => other !== node));
  return { nodes, files };
}

async function plainCluster(): Promise<Cluster> {
  const files: TlsFiles[] = [];
  for (const name of NAMES) files.push(await fixture.nodeFiles(name));
  return clusterOf(files);
}

async function shortLived(name: string): Promise<CertificatePair> {
  const nowMs = Date.now() - DAY_MS + SHORT_LIFE_MS;
  return issueNodeCertificate(await fixture.authority(), { name, days: 1, nowMs });
}

/**
 * Resolves when all links use the certificates with the given expiry times. Each new certificate must expire later than the one it
 * replaces, because a node reports only the earliest expiry among its links to a peer.
 */
async function seenEverywhere(
  nodes: readonly TestNode[],
  expiries: ReadonlyMap<string, number>,
): Promise<void> {
  await fixture.eventWaiter.until(() =>
    nodes.every((node) =>
      node.network
        .certificateExpiries()
        .every(({ peer, validUntilMs }) => validUntilMs === expiries.get(peer)),
    ),
  );
}

function expiryOf(pair: CertificatePair): number {
  return new X509Certificate(pair.certificatePem).validToDate.getTime();
}

describe("S33: certificate rotation while links are open", () => {
  it("loses no message in two rotations on every node, and every link then uses the newest certificate", async () => {
    const { nodes, files } = await plainCluster();
    const flow = new MessageFlow(nodes, fixture.eventWaiter);
    flow.start();
    const expiries = new Map<string, number>();
    for (const days of [400, 500]) {
      for (const [i, node] of nodes.entries()) {
        const name = NAMES[i];
        const pair = await issueNodeCertificate(await fixture.authority(), { name, days });
        expiries.set(name, expiryOf(pair));
        writeOwn(files[i], pair);
        expect(await node.reload()).toMatchObject({ result: "changed" });
      }
      await seenEverywhere(nodes, expiries);
    }
    expect(await flow.finish()).toEqual([]);
    expect(flow.refused).toBe(0);
    for (const node of nodes) {
      expect(node.network.counters.linksLost).toBe(0);
      expect(node.network.certificateExpiries()).toHaveLength(2);
      expect(node.refusals).toEqual([]);
    }
  });

  it("to a certificate that the peers do not trust makes them refuse new links, while the old links stay open", async () => {
    const { nodes, files } = await plainCluster();
    const [a, b] = nodes as [TestNode, TestNode, TestNode];
    const flow = new MessageFlow(nodes, fixture.eventWaiter);
    flow.start();
    const foreign = await createAuthority();
    writeAuthorities(files[0], await fixture.authority(), foreign);
    writeOwn(files[0], await issueNodeCertificate(foreign, { name: "node-1" }));
    expect(await a.reload()).toMatchObject({ result: "changed" });
    await b.refused("untrusted");
    expect(await flow.finish()).toEqual([]);
    expect(a.network.counters.linksRenewed).toBe(0);
    expect(b.network.counters.linksLost + a.network.counters.linksLost).toBe(0);
  });

  it("to an invalid certificate is refused, and the old one stays in use", async () => {
    const { nodes, files } = await plainCluster();
    const [a, b] = nodes as [TestNode, TestNode, TestNode];
    const other = await issueNodeCertificate(await fixture.authority(), { name: "node-2" });
    writeOwn(files[0], other);
    expect(await a.reload()).toMatchObject({ result: "refused" });
    expect(a.network.connected(b.identity.id)).toBe(true);
    expect(a.network.counters.linksRenewed).toBe(0);
  });
});

describe("S34: CA rotation", () => {
  it("loses no message when the nodes rotate one at a time, in mixed order, and trust both CAs in between", async () => {
    const { nodes, files } = await plainCluster();
    const old = await fixture.authority();
    const fresh = await createAuthority();
    const flow = new MessageFlow(nodes, fixture.eventWaiter);
    const expiries = new Map<string, number>();
    flow.start();
    const change = async (i: number, write: (files: TlsFiles) => void): Promise<void> => {
      write(files[i]);
      expect(await nodes[i]?.reload()).toMatchObject({ result: "changed" });
    };
    for (const i of [2, 0, 1]) {
      await change(i, (own) => {
        writeAuthorities(own, old, fresh);
      });
    }
    for (const i of [1, 2, 0]) {
      const name = NAMES[i];
      const pair = await issueNodeCertificate(fresh, { name, days: 400 + i });
      expiries.set(name, expiryOf(pair));
      await change(i, (own) => {
        writeOwn(own, pair);
      });
    }
    await seenEverywhere(nodes, expiries);
    for (const i of [0, 2, 1]) {
      await change(i, (own) => {
        writeAuthorities(own, fresh);
      });
    }
    const before = flow.sent;
    await fixture.eventWaiter.until(() => flow.sent > before + 20);
    expect(await flow.finish()).toEqual([]);
    expect(flow.refused).toBe(0);
    for (const node of nodes) {
      expect(node.refusals).toEqual([]);
      expect(node.network.counters.linksLost).toBe(0);
    }
  });
});

describe("S34: a node whose certificate is revoked", () => {
  it("loses its links in both directions at once, and reconnects when its certificate is removed from the revocation list", async () => {
    const authority = await fixture.authority();
    const pairs: CertificatePair[] = [];
    const files: (TlsFiles & { readonly crlFile: string })[] = [];
    for (const name of NAMES) {
      const pair = await issueNodeCertificate(authority, { name });
      pairs.push(pair);
      const stem = `${fixture.directory}/${name}`;
      files.push(await withList(stem, await fixture.files(name, pair), authority));
    }
    const { nodes } = await clusterOf(files);
    const [a, b, c] = nodes as [TestNode, TestNode, TestNode];
    for (const i of [0, 1]) {
      await writeList(files[i], authority, [pairs[2]]);
    }
    await Promise.all([a.reload(), b.reload()]);
    for (const node of [a, b]) {
      await node.changed(`disconnected ${c.identity.id}`);
      expect(await node.refused("revoked")).toMatchObject({ peer: "node-3" });
      expect(node.network.connected(c.identity.id)).toBe(false);
    }
    await c.changed(`disconnected ${a.identity.id}`);
    await c.changed(`disconnected ${b.identity.id}`);
    expect(c.logText).toMatch(/A peer refuses this node .*wrongCertificate/);
    // New links are refused too, whichever side dials.
    await fixture.eventWaiter.until(() => a.network.refusals.revoked >= 4);
    expect(a.network.connected(b.identity.id)).toBe(true);
    expect(a.network.counters.linksLost).toBe(1);
    for (const i of [0, 1]) await writeList(files[i], authority, []);
    await Promise.all([a.reload(), b.reload()]);
    await a.connectedTo(c);
    await c.connectedTo(a, b);
  });
});

describe("a certificate that expires while a link is open", () => {
  async function withShortLife(changes: NodeChanges = {}): Promise<Cluster> {
    const files: TlsFiles[] = [];
    for (const name of NAMES.slice(0, 2)) files.push(await fixture.nodeFiles(name));
    files.push(await fixture.files("node-3", await shortLived("node-3")));
    return clusterOf(files, changes);
  }

  it("closes the link on both sides, and the certificate's owner logs that it cannot dial any peer", async () => {
    const { nodes } = await withShortLife();
    const [a, b, c] = nodes as [TestNode, TestNode, TestNode];
    await Promise.all([
      a.changed(`disconnected ${c.identity.id}`),
      b.changed(`disconnected ${c.identity.id}`),
      c.changed(`disconnected ${a.identity.id}`),
    ]);
    expect(await c.refused("ownExpired")).toMatchObject({ text: /./ });
    await c.logged(/no peer can be dialed until there is a new one/);
    expect(a.network.connected(b.identity.id)).toBe(true);
    await a.refused("expired");
  });

  it("causes no lost message if it was renewed in time", async () => {
    const { nodes, files } = await withShortLife({
      limits: { linkRenewalMs: 10_000 },
    });
    const [a, , c] = nodes as [TestNode, TestNode, TestNode];
    const flow = new MessageFlow(nodes, fixture.eventWaiter);
    flow.start();
    const pair = await issueNodeCertificate(await fixture.authority(), { name: "node-3" });
    writeOwn(files[2], pair);
    expect(await c.reload()).toMatchObject({ result: "changed" });
    const endMs = Date.now() + SHORT_LIFE_MS;
    await fixture.eventWaiter.until(() => Date.now() > endMs);
    expect(await flow.finish()).toEqual([]);
    expect(flow.refused).toBe(0);
    expect(a.network.certificateExpiries()).toContainEqual({
      peer: "node-3",
      validUntilMs: expiryOf(pair),
    });
    for (const node of nodes) expect(node.refusals).toEqual([]);
  });

  it("does not close the link if tls-close-expired is off", async () => {
    const policy = () => ({ allowedSan: [], closeExpired: false });
    const { nodes } = await withShortLife({ policy });
    const [a, , c] = nodes as [TestNode, TestNode, TestNode];
    const flow = new MessageFlow(nodes, fixture.eventWaiter);
    flow.start();
    const endMs = Date.now() + SHORT_LIFE_MS + 1500;
    await fixture.eventWaiter.until(() => Date.now() > endMs);
    expect(await flow.finish()).toEqual([]);
    expect(a.network.connected(c.identity.id)).toBe(true);
  });
});
