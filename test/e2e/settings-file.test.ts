/** Realistic configuration files: written for Redis, saved by a Windows editor, and rewritten while the node runs. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { FERRITE, TestCluster } from "./harness/cluster.ts";
import { runProgram } from "./harness/program.ts";

const clusters: TestCluster[] = [];
afterEach(async () => {
  await Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
});

/**
 * Environment variables that are meant to be empty, in the forms that they take in a shell, a Compose file and an env file with
 * Windows line endings.
 */
const EMPTY = { FERRITE_REQUIREPASS: "", FERRITE_DIR: '""', FERRITE_TLS_CERT_FILE: "\r" };

async function oneNode(): Promise<TestCluster> {
  const cluster = await TestCluster.prepare({ nodes: 1, environmentOf: () => EMPTY });
  clusters.push(cluster);
  return cluster;
}

function ports({ nodes: [node] }: TestCluster): string {
  return `port ${node.port}\r\nhttp-port ${node.httpPort}\r\n`;
}

describe("a configuration file", () => {
  it("in UTF-16 is loaded, its password works, and changes saved by CONFIG REWRITE survive a restart", async () => {
    const cluster = await oneNode();
    const path = join(cluster.directory, "redis.conf");
    const content =
      `${ports(cluster)}dir ~/data\r\ninclude conf.d/*.conf\r\nrequirepass "sch\\xc3\\xb6n"\r\n` +
      "daemonize yes\r\nhz 10\r\nmaxclients 500 # enough\r\nlog-format json\r\n";
    writeFileSync(path, Buffer.from(`\ufeff${content}`, "utf16le"));
    cluster.spawnWith(0, [path], cluster.directory);
    await cluster.ready(0);

    const client = await cluster.client(0);
    expect(await client.call("GET", "a")).toMatchObject({
      text: expect.stringContaining("NOAUTH"),
    });
    expect(await client.call("AUTH", "schön")).toBe("OK");
    expect(await client.call("SET", "a", "1")).toBe("OK");
    expect(await client.call("CONFIG", "SET", "maxclients", "600")).toBe("OK");
    expect(await client.call("CONFIG", "REWRITE")).toBe("OK");
    client.close();
    const rewritten = readFileSync(path, "utf8");
    expect(rewritten).toBe(content.replaceAll("\r\n", "\n").replace("500", "600"));
    await cluster.says(0, "daemonize stays no: run Ferrite under systemd");
    await cluster.says(0, "ignoring Redis settings that have no effect in Ferrite: hz");
    expect(
      cluster.log(0).match(/ignoring Redis settings that have no effect in Ferrite: hz/g),
    ).toHaveLength(1);
    expect(await cluster.end(0, "SIGTERM")).toBe(0);

    cluster.spawnWith(0, [path], cluster.directory);
    await cluster.ready(0);
    const again = await cluster.client(0);
    expect(await again.call("AUTH", "schön")).toBe("OK");
    expect(await again.call("GET", "a")).toBe("1");
    expect(await again.call("CONFIG", "GET", "maxclients")).toEqual(["maxclients", "600"]);
    again.close();
  });

  it("that names a missing aclfile prevents the node from starting", async () => {
    const cluster = await oneNode();
    const path = join(cluster.directory, "redis.conf");
    writeFileSync(path, `${ports(cluster)}dir data\r\naclfile users.acl\r\n`);
    const { directory } = cluster;
    const result = await runProgram(process.execPath, [FERRITE, "start", path], { directory });
    expect(result.exitCode).toBe(1);
    expect(result.errorOutput).toContain(`aclfile ${directory}/data/users.acl does not exist`);
  });
});
