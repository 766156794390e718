import { randomUUID } from "node:crypto";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { issueNodeCertificate } from "../../../packages/cli/src/certs/index.ts";
import type { TlsFiles } from "../../../packages/node/src/platform/tls/source.ts";
import { genesisOf } from "../../../packages/node/src/cluster/transport/bootstrap/genesis.ts";
import { PeerFixture, freeAddresses } from "./peer-fixture.ts";
import type { TestNode } from "./peer-fixture.ts";
import { RawPeer, helloOf } from "./raw-peer.ts";

const NAMES = ["node-1", "node-2"];
const ANY = "spiffe://example.org/ferrite/*";

let fixture: PeerFixture;
beforeEach(() => {
  fixture = new PeerFixture();
});
afterEach(async () => {
  await fixture.close();
});

/** Issues a certificate without the node's name, as workload identity platforms do. */
async function files(stem: string, ...uris: readonly string[]): Promise<TlsFiles> {
  return fixture.files(
    stem,
    await issueNodeCertificate(await fixture.authority(), { name: "workload", uris }),
  );
}

const id = (segment: string): string => `spiffe://example.org/ferrite/${segment}`;

describe("S31: the peer-allowed-san setting", () => {
  let allowedSan: readonly string[];
  const policy = () => ({ allowedSan, closeExpired: true });

  async function pair(first: TlsFiles, second: TlsFiles): Promise<[TestNode, TestNode]> {
    const addresses = await freeAddresses(NAMES);
    const nodes = [
      await fixture.node("node-1", first, addresses, { policy }),
      await fixture.node("node-2", second, addresses, { policy }),
    ] as const;
    await Promise.all(nodes.map((node) => node.network.start()));
    return [...nodes];
  }

  async function connect(nodes: readonly TestNode[]): Promise<void> {
    await Promise.all(nodes.map((node) => node.network.form()));
    for (const node of nodes) node.network.activate();
    for (const node of nodes) await node.connectedTo(...nodes.filter((other) => other !== node));
  }

  it("admits nodes whose certificates have distinct names that match the setting", async () => {
    allowedSan = [ANY];
    await connect(await pair(await files("a", id("a")), await files("b", id("b"))));
  });

  it("with a {name} placeholder admits each node only under its own name", async () => {
    allowedSan = ["spiffe://example.org/ferrite/{name}"];
    const addresses = await freeAddresses(NAMES);
    const own = await files("a", id("node-1"));
    await expect(
      fixture.node("node-1", await files("b", id("node-2")), addresses, { policy }),
    ).rejects.toThrow(/is not this node's, .*peer-allowed-san allows/);
    const nodes = await pair(own, await files("c", id("node-2")));
    await connect(nodes);
  });

  it("refuses two nodes with the same subject alternative name (SAN), because either could impersonate the other", async () => {
    allowedSan = [ANY];
    const [a, b] = await pair(await files("a", id("same")), await files("b", id("same")));
    expect((await a.refused("wrongIdentity")).text).toMatch(/is this node's own: every node needs/);
    await b.refused("wrongIdentity");
    expect(a.network.counters.linksOpened + a.network.counters.linksAccepted).toBe(0);
  });

  it("refuses at startup a certificate with several matching names, because the node's identity would be ambiguous", async () => {
    allowedSan = [ANY];
    const addresses = await freeAddresses(NAMES);
    await expect(
      fixture.node("node-1", await files("a", id("a"), id("b")), addresses, { policy }),
    ).rejects.toThrow(/2 names that peer-allowed-san allows/);
  });

  it("closes open links that it no longer allows after it has been narrowed", async () => {
    allowedSan = [ANY];
    const nodes = await pair(await files("a", id("a")), await files("b", id("b")));
    await connect(nodes);
    const [a, b] = nodes;
    allowedSan = [id("a")];
    a.network.reviewLinks();
    await a.changed(`disconnected ${b.identity.id}`);
    await b.changed(`disconnected ${a.identity.id}`);
    expect(await a.refused("wrongIdentity")).toMatchObject({ peer: "node-2" });
    allowedSan = [ANY];
    await a.connectedTo(b);
    await b.connectedTo(a);
  });

  it("does not let one allowed node impersonate another (S32)", async () => {
    allowedSan = [ANY];
    const addresses = await freeAddresses([...NAMES, "node-3"]);
    const ids = [...NAMES, "node-3"].map((name) => ({ name, id: randomUUID() }));
    const genesis = genesisOf(
      "token",
      ids.map((each) => ({ ...each, peerAddress: "127.0.0.1:1", clientAddress: "" })),
    );
    const options = { policy, genesis, identity: ids[0] };
    const node = await fixture.node("node-1", await files("a", id("a")), addresses, options);
    await node.network.start();
    const address = addresses["node-1"];
    const hello = (i: number) => helloOf(ids[i].name, ids[i].id, { genesis, active: true });
    const second = await RawPeer.connect(address, await files("b", id("b")), "localhost");
    second.sayHello(hello(1));
    await fixture.eventWaiter.until(() => node.network.counters.linksAccepted === 1);
    const third = await RawPeer.connect(address, await files("c", id("c")), "localhost");
    third.sayHello(hello(1));
    await third.closed;
    expect(third.refusals[0]).toMatchObject({ reason: "wrongCertificate" });
    expect(third.refusals[0].text).toMatch(/"node-2" was known by the name uri:.*\/b .* \/?.*c/);
    const again = await RawPeer.connect(address, await files("b", id("b")), "localhost");
    again.sayHello(hello(2));
    await again.closed;
    expect(again.refusals[0].text).toMatch(/is that of "node-2", and "node-3" comes with it/);
    expect(node.network.counters.linksAccepted).toBe(1);
    expect(node.refusals.map((refusal) => refusal.reason)).toContain("wrongCertificate");
    second.socket.destroy();
  });
});
