import { describe, expect, it } from "vitest";
import { ConfigError } from "../../src/config/config-error.ts";
import { foundersOf } from "../../src/config/founders.ts";
import type { NodeConfig } from "../../src/config/node-config.ts";
import { parseConfig } from "../../src/config/parse-config.ts";
import { Settings } from "../../src/config/settings.ts";

const TLS = {
  "peer-tls-cert-file": "/n.pem",
  "peer-tls-key-file": "/n.key",
  "peer-tls-ca-cert-file": "/ca.pem",
};

function configOf(values: Readonly<Record<string, string>>): NodeConfig {
  const all = { "node-name": "ferrite-0", ...TLS, ...values };
  const flags = Object.entries(all).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "box", workingDirectory: "/srv", isTerminal: false };
  return parseConfig({ flags }, host).config;
}

function refusalOf(values: Readonly<Record<string, string>>): string {
  try {
    configOf(values);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  throw new Error("expected the settings to be refused");
}

describe("seeds", () => {
  it("are host:port addresses, or SRV record names if they have no port", () => {
    const text = "10.0.0.1:16379,[::1]:1 ferrite.example.org:16379,_peer._tcp.ferrite.svc";
    const { seeds } = configOf({ seeds: text });
    expect(seeds).toEqual([
      { kind: "host", host: "10.0.0.1", port: 16379 },
      { kind: "host", host: "::1", port: 1 },
      { kind: "host", host: "ferrite.example.org", port: 16379 },
      { kind: "service", name: "_peer._tcp.ferrite.svc" },
    ]);
  });

  it.each([
    "10.0.0.1",
    "ferrite",
    "ferrite:0",
    "a=10.0.0.1:1",
    "::1",
    "http://a.b",
    "10.0.0",
    "a..b",
  ])("are refused if they are neither an address nor an SRV name: %s", (seed) => {
    expect(refusalOf({ seeds: `a:1,${seed}` })).toContain(
      `"${seed}" is neither host:port nor an SRV record name`,
    );
  });

  it("are limited to 16, and the DNS servers that resolve them are limited to 8 IP addresses", () => {
    const list = (count: number): string =>
      Array.from({ length: count }, (_, i) => `10.0.0.${i}:1`).join(",");
    expect(configOf({ seeds: list(16) }).seeds).toHaveLength(16);
    expect(refusalOf({ seeds: list(17) })).toContain("at most 16 seeds");
    expect(configOf({ "seeds-dns-servers": list(8) }).seedsDnsServers).toHaveLength(8);
    expect(refusalOf({ "seeds-dns-servers": list(9) })).toContain("at most 8 servers");
    expect(refusalOf({ "seeds-dns-servers": "dns.example.org:53" })).toContain("not an IP address");
  });

  it("require peer certificates, as the peers setting does", () => {
    expect(refusalOf({ seeds: "a:1", "peer-tls-cert-file": "" })).toMatch(
      /^--seeds: seeds: are set, and nodes connect to each other only over mutual TLS/,
    );
  });
});

describe("the set of founding members of a cluster", () => {
  const foundersWith = (values: Readonly<Record<string, string>>) => foundersOf(configOf(values));
  const seeds = "ferrite.example.org:16379";

  it("consists by default of the node and its configured peers", () => {
    expect(foundersWith({})).toEqual(["ferrite-0"]);
    expect(foundersWith({ peers: "b=h:2,a=h:1" })).toEqual(["a", "b", "ferrite-0"]);
    expect(foundersWith({ peers: "b=h:2", seeds })).toEqual(["b", "ferrite-0"]);
  });

  it("is unknown to a node that has only seeds", () => {
    expect(foundersWith({ seeds })).toBeNull();
    expect(foundersWith({ "seeds-file": "/seeds" })).toBeNull();
  });

  it.each([
    ["ferrite-0", ["ferrite-0", "ferrite-1", "ferrite-2"]],
    ["ferrite-17", ["ferrite-0", "ferrite-1", "ferrite-2"]],
    ["ferrite-1.ferrite.shop.svc", [0, 1, 2].map((i) => `ferrite-${i}.ferrite.shop.svc`)],
    ["db10", ["db0", "db1", "db2"]],
    ["db02", ["db00", "db01", "db02"]],
  ])(
    "is derived from the count in expected-members and the ordinal in the node's name: %s",
    (name, founders) => {
      expect(foundersWith({ "node-name": name, seeds, "expected-members": "3" })).toEqual(founders);
    },
  );

  it("is the list in expected-members, regardless of peers", () => {
    const named = { "expected-members": "oslo,bergen", peers: "tromso=h:1" };
    expect(foundersWith(named)).toEqual(["bergen", "oslo"]);
  });

  it("is refused if the nodes could derive different sets, or could not find each other", () => {
    expect(refusalOf({ "node-name": "oslo", seeds, "expected-members": "3" })).toMatch(
      /"oslo" does not end in an ordinal: list the names/,
    );
    expect(refusalOf({ "expected-members": "3" })).toContain("needs seeds or peers");
    // With one expected member, a node with an empty disk would form a second cluster.
    expect(refusalOf({ seeds, "expected-members": "1" })).toContain("between 2 and 16");
    expect(refusalOf({ seeds, "expected-members": "17" })).toContain("between 2 and 16");
    const alone = { seeds, "expected-members": "a", dir: "/data" };
    expect(refusalOf(alone)).toContain("needs founded-file");
    expect(refusalOf({ ...alone, "founded-file": "/data/founded" })).toContain("outside dir");
    expect(foundersWith({ ...alone, "founded-file": "/etc/founded" })).toEqual(["a"]);
    expect(refusalOf({ seeds, "expected-members": "a,b,a" })).toContain('"a" is named twice');
    expect(refusalOf({ seeds, "expected-members": "a,b=c" })).toContain(
      '"b=c" is not a valid node name',
    );
  });
});

describe("join-token", () => {
  const TOKEN = "0123456789abcdef";

  it("must have at least 16 characters, and never appears in a reply or an error", async () => {
    expect(refusalOf({ "join-token": TOKEN.slice(1) })).toMatch(/at least 16 characters/);
    expect(refusalOf({ "join-token": TOKEN.slice(1) })).not.toContain(TOKEN.slice(1));
    const settings = new Settings(configOf({ "join-token": TOKEN }));
    expect(JSON.stringify(settings.match(["*"]))).not.toContain(TOKEN);
    expect(settings.get("join-token")).toBe("(redacted)");
  });
});
