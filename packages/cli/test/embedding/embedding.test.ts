import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer } from "node:net";
import { parseConfig } from "@ferrite/node";
import { describe, expect, it, onTestFinished } from "vitest";
import { memoryFacts } from "@ferrite/node/machine";
import { ensureDevelopmentCertificates } from "../../src/certs/index.ts";
import { clientUrl, embeddedConfig, startNode } from "../../src/embedding/start-node.ts";
import {
  checkClusterSettings,
  planCluster,
  PORT_MAX,
  PORT_MIN,
  releasePorts,
  reservePorts,
} from "../../src/embedding/start-cluster.ts";
import { EmbeddedCluster } from "../../src/embedding/embedded-cluster.ts";

describe("the client URL of an embedded node", () => {
  const open = { requirepass: "", unixSocket: null };

  it.each([
    [{ resp: ["127.0.0.1:20379", "[::1]:20379"], tls: [] }, "redis://127.0.0.1:20379"],
    [{ resp: ["0.0.0.0:20379"], tls: [] }, "redis://127.0.0.1:20379"],
    [{ resp: ["[::]:20379"], tls: [] }, "redis://[::1]:20379"],
    [{ resp: [], tls: ["localhost:6380"] }, "rediss://localhost:6380"],
  ])("for the listen addresses %j is %s", (addresses, url) => {
    expect(clientUrl(addresses, open)).toBe(url);
  });

  it("includes the percent-encoded password", () => {
    const url = clientUrl({ resp: ["127.0.0.1:1"], tls: [] }, { ...open, requirepass: "a b@/c" });
    expect(url).toBe("redis://:a%20b%40%2Fc@127.0.0.1:1");
    expect(decodeURIComponent(new URL(url).password)).toBe("a b@/c");
  });

  it("points to the Unix socket if there is no port", () => {
    expect(clientUrl({ resp: [], tls: [] }, { ...open, unixSocket: "/srv/f.sock" })).toBe(
      "unix:/srv/f.sock",
    );
  });
});

describe("settings of an embedded node", () => {
  it("use the same names as the configuration file, and default to any free port and no HTTP listener", () => {
    const config = embeddedConfig({ dir: "data", maxclients: 7, "lease-reads": true });
    expect(config).toMatchObject({ port: 0, httpPort: null, maxClients: 7, leaseReads: true });
  });

  it("are named in the error if they are unknown or have an invalid value", () => {
    expect(() => embeddedConfig({ maxclients: "many", prot: 1 })).toThrow(
      /"prot"[^]*settings: maxclients/,
    );
  });

  it("are refused, not ignored, if they are passed to startNode() outside its `settings` option", async () => {
    const misplaced: object = { requirepass: "x" };
    await expect(startNode(misplaced)).rejects.toThrow(/no option requirepass, only settings/);
  });

  it.each([
    [{ requirepass: undefined }, "requirepass is undefined"],
    [{ requirepass: null }, "requirepass is null"],
    [{ requirepass: { file: "x" } }, "requirepass is an object"],
    [{ dir: null }, "dir is null"],
  ])("are refused if a value is undefined, null or an object: %o", async (settings, text) => {
    const options: object = { settings };
    await expect(startNode(options)).rejects.toThrow(text);
  });

  it("are not read from environment variables", () => {
    process.env["FERRITE_MAXCLIENTS"] = "9";
    try {
      expect(embeddedConfig({}).maxClients).toBe(parseConfig({}, HOST).config.maxClients);
    } finally {
      delete process.env["FERRITE_MAXCLIENTS"];
    }
  });
});

const HOST = { hostname: "host", workingDirectory: "/", isTerminal: false };

describe("the generated configuration of an embedded cluster", () => {
  const files = { certFile: "/c.crt", keyFile: "/c.key", caFile: "/ca.crt" };

  it("gives each node its own ports and the addresses of its peers", () => {
    const certificates = new Map([
      ["node1", files],
      ["node2", files],
    ]);
    const [first, second] = planCluster(
      { requirepass: "x" },
      1,
      "/data",
      certificates,
      [1, 2, 3, 4, 5, 6],
    );
    expect(first).toMatchObject({ port: 1, peerPort: 3, clusterClientPort: 5, requirepass: "x" });
    expect(first?.peers).toEqual([{ name: "node2", address: "127.0.0.1:4" }]);
    expect(second).toMatchObject({ dataDir: "/data/node2", peerTlsCertFile: "/c.crt" });
    expect(first?.fallbackMaxMemoryBytes).toBeLessThan(memoryFacts(2).memoryShareBytes);
  });

  it("refuses settings that it assigns itself, such as the port", () => {
    expect(() => checkClusterSettings({ port: 6379 })).toThrow(/port cannot be set/);
    expect(() => checkClusterSettings({ maxmemory: "1mb" })).not.toThrow();
  });
});

it.each([0, 500])(
  "starting an embedded cluster fails after a timeout of %d ms if not all nodes have joined",
  async (timeoutMs) => {
    const directory = mkdtempSync(join(tmpdir(), "ferrite-embedding-"));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const nodeNames = ["node1", "node2", "node3"];
    const certificates = await ensureDevelopmentCertificates({ directory, nodeNames });
    const ports = await reservePorts(9);
    const [alone] = planCluster({}, 1, directory, certificates, ports);
    const cluster = new EmbeddedCluster([alone], undefined, () => Promise.resolve());
    await expect(cluster.start(timeoutMs)).rejects.toThrow(
      `joined the cluster within ${timeoutMs} ms`,
    );
    expect(cluster.nodes[0].handle).toBeNull();
    releasePorts(ports);
  },
);

describe("ports reserved for embedded nodes", () => {
  it("can be bound, lie in the allowed range, and are distinct even if they are reserved concurrently", async () => {
    const lists = await Promise.all(Array.from({ length: 20 }, () => reservePorts(6)));
    const ports = lists.flat();
    expect(new Set(ports).size).toBe(120);
    expect(ports.every((port) => port >= PORT_MIN && port <= PORT_MAX)).toBe(true);
    const server = createServer();
    await new Promise<void>((resolve) => {
      server.listen(ports[0], "127.0.0.1", resolve);
    });
    server.close();
    releasePorts(ports);
  });
});
