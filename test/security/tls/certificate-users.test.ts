/**
 * Authentication by client certificate (S30, F86). The certificate must have exactly one name of the configured kind, and that user
 * must exist. Otherwise the client is refused, and never falls back to the default user.
 */
import { X509Certificate } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { dnsName } from "../../../packages/node/test/platform/tls/certificate-maker.ts";
import {
  COMMON_NAME,
  attribute,
  der,
  nameOf,
  sequence,
  set,
  utf8,
} from "../../../packages/node/test/platform/tls/der-maker.ts";
import { until } from "../../e2e/harness/cluster.ts";
import type { RespClient, RespValue } from "../../e2e/harness/resp-client.ts";
import type { ClientFiles } from "./support/test-authority.ts";
import { TlsCluster } from "./tls-cluster.ts";

const NODES = [0, 1, 2];
const ORGANIZATION = "2.5.4.10";
const T61 = 0x14;
const BMP = 0x1e;
const NO_SUCH_USER =
  "-NOAUTH the user of this client's certificate does not exist or may not be used";

const uri = (text: string): Buffer => der(0x86, Buffer.from(text, "latin1"));
const email = (text: string): Buffer => der(0x81, Buffer.from(text, "latin1"));
const commonName = (value: Buffer): Buffer => set(attribute(COMMON_NAME, value));

let cluster: TlsCluster;

beforeAll(async () => {
  cluster = await TlsCluster.start({
    settings: { "tls-auth-clients-user": "CN", "audit-repeat-limit": "0" },
  });
  for (const user of [
    "alice",
    "bob",
    "jürgen",
    "alice.example.org",
    "alice@example.org",
    "spiffe://example.org/alice",
  ]) {
    await cluster.admin(0, "ACL", "SETUSER", user, "on", ">password", "~*", "+@all");
  }
  await cluster.admin(0, "ACL", "SETUSER", "sleeper", "off", ">password", "~*", "+@all");
  await allNodesKnow("sleeper");
});
afterAll(async () => {
  await cluster?.close();
});

async function allNodesKnow(user: string, isThere = true): Promise<void> {
  await until(`all nodes know of ${user}`, async () => {
    const lists = await Promise.all(NODES.map((node) => cluster.admin(node, "ACL", "USERS")));
    return lists.every((list) => (list as readonly string[]).includes(user) === isThere);
  });
}

async function whoIs(node: number, { options }: ClientFiles): Promise<RespValue> {
  const client = await cluster.connect(node, options);
  try {
    return await client.call("ACL", "WHOAMI");
  } finally {
    client.close();
  }
}

/** Expects that every node refuses the client with this error, and records that in INFO, ACL LOG and the audit log. */
async function expectRefused(client: ClientFiles, words: string | RegExp): Promise<void> {
  for (const node of NODES) {
    const before = await denials(node);
    const recorded = refusals(node, client).length;
    const reply = await cluster.attempt(node, client.options, "ACL WHOAMI\r\n");
    if (typeof words === "string") expect(reply).toBe(words);
    else expect(reply).toMatch(words);
    expect(await denials(node)).toBe(before + 1);
    const [entry] = (await cluster.admin(node, "ACL", "LOG", "1")) as readonly RespValue[][];
    expect(entry).toContain("tls-cert");
    await until("the event is audited", () => refusals(node, client).length === recorded + 1);
    expect(refusals(node, client).at(-1)).toMatchObject({
      method: "certificate",
      client: { tls: true, cert_serial: serialOf(client) },
    });
  }
}

async function denials(node: number): Promise<number> {
  return Number((await cluster.base.info(node, "stats")).get("acl_access_denied_tls_cert"));
}

function refusals(node: number, client: ClientFiles): ReturnType<TlsCluster["audit"]> {
  return cluster
    .audit(node)
    .filter(
      (each) => each.action === "auth.refused" && each.client?.cert_serial === serialOf(client),
    );
}

function serialOf({ made }: ClientFiles): string {
  const hex = made.serial.toString(16).toUpperCase();
  return hex.length % 2 === 0 ? hex : `0${hex}`;
}

describe("a client certificate's common name (S30, F86)", () => {
  it("authenticates a client from its first command on every node, and the audit log names the certificate (F86, S50)", async () => {
    const alice = cluster.pki.client("alice");
    const fingerprint = new X509Certificate(alice.made.pem).fingerprint256.replaceAll(":", "");
    for (const node of NODES) {
      expect(await whoIs(node, alice)).toBe("alice");
      await until("the event is audited", () =>
        cluster.audit(node).some(({ action, user, method, client }) => {
          return (
            action === "auth.accepted" &&
            user === "alice" &&
            method === "certificate" &&
            client?.cert_serial === serialOf(alice) &&
            client.cert === fingerprint
          );
        }),
      );
    }
  });

  it("identifies the same user whether it is encoded as UTF8String or as BMPString", async () => {
    const wide = Buffer.from("jürgen", "utf16le").swap16();
    for (const value of [utf8("jürgen"), der(BMP, wide)]) {
      const client = cluster.pki.client("", { subject: sequence(commonName(value)) });
      expect(await whoIs(1, client)).toBe("jürgen");
    }
  });

  const ambiguous: readonly (readonly [string, Buffer])[] = [
    ["an embedded NUL byte", sequence(commonName(utf8("alice\0.evil.example")))],
    ["an embedded line break", sequence(commonName(utf8("alice\r\n")))],
    ["two common names", sequence(commonName(utf8("bob")), commonName(utf8("alice")))],
    ["the same common name twice", sequence(commonName(utf8("alice")), commonName(utf8("alice")))],
    [
      "another attribute in the same RDN",
      sequence(set(attribute(COMMON_NAME, utf8("alice")), attribute(ORGANIZATION, utf8("x")))),
    ],
    [
      "two common names in one RDN",
      sequence(set(attribute(COMMON_NAME, utf8("alice")), attribute(COMMON_NAME, utf8("bob")))),
    ],
    ["a T61String", sequence(commonName(der(T61, Buffer.from("alice"))))],
    [
      "a BMPString with a NUL character",
      sequence(commonName(der(BMP, Buffer.from("alice\0", "utf16le").swap16()))),
    ],
    ["a subject that has no common name", sequence(set(attribute(ORGANIZATION, utf8("alice"))))],
    ["an empty subject", sequence()],
  ];
  it.each(ambiguous)("is refused on every node with %s (S30)", async (_what, subject) => {
    const client = cluster.pki.client("", { subject });
    await expectRefused(client, /^-NOAUTH this certificate names no user: /);
  });

  it.each([
    ["that does not exist", "mallory"],
    ["in different letter case", "Alice"],
    ["followed by text that looks like a second name", "alice, CN=bob"],
    ["with a trailing space", "alice "],
    ["that is disabled", "sleeper"],
  ])(
    "of a user %s is refused on every node, with the same error (S30, S14)",
    async (_what, name) => {
      await expectRefused(cluster.pki.client(name), NO_SUCH_USER);
    },
  );

  it('authenticates a client as the default user only if it is "default" (S30)', async () => {
    const defaultUser = cluster.pki.client("default");
    for (const node of NODES) expect(await whoIs(node, defaultUser)).toBe("default");
    const logins = NODES.flatMap((node) => cluster.audit(node)).filter(
      ({ action, user, client }) =>
        action === "auth.accepted" && user === "default" && client?.tls === true,
    );
    expect(logins.every(({ client }) => client?.cert_serial === serialOf(defaultUser))).toBe(true);
  });
});

describe("subject alternative names (S30, F86)", () => {
  const alternatives = (...names: readonly Buffer[]): ClientFiles =>
    cluster.pki.client("", {
      subject: nameOf("bob"),
      alternativeNames: sequence(...names),
    });

  const kinds: readonly (readonly [
    string,
    () => ClientFiles,
    string,
    () => readonly ClientFiles[],
  ])[] = [
    [
      "SAN-URI",
      () => alternatives(uri("spiffe://example.org/alice"), dnsName("bob")),
      "spiffe://example.org/alice",
      () => [
        alternatives(uri("spiffe://example.org/alice"), uri("spiffe://example.org/bob")),
        alternatives(dnsName("bob")),
        alternatives(uri("spiffe://example.org/alice\0x")),
        alternatives(uri("spiffe://example.org//alice")),
        alternatives(uri("spiffe://example.org/../alice")),
        alternatives(uri("spiffe://EXAMPLE.org/alice")),
        alternatives(uri("spiffe://example.org:80/alice")),
        alternatives(uri("spiffe://example.org/%61lice")),
        alternatives(uri("spiffe://example.org/alice, URI:spiffe://example.org/bob")),
      ],
    ],
    [
      "SAN-DNS",
      () => alternatives(dnsName("alice.example.org"), uri("spiffe://example.org/bob")),
      "alice.example.org",
      () => [
        alternatives(dnsName("alice.example.org"), dnsName("bob")),
        alternatives(uri("spiffe://example.org/alice")),
        alternatives(dnsName("alice.example.org\0.evil.example")),
        alternatives(dnsName("evil.example, DNS:alice.example.org")),
      ],
    ],
    [
      "SAN-EMAIL",
      () => alternatives(email("alice@example.org"), dnsName("bob")),
      "alice@example.org",
      () => [
        alternatives(email("alice@example.org"), email("bob@example.org")),
        alternatives(dnsName("alice@example.org")),
        alternatives(email("alice@example.org\0")),
        alternatives(email("evil@example, email:alice@example.org")),
      ],
    ],
  ];
  it.each(kinds)(
    "of the kind %s, once selected by CONFIG SET, authenticate a client on every node only if its certificate has exactly one valid name of that kind (S30, F86)",
    async (kind, good, user, bad) => {
      await cluster.configureAll("tls-auth-clients-user", kind);
      for (const node of NODES) expect(await whoIs(node, good())).toBe(user);
      for (const client of bad()) await expectRefused(client, /^-NOAUTH /);
    },
  );

  it("are mapped to users by a prefix rule in tls-auth-clients-user-map (S30)", async () => {
    await cluster.configureAll("tls-auth-clients-user", "SAN-URI");
    await cluster.configureAll("tls-auth-clients-user-map", "spiffe://example.org/app/*=bob");
    const app = alternatives(uri("spiffe://example.org/app/billing"));
    for (const node of NODES) expect(await whoIs(node, app)).toBe("bob");
    await expectRefused(alternatives(uri("spiffe://example.net/app/billing")), NO_SUCH_USER);
    await cluster.configureAll("tls-auth-clients-user-map", "");
    await cluster.configureAll("tls-auth-clients-user", "CN");
  });
});

describe("a client that is authenticated by its certificate", () => {
  it("can switch users with AUTH, keeps its user after a wrong password, and returns to the certificate's user on RESET (S30)", async () => {
    const client = await cluster.connect(1, cluster.pki.client("alice").options);
    expect(await client.call("AUTH", "bob", "password")).toBe("OK");
    expect(await client.call("ACL", "WHOAMI")).toBe("bob");
    expect(await client.call("AUTH", "alice", "wrong")).toMatchObject({
      text: expect.stringMatching(/^WRONGPASS /) as string,
    });
    expect(await client.call("ACL", "WHOAMI")).toBe("bob");
    expect(await client.call("RESET")).toBe("RESET");
    expect(await client.call("ACL", "WHOAMI")).toBe("alice");
    client.close();
  });

  async function connected(name: string): Promise<readonly RespClient[]> {
    const { options } = cluster.pki.client(name);
    const clients = await Promise.all(NODES.map((node) => cluster.connect(node, options)));
    for (const client of clients) expect(await client.call("ACL", "WHOAMI")).toBe(name);
    return clients;
  }

  it("is disconnected on all nodes when its user is deleted, even if the user is recreated at once (S30, S03)", async () => {
    await cluster.admin(0, "ACL", "SETUSER", "shortlived", "on", ">p", "~*", "+@all");
    await allNodesKnow("shortlived");
    const clients = await connected("shortlived");
    const others = await connected("alice");
    await cluster.admin(2, "ACL", "DELUSER", "shortlived");
    await cluster.admin(2, "ACL", "SETUSER", "shortlived", "on", ">p", "~*", "+@all");
    await until("all are closed", () => clients.every((client) => !client.isOpen));
    for (const other of others) {
      expect(await other.call("PING")).toBe("PONG");
      other.close();
    }
    await allNodesKnow("shortlived");
    for (const client of await connected("shortlived")) client.close();
  });

  it("is disconnected on all nodes when its user is disabled, and refused until it is enabled again (S30)", async () => {
    const clients = await connected("shortlived");
    await cluster.admin(1, "ACL", "SETUSER", "shortlived", "off");
    await until("all are closed", () => clients.every((client) => !client.isOpen));
    await expectRefused(cluster.pki.client("shortlived"), NO_SUCH_USER);
    await cluster.admin(1, "ACL", "SETUSER", "shortlived", "on");
    await until("the client is accepted again", async () => {
      const replies = await Promise.all(
        NODES.map((node) => cluster.attempt(node, cluster.pki.client("shortlived").options)),
      );
      return replies.every((reply) => reply === "+PONG");
    });
  });

  it("has exactly the permissions of its user (F86)", async () => {
    await cluster.admin(0, "ACL", "SETUSER", "reader", "on", "~r:*", "+get", "+acl|whoami");
    await allNodesKnow("reader");
    const { options } = cluster.pki.client("reader");
    for (const node of NODES) {
      const client = await cluster.connect(node, options);
      expect(await client.call("GET", "r:1")).toBe(null);
      expect(await client.call("GET", "other")).toMatchObject({
        text: expect.stringMatching(/^NOPERM /) as string,
      });
      expect(await client.call("SET", "r:1", "v")).toMatchObject({
        text: expect.stringMatching(/^NOPERM /) as string,
      });
      client.close();
    }
  });
});
