/**
 * Client certificate checks on every node's real listener, with certificates that are missing, untrusted, expired, not yet valid, for
 * another use, self-signed or revoked. Also covers what plaintext clients can still do when TLS is required.
 */
import { join } from "node:path";
import type { ConnectionOptions } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  CLIENT_AUTH,
  DAY_MS,
  SERVER_AUTH,
  makeAuthority,
  makeCertificate,
  makeList,
} from "../../../packages/node/test/platform/tls/certificate-maker.ts";
import { nameOf } from "../../../packages/node/test/platform/tls/der-maker.ts";
import { until } from "../../e2e/harness/cluster.ts";
import { RawClient } from "../../e2e/harness/raw-client.ts";
import { RespClient } from "../../e2e/harness/resp-client.ts";
import { REFUSED } from "./support/attempt.ts";
import type { TestAuthority, ClientFiles } from "./support/test-authority.ts";
import { TlsCluster } from "./tls-cluster.ts";

const NODES = [0, 1, 2];
const TLS_REQUIRED = "-ERR TLS required: plaintext connections are not permitted\r\n";

interface BadClient {
  readonly what: string;
  /** The reason in the metric's label and in the log line. */
  readonly reason: string;
  /** The IDs of the bugs and requirements that this case covers (see test/ids.md). */
  readonly ids: string;
  readonly make: (pki: TestAuthority) => ConnectionOptions;
}

const REVOKED_SERIAL = 4711n;
const otherAuthority = makeAuthority("Another authority");
/** A CA with the same name as the trusted one, but another key. */
const impostor = makeAuthority("Test authority");

const BAD_CLIENTS: readonly BadClient[] = [
  {
    what: "no certificate",
    reason: "missing",
    ids: "F82, D1",
    make: (pki) => pki.anonymous,
  },
  {
    what: "a certificate from another CA",
    reason: "untrusted",
    ids: "F80",
    make: (pki) => pki.client("alice", { issuer: otherAuthority }).options,
  },
  {
    what: "a certificate from another CA with the same name",
    reason: "untrusted",
    ids: "F80",
    make: (pki) => pki.client("alice", { issuer: impostor }).options,
  },
  {
    what: "a self-signed certificate",
    reason: "untrusted",
    ids: "F80",
    make: (pki) =>
      pki.files(makeCertificate({ subject: nameOf("alice"), usages: [CLIENT_AUTH] })).options,
  },
  {
    what: "an expired certificate",
    reason: "expired",
    ids: "F80",
    make: (pki) => pki.client("alice", { untilMs: Date.now() - 1000 }).options,
  },
  {
    what: "a certificate that is not valid yet",
    reason: "notYetValid",
    ids: "F80",
    make: (pki) => pki.client("alice", { fromMs: Date.now() + DAY_MS }).options,
  },
  {
    what: "a server-only certificate",
    reason: "wrongUse",
    ids: "F80",
    make: (pki) => pki.client("alice", { usages: [SERVER_AUTH] }).options,
  },
  {
    what: "a revoked certificate",
    reason: "revoked",
    ids: "F80, S35",
    make: (pki) => pki.client("alice", { serial: REVOKED_SERIAL }).options,
  },
];

let cluster: TlsCluster;
let alice: ClientFiles;

beforeAll(async () => {
  cluster = await TlsCluster.start({
    settings: { "audit-repeat-limit": "0" },
    settingsOf: (made, node) => ({
      "tls-crl-file": made.path(node, "clients.crl"),
      unixsocket: socketOf(made, node),
    }),
    before: (made) => {
      const list = makeList(made.pki.authority, { revoked: [REVOKED_SERIAL] });
      for (const node of made.nodes) made.write(node, "clients.crl", list);
    },
  });
  alice = cluster.pki.client("alice");
});
afterAll(async () => {
  await cluster?.close();
});

function socketOf(made: TlsCluster, node: number): string {
  return join(made.base.directory, `${node}.sock`);
}

const REASONS = [...new Set(BAD_CLIENTS.map(({ reason }) => reason)), "staleRevocationList"];

/** Expects that the node refuses the client, and reports that in the metric, the log and the audit log. */
async function isRefusedAndReported(
  node: number,
  options: ConnectionOptions,
  reason: string,
): Promise<void> {
  const countOf = (word: string): Promise<number> =>
    cluster.metric(node, "ferrite_tls_handshake_failures_total", { reason: word });
  const count = (): Promise<number> => countOf(reason);
  const refusals = (): number =>
    cluster.audit(node).filter(({ action }) => action === "connection.refused.certificate").length;
  // The audit log is written with a delay, so wait for the records of earlier tests first.
  await until("all earlier refusals are audited", async () => {
    const counts = await Promise.all(REASONS.map(countOf));
    return refusals() === counts.reduce((sum, one) => sum + one, 0);
  });
  const [counted, recorded] = [await count(), refusals()];
  expect(await cluster.attempt(node, options)).toMatch(REFUSED);
  expect(await count()).toBe(counted + 1);
  await until("the refusal is audited", () => refusals() === recorded + 1);
  await until("the refusal is logged", () =>
    cluster.log(node).some((line) => line["reason"] === reason),
  );
}

describe("a node with tls-auth-clients yes, which is the default once a CA is configured,", () => {
  it("accepts a client with a valid certificate (F80)", async () => {
    for (const node of NODES) expect(await cluster.attempt(node, alice.options)).toBe("+PONG");
  });

  it.each(BAD_CLIENTS)(
    "refuses a client with $what, and logs, counts and audits the reason ($ids)",
    async ({ make, reason }) => {
      const options = make(cluster.pki);
      for (const node of NODES) {
        for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
          await isRefusedAndReported(node, { ...options, maxVersion }, reason);
        }
      }
    },
  );

  it("runs no command that a refused client sent right after its handshake (F80, F82)", async () => {
    const options = BAD_CLIENTS[1].make(cluster.pki);
    for (const node of NODES) {
      expect(await cluster.attempt(node, options, "SET sneaked 1\r\n")).toMatch(REFUSED);
      expect(await cluster.attempt(node, cluster.pki.anonymous, "SET sneaked 1\r\n")).toMatch(
        REFUSED,
      );
      expect(await cluster.admin(node, "EXISTS", "sneaked")).toBe(0);
    }
  });
});

describe("a revocation list whose nextUpdate time has passed (S35)", () => {
  function publish(changes: Parameters<typeof makeList>[1]): void {
    const list = makeList(cluster.pki.authority, { revoked: [REVOKED_SERIAL], ...changes });
    for (const node of NODES) cluster.write(node, "clients.crl", list);
  }

  const revoked = (): ConnectionOptions =>
    cluster.pki.client("alice", { serial: REVOKED_SERIAL }).options;

  it("stays in force when tls-crl-stale is accept, and /readyz shows a warning (S35)", async () => {
    publish({
      thisUpdateMs: Date.now() - 2 * DAY_MS,
      nextUpdateMs: Date.now() - DAY_MS,
      number: 2,
    });
    for (const node of NODES) {
      await until("readiness warns", async () => {
        const { status, text } = await cluster.http(node, "/readyz?verbose");
        return status === 200 && text.includes("a revocation list for clients is out of date");
      });
      expect(await cluster.attempt(node, alice.options)).toBe("+PONG");
      expect(await cluster.attempt(node, revoked())).toMatch(REFUSED);
    }
  });

  it("makes the nodes disconnect and refuse all clients of its CA when tls-crl-stale is refuse, until there is a fresh list (S35)", async () => {
    const open = await Promise.all(NODES.map((node) => cluster.connect(node, alice.options)));
    await cluster.configureAll("tls-crl-stale", "refuse");
    await until("they are closed", () => open.every((client) => !client.isOpen));
    for (const node of NODES)
      await isRefusedAndReported(node, alice.options, "staleRevocationList");
    publish({ number: 3 });
    for (const node of NODES) {
      await until("the client is accepted with a fresh list", async () => {
        return (await cluster.attempt(node, alice.options)) === "+PONG";
      });
      expect(await cluster.attempt(node, revoked())).toMatch(REFUSED);
      const { text } = await cluster.http(node, "/readyz?verbose");
      expect(text).not.toContain("out of date");
    }
    await cluster.configureAll("tls-crl-stale", "accept");
  });
});

describe("using CONFIG SET to change tls-auth-clients", () => {
  it("to optional makes the nodes accept a client without a certificate, but still refuse an invalid certificate (F80, F81)", async () => {
    await cluster.configureAll("tls-auth-clients", "optional");
    for (const node of NODES) {
      expect(await cluster.attempt(node, cluster.pki.anonymous)).toBe("+PONG");
      expect(await cluster.attempt(node, alice.options)).toBe("+PONG");
      for (const { make, reason, what } of BAD_CLIENTS) {
        if (reason === "missing") continue;
        expect(await cluster.attempt(node, make(cluster.pki)), what).toMatch(REFUSED);
      }
    }
  });

  it("to no makes the nodes accept clients whatever certificate they have (F81)", async () => {
    await cluster.configureAll("tls-auth-clients", "no");
    for (const node of NODES) {
      for (const { make, what } of BAD_CLIENTS) {
        expect(await cluster.attempt(node, make(cluster.pki)), what).toBe("+PONG");
      }
    }
  });

  it("back to yes closes the existing connections without a certificate on every node (F81, F82)", async () => {
    const without = await Promise.all(
      NODES.map((node) => cluster.connect(node, cluster.pki.anonymous)),
    );
    for (const client of without) expect(await client.call("PING")).toBe("PONG");
    await cluster.configureAll("tls-auth-clients", "yes");
    await until("they are closed", () => without.every((client) => !client.isOpen));
    for (const node of NODES) {
      expect(await cluster.admin(node, "CONFIG", "GET", "tls-auth-clients")).toEqual([
        "tls-auth-clients",
        "yes",
      ]);
      expect(await cluster.attempt(node, cluster.pki.anonymous)).toMatch(REFUSED);
    }
  });
});

describe("when require-tls (F75, S38)", () => {
  /** Sends a request to the plaintext port, and returns all that arrives until the server closes the connection. */
  async function inTheClear(node: number, request: string): Promise<string> {
    const client = await RawClient.connect(cluster.base.nodes[node].port);
    await client.send(request);
    await client.isClosedByServer();
    return client.received;
  }

  it("is off, the plaintext port serves commands (F75)", async () => {
    for (const node of NODES) expect(await cluster.admin(node, "SET", "plain", "1")).toBe("OK");
  });

  it("is turned on, existing plaintext connections get an error for their next command, and are closed (F75, F81)", async () => {
    const before = await Promise.all(NODES.map((node) => cluster.base.client(node)));
    for (const client of before) expect(await client.call("GET", "plain")).toBe("1");
    for (const node of NODES) {
      const secure = await cluster.connect(node, alice.options);
      expect(await secure.call("CONFIG", "SET", "require-tls", "yes")).toBe("OK");
      secure.close();
      expect(await before[node].call("GET", "plain")).toMatchObject({
        text: TLS_REQUIRED.slice(1, -2),
      });
      await until("it is closed", () => !before[node].isOpen);
    }
  });

  it.each([
    ["GET", "GET plain\r\n"],
    ["SET", "SET plain 2\r\n"],
    ["AUTH", "AUTH default secret\r\n"],
    ["HELLO with a password", "HELLO 2 AUTH default secret\r\n"],
    ["INFO", "INFO\r\n"],
    ["CONFIG SET require-tls no", "CONFIG SET require-tls no\r\n"],
    ["an unknown command", "NOSUCH\r\n"],
    ["FERRITE.STATUS", "FERRITE.STATUS\r\n"],
  ])(
    "is on, %s in plaintext is refused on every node, and the connection is closed (F75)",
    async (_what, request) => {
      for (const node of NODES) {
        expect(await inTheClear(node, `${request}PING\r\n`)).toBe(TLS_REQUIRED);
      }
    },
  );

  it("is on, PING, HELLO and QUIT still work in plaintext, as do HTTP health checks (F75)", async () => {
    for (const node of NODES) {
      expect(await inTheClear(node, "PING\r\nQUIT\r\n")).toBe("+PONG\r\n+OK\r\n");
      expect(await inTheClear(node, "HELLO 2\r\nQUIT\r\n")).toMatch(/^\*14\r\n[^]*\+OK\r\n$/);
      for (const path of ["/readyz", "/livez", "/health", "/metrics"]) {
        expect((await cluster.http(node, path)).status).toBe(200);
      }
    }
  });

  it("is on, TLS and the Unix socket still work, and refusals are counted and audited (F75, F95)", async () => {
    for (const node of NODES) {
      expect(await cluster.attempt(node, alice.options, "GET plain\r\n")).toBe("$1");
      const local = await RespClient.connectUnix(socketOf(cluster, node));
      expect(await local.call("GET", "plain")).toBe("1");
      local.close();
      expect(await cluster.metric(node, "ferrite_tls_required_refusals_total")).toBeGreaterThan(5);
      await until("the refusal is audited", () =>
        cluster.audit(node).some(({ action, client }) => {
          return action === "connection.refused.tls" && client?.tls === false;
        }),
      );
    }
  });

  it("is turned off over a TLS connection, the plaintext port serves commands again (F75, F81)", async () => {
    for (const node of NODES) {
      const secure = await cluster.connect(node, alice.options);
      expect(await secure.call("CONFIG", "GET", "require-tls")).toEqual(["require-tls", "yes"]);
      expect(await secure.call("CONFIG", "SET", "require_tls", "no")).toBe("OK");
      secure.close();
      expect(await cluster.admin(node, "GET", "plain")).toBe("1");
    }
  });
});
