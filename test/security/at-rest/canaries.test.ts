/** Client data never appears in plaintext in any file of any node, not even briefly (S40). */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { until } from "../../e2e/harness/cluster.ts";
import {
  atRestStatus,
  encrypted,
  failedStart,
  fill,
  filesWith,
  namesIn,
  prepareCluster,
  type AtRestCluster,
  textOf,
} from "./at-rest-cluster.ts";

const NODES = [0, 1, 2];
const KEY = "canary-key-5e1f";
const VALUE = "canary-value-77ab";
const USER = "canary-user-91cd";
const PATTERN = "canary-pattern-08aa";

let fixture: AtRestCluster;

beforeAll(async () => {
  fixture = await prepareCluster(3, {
    settings: { "acl-auto-save": "yes", "audit-keys": "hash", "log-cache-bytes": "1mb" },
  });
  await fixture.start();
});

afterAll(() => fixture.cluster.close());

describe("three nodes with encryption at rest", () => {
  it("never store a key or value in plaintext during writes and snapshots, and show user names and ACL patterns only in the audit and server logs (S40)", async () => {
    const { cluster } = fixture;
    await cluster.call(0, "ACL", "SETUSER", USER, "on", ">pw-of-nobody", `~${PATTERN}:*`, "+get");
    const found: string[] = [];
    const load = { isWriting: true };
    const scanning = (async () => {
      while (load.isWriting) {
        // Scan during the writes, so that Raft log segments and snapshots are also checked while they are incomplete.
        for (const word of [KEY, VALUE]) found.push(...filesWith(cluster.directory, word));
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    })();
    try {
      await fill(cluster, 0, { prefix: KEY, text: VALUE, count: 3000 });
    } finally {
      load.isWriting = false;
      await scanning;
    }
    for (const node of NODES) {
      expect(await cluster.call(node, "ACL", "SAVE")).toBe("OK");
      await until(
        "a snapshot",
        async () => (await cluster.status(node)).get("snapshot_index") !== 0,
      );
    }
    for (const word of [KEY, VALUE]) expect(filesWith(cluster.directory, word)).toEqual([]);
    expect(found).toEqual([]);
    // Users and patterns may appear in the audit log and the server log, which are meant to be read. Keys and values may not.
    for (const word of [USER, PATTERN]) {
      const paths = filesWith(cluster.directory, word);
      expect(
        paths.filter((path) => !/\/audit\/|\.log$/.test(path) || /\/log\//.test(path)),
      ).toEqual([]);
    }
  });

  it("report their encryption status in FERRITE.ATREST STATUS, FERRITE.STATUS, INFO and the metrics", async () => {
    const { cluster } = fixture;
    for (const node of NODES) {
      const facts = await atRestStatus(cluster, node);
      expect(facts.get("enabled")).toBe(1);
      expect(facts.get("source")).toBe("file");
      expect(facts.get("plain_files")).toBe(0);
      expect(facts.get("outdated_files")).toBe(0);
      expect(facts.get("encrypted_files")).toBeGreaterThan(2);
      expect(facts.get("node_keys")).toEqual([1]);
      expect((await cluster.status(node)).get("at_rest")).toBe("encrypted");
      const info = await cluster.info(node, "persistence");
      expect(info.get("at_rest_encryption")).toBe("1");
      expect(info.get("at_rest_plain_bytes")).toBe("0");
      const { httpPort } = cluster.nodes[node];
      const metrics = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
      expect(metrics).toContain("\nferrite_at_rest_encryption 1\n");
      expect(metrics).toContain('\nferrite_at_rest_bytes{state="plain"} 0\n');
      expect(metrics).toContain("\nferrite_at_rest_key_usable 1\n");
    }
  });

  it("send a snapshot to a lagging node, which encrypts it with its own keys (S40)", async () => {
    const { cluster } = fixture;
    await cluster.end(2, "SIGKILL");
    // Write more than the Raft log retains for a lagging node (about the size of the data), so that the killed node needs a
    // snapshot.
    for (let round = 0; round < 5; round++) {
      await fill(cluster, 0, { prefix: `${KEY}:more`, text: VALUE, count: 3000 });
    }
    cluster.spawn(2, encrypted(fixture.keyFile));
    await cluster.ready(2);
    await until("the node has caught up", async () => (await cluster.call(2, "DBSIZE")) === 6000);
    await cluster.says(2, "installed a snapshot");
    for (const word of [KEY, VALUE]) expect(filesWith(cluster.directory, word)).toEqual([]);
    expect((await atRestStatus(cluster, 2)).get("plain_files")).toBe(0);
  });

  it("keep their data and users after being killed", async () => {
    const { cluster } = fixture;
    await Promise.all(NODES.map((node) => cluster.end(node, "SIGKILL")));
    await fixture.start();
    for (const node of NODES) {
      expect(textOf(await cluster.call(node, "GET", `${KEY}:2999`))).toContain(VALUE);
      expect(textOf(await cluster.call(node, "ACL", "LIST"))).toContain(PATTERN);
    }
  });

  it("cannot read each other's files, although they share the key-encryption key (S40)", async () => {
    const { cluster, keyFile } = fixture;
    await fixture.stop();
    const theirs = namesIn(cluster, 0, "log").at(-1)!;
    const ours = namesIn(cluster, 1, "log").at(-1)!;
    const path = join(cluster.nodes[1].dataDir, "log", ours);
    const kept = readFileSync(path);
    // Copy the file under the name that it has on the source node, because the two nodes' newest segments may have different names.
    copyFileSync(
      join(cluster.nodes[0].dataDir, "log", theirs),
      join(cluster.nodes[1].dataDir, "log", theirs),
    );
    const { code, output } = await failedStart(fixture, 1, encrypted(keyFile));
    expect(code).not.toBe(0);
    expect(output).toMatch(/made for another node|is another one/);
    if (theirs !== ours) rmSync(join(cluster.nodes[1].dataDir, "log", theirs));
    writeFileSync(path, kept);
    await fixture.start();
    expect(await cluster.call(1, "DBSIZE")).toBe(6000);
  });
});
