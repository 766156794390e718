/**
 * `ferrite backup --archive` continuously copies the Raft log from one node. Here that node is partitioned from its peers, while
 * clients can still reach it (O15).
 */
import { spawn } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FERRITE, TestCluster, until } from "./harness/cluster.ts";
import { PeerLinks } from "./harness/peer-links.ts";

it.each([
  ["without a password", []],
  ["with a password, which the partitioned node stops accepting", ["--user", "backup"]],
])(
  "[O15] backups and log archiving continue while their source node is partitioned, %s",
  async (_, login) => {
    const cluster = await TestCluster.prepare({
      settings: { "proposal-timeout-ms": "2000", "acl-max-staleness-ms": "5000" },
    });
    const links = await PeerLinks.of(cluster);
    onTestFinished(async () => {
      await cluster.close();
      await links.close();
    });
    for (const { index } of cluster.nodes) cluster.spawn(index, links.settings(index));
    await Promise.all(cluster.nodes.map(({ index }) => cluster.ready(index)));
    const source = ((await cluster.leader()) + 1) % 3;
    const other = (source + 1) % 3;

    const rules = ["on", ">sesame", "+ferrite.backup", "+ferrite.status", "+ping", "%R~*"];
    expect(await cluster.call(other, "ACL", "SETUSER", "backup", ...rules)).toBe("OK");
    const destination = join(cluster.directory, "kept/");
    const words = [
      "backup",
      destination,
      "--archive",
      "1s",
      "--port",
      String(cluster.nodes[source].port),
    ];
    const archive = spawn(process.execPath, [FERRITE, ...words, "--every", "2s", ...login], {
      env: { ...process.env, FERRITE_PASSWORD: login.length === 0 ? "" : "sesame" },
      stdio: ["ignore", "ignore", "pipe"],
    });
    onTestFinished(() => void archive.kill("SIGKILL"));
    let errorOutput = "";
    archive.stderr.on("data", (bytes: Buffer) => (errorOutput += bytes.toString()));
    const names = (): readonly string[] =>
      existsSync(destination) ? readdirSync(destination) : [];
    await until("there is a backup", () => names().some((name) => name.endsWith(".backup")));

    links.isolate(source);
    // The write may fail during the election, so it is retried.
    const write = (): Promise<unknown> => cluster.call(other, "SET", "a", "1").catch(() => null);
    await until("the majority accepts writes", async () => (await write()) === "OK");
    const index = Number((await cluster.status(other)).get("applied_index"));
    await until("the majority's write is archived", () =>
      names().some((name) => Number(/(\d+)\.part$/.exec(name)?.[1]) >= index),
    );
    expect(errorOutput).toContain("CLUSTERDOWN this node knows no leader");

    await until(
      "the partitioned node rejects all requests",
      async () => (await cluster.call(source, "PING")) !== "PONG",
    );
    const backups = (): number => names().filter((name) => name.endsWith(".backup")).length;
    // Wait for two more backups, because the first may have started before the node began to reject requests.
    const enough = backups() + 2;
    await until("backups are still taken", () => backups() >= enough);
  },
);
