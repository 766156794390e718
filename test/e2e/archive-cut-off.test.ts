/** The node from which the log is archived loses the others, and still answers its clients (O15). */
import { spawn } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FERRITE, TestCluster, until } from "./harness/cluster.ts";
import { PeerLinks } from "./harness/peer-links.ts";

it.each([
  ["without a password", []],
  ["with one, which that node no longer takes", ["--user", "backup"]],
])(
  "[O15] backups and log go on while the node that was asked for them is cut off, %s",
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
    const asked = ((await cluster.leader()) + 1) % 3;
    const other = (asked + 1) % 3;

    const rules = ["on", ">sesame", "+ferrite.backup", "+ferrite.status", "+ping", "%R~*"];
    expect(await cluster.call(other, "ACL", "SETUSER", "backup", ...rules)).toBe("OK");
    const kept = join(cluster.directory, "kept/");
    const words = ["backup", kept, "--archive", "1s", "--port", String(cluster.nodes[asked].port)];
    const archive = spawn(process.execPath, [FERRITE, ...words, "--every", "2s", ...login], {
      env: { ...process.env, FERRITE_PASSWORD: login.length === 0 ? "" : "sesame" },
      stdio: ["ignore", "ignore", "pipe"],
    });
    onTestFinished(() => void archive.kill("SIGKILL"));
    let complaints = "";
    archive.stderr.on("data", (bytes: Buffer) => (complaints += bytes.toString()));
    const names = (): readonly string[] => (existsSync(kept) ? readdirSync(kept) : []);
    await until("there is a backup", () => names().some((name) => name.endsWith(".backup")));

    links.isolate(asked);
    // It may fail while the two elect a leader, and is given again.
    const write = (): Promise<unknown> => cluster.call(other, "SET", "a", "1").catch(() => null);
    await until("the others go on", async () => (await write()) === "OK");
    const index = Number((await cluster.status(other)).get("applied_index"));
    await until("what they have written is archived", () =>
      names().some((name) => Number(/(\d+)\.part$/.exec(name)?.[1]) >= index),
    );
    expect(complaints).toContain("CLUSTERDOWN this node knows no leader");

    await until("it honours nobody", async () => (await cluster.call(asked, "PING")) !== "PONG");
    const backups = (): number => names().filter((name) => name.endsWith(".backup")).length;
    // One may be under way.
    const enough = backups() + 2;
    await until("backups are still taken", () => backups() >= enough);
  },
);
