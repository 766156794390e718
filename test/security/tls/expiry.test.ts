/** Certificates that expire within seconds: which connections close, what keeps working, and how renewal restores service (S33, F79). */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { pause, until } from "../../e2e/harness/cluster.ts";
import { fingerprintOf, shownBy } from "./support/shown-certificate.ts";
import { TlsCluster } from "./tls-cluster.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import type { RespClient } from "../../e2e/harness/resp-client.ts";

const NODES = [0, 1, 2];
/**
 * The certificate's lifetime. It must be long enough to load the certificate and open links, and short enough to wait for the
 * expiry. `beforeExpiry` doubles it if it proves too short.
 */
const LIFE_MS = 6000;
/** Extra lifetime for a node that starts with the certificate. */
const START_MS = 9000;
/**
 * How long after an expiry a node has certainly checked its connections. Certificates expire on whole seconds, and the check runs
 * once a second.
 */
const CHECK_DELAY_MS = 2500;
let cluster: TlsCluster;

beforeAll(async () => {
  cluster = await TlsCluster.start({ settings: { "audit-repeat-limit": "0" } });
});
afterAll(async () => {
  await cluster?.close();
});

/** The expiry time of a certificate that is issued now, rounded up to a whole second. */
function soonMs(lifeMs: number): number {
  return Math.ceil((Date.now() + lifeMs) / 1000) * 1000;
}

/**
 * Runs `work` with the expiry time of a new certificate. If that time passes before `work` is done, retries with twice the
 * lifetime.
 */
async function beforeExpiry<Done>(
  lifeMs: number,
  work: (untilMs: number) => Promise<Done>,
): Promise<{ readonly untilMs: number; readonly done: Done }> {
  for (let triedMs = lifeMs; ; triedMs *= 2) {
    const untilMs = soonMs(triedMs);
    const done = await work(untilMs).catch((error: unknown) => {
      if (Date.now() < untilMs) throw error;
      return null;
    });
    if (done !== null && Date.now() < untilMs) return { untilMs, done };
  }
}
async function waitUntilTime(untilMs: number): Promise<void> {
  await pause(Math.max(0, untilMs - Date.now()));
}

describe("a client certificate that expires while it is in use (S33)", () => {
  /** Connects to each node with a certificate that expires at `untilMs`. */
  async function connectAll(untilMs: number): Promise<readonly RespClient[]> {
    const { options } = cluster.pki.client("brief", { untilMs });
    const clients = await Promise.all(NODES.map((node) => cluster.connect(node, options)));
    for (const client of clients) expect(await client.call("PING")).toBe("PONG");
    return clients;
  }

  it("makes every node close the connections that use this certificate, and no others (S33)", async () => {
    const others = await Promise.all(
      NODES.map((node) => cluster.connect(node, cluster.pki.client("alice").options)),
    );
    const closed = (node: number): Promise<number> =>
      cluster.metric(node, "ferrite_tls_certificates_closed_total");
    let before: readonly number[] = [];
    const { untilMs, done: clients } = await beforeExpiry(LIFE_MS, async (endMs) => {
      before = await Promise.all(NODES.map(closed));
      return await connectAll(endMs);
    });
    await waitUntilTime(untilMs);
    await until("all are closed", () => clients.every((client) => !client.isOpen));
    for (const node of NODES) {
      expect(await others[node].call("PING")).toBe("PONG");
      others[node].close();
      expect(await closed(node)).toBeGreaterThan(before[node]);
      await until("the event is audited", () =>
        cluster.audit(node).some(({ action, reason }) => {
          return action === "connection.revoked" && reason?.includes("expired") === true;
        }),
      );
    }
  });

  it("leaves existing connections open with tls-close-expired no, but is refused for new connections (S33)", async () => {
    await cluster.configureAll("tls-close-expired", "no");
    const { untilMs, done: clients } = await beforeExpiry(LIFE_MS, connectAll);
    await waitUntilTime(untilMs + CHECK_DELAY_MS);
    const { options } = cluster.pki.client("brief", { untilMs });
    for (const node of NODES) {
      expect(await clients[node].call("PING")).toBe("PONG");
      expect(await cluster.attempt(node, options)).not.toBe("+PONG");
    }
    await cluster.configureAll("tls-close-expired", "yes");
    await until("the setting closes the expired connections", () =>
      clients.every((client) => !client.isOpen),
    );
  });
});

describe("a node's server certificate that expires (F79)", () => {
  it("is refused by clients that verify it, while the node keeps running and warns until the certificate is renewed (F79, S33)", async () => {
    const alice = cluster.pki.client("alice");
    const open = await cluster.connect(0, alice.options);
    const { untilMs } = await beforeExpiry(LIFE_MS, async (endMs) => {
      const made = cluster.writeCertificate(
        0,
        "tls",
        cluster.pki.node("node1", { untilMs: endMs }),
      );
      await until("the certificate is in use, or has expired", async () => {
        const shown = await shownBy(cluster.tlsPorts[0]);
        return shown === fingerprintOf(made.pem) || Date.now() > endMs;
      });
      expect(await cluster.attempt(0, alice.options)).toBe("+PONG");
    });
    await waitUntilTime(untilMs);
    await until("clients refuse it", async () => {
      return (await cluster.attempt(0, alice.options)) === "CERT_HAS_EXPIRED";
    });
    expect(await open.call("PING")).toBe("PONG");
    open.close();
    await eventually(async () => {
      const ready = await cluster.http(0, "/readyz?verbose");
      expect(ready.status).toBe(200);
      expect(ready.text).toContain("the certificate for clients has expired");
    });
    cluster.writeCertificate(0, "tls");
    await until("the new certificate is in use", async () => {
      return (await cluster.attempt(0, alice.options)) === "+PONG";
    });
    await until("the warning is gone", async () => {
      return !(await cluster.http(0, "/readyz?verbose")).text.includes("has expired");
    });
  });
});

describe("a node's peer certificate that expires (S31, S33)", () => {
  const BRIEF = 2;

  async function isReady(): Promise<boolean> {
    const response = await cluster.http(BRIEF, "/readyz").catch(() => null);
    return response?.status === 200;
  }

  /** Restarts node3 with a certificate that expires soon, so that all its links use it. Returns the expiry time. */
  async function startedWithBriefCertificate(closeExpired: "yes" | "no"): Promise<number> {
    await cluster.configureAll("tls-close-expired", closeExpired);
    const started = await beforeExpiry(START_MS + LIFE_MS, async (untilMs) => {
      await cluster.base.end(BRIEF, "SIGTERM");
      cluster.writeCertificate(BRIEF, "peer", cluster.pki.node("node3", { untilMs }));
      cluster.spawn(BRIEF, { "tls-close-expired": closeExpired });
      await until(
        "the node is ready, or its certificate has expired",
        async () => (await isReady()) || Date.now() > untilMs,
      );
      for (const node of [0, 1]) {
        const name = "ferrite_peer_certificate_expiry_timestamp_seconds";
        const shown = (): Promise<number> => cluster.metric(node, name, { peer: "node3" });
        await until("the peer has seen the certificate, or it has expired", async () => {
          return (await shown()) === untilMs / 1000 || Date.now() > untilMs;
        });
      }
    });
    return started.untilMs;
  }

  it("leaves the node's existing links open with tls-close-expired no (S33)", async () => {
    const untilMs = await startedWithBriefCertificate("no");
    await waitUntilTime(untilMs + CHECK_DELAY_MS);
    await until("it is ready", isReady);
    expect(await cluster.admin(BRIEF, "SET", "after-its-end", "1")).toBe("OK");
  });

  it("disconnects the node from its peers until the certificate is renewed, and both sides report the reason (S31, S33)", async () => {
    const untilMs = await startedWithBriefCertificate("yes");
    await waitUntilTime(untilMs);
    await until("it knows no leader", async () => !(await isReady()));
    for (const node of [0, 1]) {
      await until("the peer has refused the expired certificate", async () => {
        return (
          (await cluster.metric(node, "ferrite_peer_refusals_total", { reason: "expired" })) > 0
        );
      });
      await until("the event is audited", () =>
        cluster.audit(node).some(({ action }) => action === "peer.refused.expired"),
      );
    }
    await until("the node logs that its own certificate has expired", () =>
      cluster.log(BRIEF).some(({ reason }) => reason === "ownExpired"),
    );
    await until("the others serve", async () => {
      const response = await cluster.base.call(0, "SET", "meanwhile", "2").catch(() => null);
      return response === "OK";
    });
    cluster.writeCertificate(BRIEF, "peer");
    await until("it is a member again", isReady);
    await until("the node has caught up", async () => {
      return (await cluster.base.call(BRIEF, "GET", "meanwhile")) === "2";
    });
  });
});
