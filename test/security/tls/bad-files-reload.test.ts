/**
 * Certificate files for clients or peers become invalid while a node runs. The previous pair stays in use, and the log, metrics, audit
 * log, INFO and /readyz report the problem until there is a valid pair (S33, F84).
 */
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { until } from "../../e2e/harness/cluster.ts";
import { RespError } from "../../e2e/harness/resp-client.ts";
import { writeSecret } from "./support/test-authority.ts";
import {
  BAD_FILES,
  putEncryptedPair,
  putGoodPair,
  type BadFiles,
  type KeyPairPaths,
} from "./support/bad-files.ts";
import { Lanes } from "./support/lanes.ts";
import { fingerprintOf, shownBy } from "./support/shown-certificate.ts";
import { TlsCluster, type Use } from "./tls-cluster.ts";

const NODES = [0, 1, 2];
/** The name of each certificate use (client or peer) in metrics, INFO, the log and the audit log. */
const NAMES: Readonly<Record<Use, "clients" | "peers">> = { tls: "clients", peer: "peers" };
const PREFIXES: Readonly<Record<Use, string>> = { tls: "tls", peer: "peer-tls" };

/** Six tests run at a time, one for each node and kind of certificate (client or peer), because they mostly wait and use little CPU. */
vi.setConfig({ maxConcurrency: 6 });

let cluster: TlsCluster;
/** For each certificate use (client or peer), the nodes whose key pair no test is currently changing. */
const lanes: Readonly<Record<Use, Lanes<number>>> = {
  tls: new Lanes(NODES),
  peer: new Lanes(NODES),
};

beforeAll(async () => {
  cluster = await TlsCluster.start({ settings: { "audit-repeat-limit": "0" } });
});
afterAll(async () => {
  await cluster?.close();
});

/** The test cases. They alternate between client and peer certificates, so that tests of both kinds can run concurrently. */
const rows = BAD_FILES.filter(({ hasPassphrase }) => hasPassphrase !== true).flatMap((bad) =>
  (bad.uses ?? (["tls", "peer"] as const)).map((use) => {
    return { what: bad.what, setting: PREFIXES[use], use, bad };
  }),
);

/** The fingerprint of the certificate that the node presents to a new connection. */
function serves(node: number, use: Use): Promise<string> {
  const port = use === "tls" ? cluster.tlsPorts[node] : cluster.base.nodes[node].peerPort;
  return shownBy(port);
}

function reloads(node: number, use: Use, result: string): Promise<number> {
  return cluster.metric(node, "ferrite_certificate_reloads_total", { use: NAMES[use], result });
}

async function info(node: number, use: Use, field: string): Promise<string | undefined> {
  const fields = await cluster.base.info(node, "certificates");
  return fields.get(`tls_${NAMES[use]}_${field}`);
}

/** Expects that the metric, INFO, /readyz, the log and the audit log all report the invalid files. */
async function isReported(
  node: number,
  use: Use,
  file: string,
  expectedError: RegExp,
): Promise<void> {
  const name = NAMES[use];
  expect(await cluster.metric(node, "ferrite_certificate_refused", { use: name })).toBe(1);
  expect(await info(node, use, "last_reload_error")).toMatch(expectedError);
  expect(await info(node, use, "last_reload_error")).toContain(file);
  expect(Number(await info(node, use, "refused_since"))).toBeGreaterThan(1_700_000_000);
  const ready = await cluster.http(node, "/readyz?verbose");
  expect(ready.status).toBe(200);
  expect(ready.text).toContain(`the certificate files for ${name} are invalid`);
  expect(ready.text).not.toContain(file);
  await until("the log reports the files", () =>
    cluster.log(node).some(({ level, use: logged, reason }) => {
      return level === "error" && logged === name && expectedError.test(String(reason));
    }),
  );
  await until("the audit log reports the files", () =>
    cluster.audit(node).some(({ action, reason }) => {
      return (
        action === "certificate.refused" &&
        reason?.startsWith(`${name}: `) &&
        expectedError.test(reason)
      );
    }),
  );
}

/** Expects that CONFIG SET refuses invalid files with an error that names the file, and changes nothing. */
async function isRefusedByConfigSet(
  node: number,
  use: Use,
  bad: BadFiles,
  extra: readonly string[] = [],
): Promise<void> {
  const pairPaths = elsewhere(node, use);
  bad.invalidate(pairPaths);
  const prefix = PREFIXES[use];
  const certSetting = `${prefix}-cert-file`;
  const before = await cluster.admin(node, "CONFIG", "GET", certSetting);
  const words = [
    certSetting,
    pairPaths.certFile,
    `${prefix}-key-file`,
    pairPaths.keyFile,
    ...extra,
  ];
  const reply = await cluster.base.call(node, "CONFIG", "SET", ...words);
  expect(reply).toBeInstanceOf(RespError);
  expect((reply as RespError).text).toMatch(bad.expectedError);
  expect((reply as RespError).text).toContain(pairPaths[bad.file]);
  expect(await cluster.admin(node, "CONFIG", "GET", certSetting)).toEqual(before);
}

/** Alternative file paths for the same node, which no setting refers to yet. */
function elsewhere(node: number, use: Use): KeyPairPaths {
  const pairPaths = cluster.pairPaths(node, use);
  return {
    ...pairPaths,
    certFile: `${pairPaths.certFile}.next`,
    keyFile: `${pairPaths.keyFile}.next`,
    passphraseFile: `${pairPaths.passphraseFile}.next`,
  };
}

async function keepsTheOldPair(node: number, use: Use, bad: BadFiles): Promise<void> {
  const pairPaths = cluster.pairPaths(node, use);
  const before = await serves(node, use);
  const refused = await reloads(node, use, "refused");

  await isRefusedByConfigSet(node, use, bad);
  expect(await serves(node, use)).toBe(before);

  bad.invalidate(pairPaths);
  await until("the file is noticed", async () => (await reloads(node, use, "refused")) > refused);
  await isReported(node, use, pairPaths[bad.file], bad.expectedError);
  expect(await serves(node, use)).toBe(before);

  const afterFile = await reloads(node, use, "refused");
  process.kill(cluster.base.pid(node), "SIGHUP");
  await until(
    "SIGHUP triggers a reload",
    async () => (await reloads(node, use, "refused")) > afterFile,
  );
  expect(await serves(node, use)).toBe(before);

  const valid = putGoodPair(pairPaths);
  await until(
    "the valid pair is in use",
    async () => (await serves(node, use)) === fingerprintOf(valid.pem),
  );
  expect(await cluster.metric(node, "ferrite_certificate_refused", { use: NAMES[use] })).toBe(0);
  expect(await info(node, use, "last_reload_error")).toBe("");
  expect(await info(node, use, "refused_since")).toBe("-1");
  expect((await cluster.http(node, "/readyz?verbose")).text).not.toContain(
    `the certificate files for ${NAMES[use]} are invalid`,
  );
}

describe("a running node (S33, F84)", () => {
  it.concurrent.each(rows)(
    "keeps its previous certificate if it finds $what in the $setting settings, reports the problem, and loads the next valid files (S33, F84)",
    async ({ use, bad }) => await lanes[use].use((node) => keepsTheOldPair(node, use, bad)),
  );
});

describe("a key with a passphrase (S33)", () => {
  const wrong = BAD_FILES.find(({ hasPassphrase }) => hasPassphrase === true)!;

  it.each(["tls", "peer"] as const)(
    "is accepted by CONFIG SET for the %s certificate only with the right passphrase, and stays in use if the passphrase file later becomes wrong (S33, F81)",
    async (use) => {
      const prefix = PREFIXES[use];
      const pairPaths = elsewhere(1, use);
      const passphrase = [`${prefix}-key-passphrase-file`, pairPaths.passphraseFile];
      await isRefusedByConfigSet(1, use, wrong, passphrase);

      const made = putEncryptedPair(pairPaths);
      const files = [
        `${prefix}-cert-file`,
        pairPaths.certFile,
        `${prefix}-key-file`,
        pairPaths.keyFile,
      ];
      await cluster.admin(1, "CONFIG", "SET", ...files, ...passphrase);
      expect(await serves(1, use)).toBe(fingerprintOf(made.pem));

      writeSecret(pairPaths.passphraseFile, "wrong\n");
      await until("the wrong passphrase is detected", async () => {
        return (
          (await info(1, use, "last_reload_error"))?.includes(pairPaths.passphraseFile) === true
        );
      });
      await isReported(1, use, pairPaths.keyFile, wrong.expectedError);
      expect(await serves(1, use)).toBe(fingerprintOf(made.pem));
      const logged = JSON.stringify([cluster.log(1), cluster.audit(1)]);
      expect(logged).not.toContain("correct horse");

      const next = putEncryptedPair(pairPaths);
      await until("the next pair is in use", async () => {
        return (await serves(1, use)) === fingerprintOf(next.pem);
      });
      expect(await info(1, use, "last_reload_error")).toBe("");
    },
  );
});

it("after all these invalid files, every node still accepts writes over TLS, and no peer link was lost (S33)", async () => {
  const client = cluster.pki.client("alice");
  for (const node of NODES) {
    expect(await cluster.attempt(node, client.options, "SET after 1\r\n")).toBe("+OK");
    expect(await cluster.metric(node, "ferrite_peer_links_lost_total")).toBe(0);
  }
});
