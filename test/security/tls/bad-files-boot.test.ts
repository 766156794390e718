/**
 * A node that has invalid certificate files at startup exits, names the file and the remedy, and leaves its data unchanged (F85,
 * S33). Once the files are valid, the node starts with all its data.
 */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { BAD_FILES, putGoodPair, type BadFiles } from "./support/bad-files.ts";
import { Lanes } from "./support/lanes.ts";
import { TlsCluster, type Use } from "./tls-cluster.ts";

const NODES = [0, 1, 2];
const SETTINGS: Readonly<Record<Use, string>> = { tls: "tls", peer: "peer-tls" };

/** Ensures that only one test at a time starts each node. */
const lanes = new Lanes(NODES);

let cluster: TlsCluster;
let digests: readonly string[];

beforeAll(async () => {
  cluster = await TlsCluster.start();
  await cluster.admin(0, "SET", "kept", "value");
  for (const node of NODES) expect(await cluster.base.end(node, "SIGTERM")).toBe(0);
  digests = NODES.map((node) => digestOf(cluster.base.nodes[node].dataDir));
});
afterAll(async () => {
  await cluster?.close();
});

/** A hash of the names and contents of all files below a directory. */
function digestOf(directory: string): string {
  const hash = createHash("sha256");
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true });
  for (const entry of entries.toSorted((a, b) => pathOf(a).localeCompare(pathOf(b)))) {
    hash.update(`${pathOf(entry)}\n`);
    if (entry.isFile()) hash.update(readFileSync(pathOf(entry)));
  }
  return hash.digest("hex");
}

function pathOf(entry: { readonly parentPath: string; readonly name: string }): string {
  return join(entry.parentPath, entry.name);
}

const rows = (["tls", "peer"] as const).flatMap((use) =>
  BAD_FILES.filter(({ uses }) => uses?.includes(use) ?? true).map((bad) => ({
    what: bad.what,
    setting: SETTINGS[use],
    use,
    bad,
  })),
);

/** Starts a node, expects it to fail, and returns its output. */
async function failedStart(
  node: number,
  settings: Readonly<Record<string, string>>,
): Promise<string> {
  const child = cluster.spawn(node, settings);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on("data", (bytes: Buffer) => (output += bytes.toString()));
  }
  const code = await new Promise<number | null>((resolve) => {
    child.once("close", (exitCode) => resolve(exitCode));
  });
  expect(code).not.toBe(0);
  expect(code).not.toBe(null);
  return output;
}

async function refusesToStart(node: number, use: Use, bad: BadFiles): Promise<void> {
  const pairPaths = cluster.pairPaths(node, use);
  try {
    bad.invalidate(pairPaths);
    const setting = bad.file === "certFile" ? "cert-file" : "key-file";
    const output = await failedStart(
      node,
      bad.hasPassphrase === true
        ? { [`${SETTINGS[use]}-key-passphrase-file`]: pairPaths.passphraseFile }
        : {},
    );
    expect(output).toMatch(bad.expectedError);
    expect(output).toContain(pairPaths[bad.file]);
    expect(output).toContain(`${SETTINGS[use]}-${setting}`);
    expect(output).not.toContain("    at ");
    expect(digestOf(cluster.base.nodes[node].dataDir)).toBe(digests[node]);
  } finally {
    putGoodPair(pairPaths);
  }
}

describe("a node does not start (F85, S33)", () => {
  it.concurrent.each(rows)(
    "with $what in the $setting settings, and it reports the cause and leaves its data unchanged (F85, S33)",
    async ({ use, bad }) => await lanes.use((node) => refusesToStart(node, use, bad)),
  );

  it("with a CA file that holds a leaf certificate, for clients and for peers (F85, S33)", async () => {
    const path = cluster.write(1, "not-authorities.crt", cluster.pki.node("node2").pem);
    for (const setting of ["tls-ca-cert-file", "peer-tls-ca-cert-file"]) {
      const output = await failedStart(1, { [setting]: path });
      expect(output).toContain(path);
      expect(output).toMatch(/is not a CA/);
      expect(digestOf(cluster.base.nodes[1].dataDir)).toBe(digests[1]);
    }
  });

  it("with a CRL file that holds no revocation list, for clients and for peers (F85, S35)", async () => {
    const path = cluster.write(2, "not-a-list.crl", cluster.pki.authority.pem);
    for (const setting of ["tls-crl-file", "peer-tls-crl-file"]) {
      const output = await failedStart(2, { [setting]: path });
      expect(output).toContain(path);
      expect(output).toMatch(/revocation list/);
      expect(digestOf(cluster.base.nodes[2].dataDir)).toBe(digests[2]);
    }
  });

  it("with a TLS port but no certificate, instead of falling back to plaintext (F85)", async () => {
    const output = await failedStart(0, { "tls-cert-file": "", "tls-key-file": "" });
    expect(output).toContain("tls-port");
    expect(output).toContain("tls-cert-file");
    expect(digestOf(cluster.base.nodes[0].dataDir)).toBe(digests[0]);
  });
});

it("once the files are valid again, all nodes start and serve their earlier data over TLS (F78)", async () => {
  for (const node of NODES) cluster.spawn(node);
  await Promise.all(NODES.map((node) => cluster.ready(node)));
  const client = cluster.pki.client("alice");
  for (const node of NODES) {
    expect(await cluster.attempt(node, client.options, "GET kept\r\n")).toBe("$5");
  }
});
