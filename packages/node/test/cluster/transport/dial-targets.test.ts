import { describe, expect, it } from "vitest";
import { DialAddresses } from "../../../src/cluster/transport/dialing/dial-addresses.ts";
import { MEMBERS_MAX } from "../../../src/cluster/transport/codec/hello.ts";
import { DialTargets } from "../../../src/cluster/transport/dialing/dial-targets.ts";

const member = (name: string, id = `id-${name}`) => ({
  id,
  name,
  peerAddress: `${name}.table:1`,
  clientAddress: "",
});
const hint = (name: string, peerAddress = `${name}.heard:1`) => ({
  id: `id-${name}`,
  name,
  peerAddress,
});

function tableOf(names: readonly string[], peers: readonly string[] = []): DialTargets {
  const configured = peers.map((name) => ({ name, address: `${name}.configured:1` }));
  const table = new DialTargets(member("a"), configured);
  const nobody = { welcome: [], removed: [], featureLevel: 0 };
  table.set({ members: names.map((name) => member(name)), ...nobody });
  return table;
}

const namesOf = (table: DialTargets): string[] =>
  table
    .targets()
    .map(({ name }) => name)
    .toSorted();

describe("the peers of a node", () => {
  it("are the other members, the configured peers, and the nodes that a trusted peer vouches for by reporting their addresses", () => {
    const table = tableOf(["a", "b"], ["c"]);
    expect(namesOf(table)).toEqual(["b", "c"]);
    table.vouch("b", [hint("b"), hint("d"), hint("a")]);
    expect(namesOf(table)).toEqual(["b", "c", "d"]);
    table.vouch("d", [hint("e")]);
    expect(namesOf(table)).toEqual(["b", "c", "d", "e"]);
    const trusted = ["a", "b", "c", "d", "e", "f"].filter((name) => table.isTrusted(name));
    expect(trusted).toEqual(["b", "c", "d", "e"]);
  });

  it("exclude nodes that are no longer vouched for, or that only an untrusted node vouches for", () => {
    const table = tableOf(["a", "b"]);
    table.vouch("b", [hint("d")]);
    table.vouch("d", [hint("e")]);
    expect(table.vouch("b", [hint("b")])).toBe(true);
    expect(namesOf(table)).toEqual(["b"]);
    // Node d is trusted again, but e does not return: what d reported was forgotten when d lost the trust.
    table.vouch("b", [hint("d")]);
    expect(namesOf(table)).toEqual(["b", "d"]);
    table.vouch("x", [hint("y")]);
    expect(namesOf(table)).toEqual(["b", "d"]);
  });

  it("are marked as unknown if they are configured but the existing cluster does not list them", () => {
    const unknownPeers = (table: DialTargets): string[] =>
      table.targets().flatMap(({ name, isUnknownPeer }) => (isUnknownPeer ? [name] : []));
    expect(unknownPeers(new DialTargets(member("a"), [{ name: "c", address: "c:1" }]))).toEqual([]);
    const table = tableOf(["a", "b"], ["b", "c"]);
    expect(unknownPeers(table)).toEqual(["c"]);
    table.vouch("b", [hint("c")]);
    expect(unknownPeers(table)).toEqual([]);
  });

  it("exclude a removed member, even if another removed member had vouched for it", () => {
    const table = tableOf(["a", "b", "founder", "later"], ["b", "founder"]);
    table.vouch("founder", [hint("b"), hint("founder"), hint("later"), hint("unheard")]);
    const removed = ["id-founder", "id-later"];
    table.set({ members: [member("a"), member("b")], welcome: [], removed, featureLevel: 0 });
    expect(table.isTrusted("later")).toBe(false);
    expect(table.targets()).toMatchObject([
      { name: "b", isUnknownPeer: false },
      { name: "founder", isUnknownPeer: true },
      { name: "unheard", isUnknownPeer: false },
    ]);
  });

  it("include, while it joins, a node found through the seed addresses until that node's own ID is removed, and a founding member until its name is removed", () => {
    const table = new DialTargets(member("a", "later-a"), [], ["a", "b", "c"]);
    const apply = (names: string[], removed: string[]): void =>
      table.set({
        members: names.map((name) => member(name)),
        welcome: [],
        removed,
        featureLevel: 0,
      });
    table.find("b", "later-b");
    table.vouch("b", [hint("d")]);
    apply(["a", "b", "c"], []);
    apply(["a"], ["id-b", "id-c"]);
    expect(namesOf(table)).toEqual(["b", "d"]);
    apply(["a"], ["id-b", "id-c", "later-b"]);
    expect(namesOf(table)).toEqual([]);
  });

  it("exclude a removed member, even if it claimed a different node ID when it was found through the seed addresses", () => {
    const table = tableOf(["a", "b"]);
    table.find("b", "made-up");
    table.set({ members: [member("a")], welcome: [], removed: ["id-b"], featureLevel: 0 });
    expect(table.isTrusted("b")).toBe(false);
  });

  it("are dialled at the configured address first, then at the member table's address, then at addresses that other peers reported", () => {
    const table = tableOf(["a", "b"], ["b"]);
    table.vouch("b", [hint("b")]);
    expect(table.targets()[0]).toEqual({
      name: "b",
      id: "id-b",
      addresses: { configured: "b.configured:1", others: ["b.table:1", "b.heard:1"] },
      isUnknownPeer: false,
    });
  });

  it("are limited in number, however many nodes the other peers vouch for", () => {
    const table = tableOf(["a", "b"]);
    const voucher = (i: number): string => (i === 0 ? "b" : `v${i - 1}-0`);
    for (let i = 0; i < 10; i++) {
      const names = Array.from({ length: MEMBERS_MAX }, (_, at) => hint(`v${i}-${at}`));
      table.vouch(voucher(i), names);
    }
    expect(table.targets().length).toBeLessThanOrEqual(4 * MEMBERS_MAX);
    expect(table.targets().length).toBeGreaterThan(3 * MEMBERS_MAX);
  });

  it("are reported as changed only if a peer vouches for a new node or a new address", () => {
    const table = tableOf(["a", "b"]);
    expect(table.vouch("b", [hint("c")])).toBe(true);
    expect(table.vouch("b", [hint("c")])).toBe(false);
    expect(table.vouch("b", [hint("c", "elsewhere:2")])).toBe(true);
  });
});

describe("the addresses of a peer (O05)", () => {
  const known = { configured: "configured:1", others: ["table:1", "heard:1"] };

  it("are listed without duplicates in this order: the last address that worked, the configured address, the address that the peer announced, and the rest", () => {
    const addresses = new DialAddresses(known);
    expect(addresses.all()).toEqual(["configured:1", "table:1", "heard:1"]);
    expect(addresses.say("said:1")).toBe(true);
    addresses.itWorked("heard:1");
    expect(addresses.all()).toEqual(["heard:1", "configured:1", "said:1", "table:1"]);
    addresses.setKnown({ configured: null, others: ["new:1"] });
    expect(addresses.all()).toEqual(["heard:1", "said:1", "new:1"]);
  });

  it("count as new only the first time that the peer announces them, and are ignored if they are invalid", () => {
    const addresses = new DialAddresses(known);
    expect([addresses.say("said:1"), addresses.say("said:1")]).toEqual([true, false]);
    for (const text of ["", "nonsense", "host:0"]) expect(addresses.say(text)).toBe(false);
    expect(new DialAddresses({ configured: "h:0", others: ["", "x:1"] }).all()).toEqual(["x:1"]);
  });

  it("are limited to sixteen", () => {
    const others = Array.from({ length: 40 }, (_, i) => `h${i}:1`);
    expect(new DialAddresses({ configured: null, others }).all()).toEqual(others.slice(0, 16));
  });
});
