import {
  existsSync,
  mkdtempSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parseConfig, type NodeConfig } from "@ferrite/node/config";
import {
  LOG_FILE_BYTES_MAX,
  clientCertificateFlags,
  prepareDataDirectory,
  freeBasePort,
  takenPorts,
} from "../../src/dev/prepare.ts";
import { lastLogLines, shortLogLine } from "../../src/dev/output.ts";
import { configText, planCluster, type DevOptions } from "../../src/dev/plan.ts";

function options(changes: Partial<DevOptions> = {}): DevOptions {
  return {
    nodes: 3,
    shards: 1,
    basePort: 6379,
    dataDirectory: "/srv/.ferrite",
    tls: true,
    settings: [],
    ...changes,
  };
}

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-dev-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function read(content: string): NodeConfig {
  const host = { hostname: "box", workingDirectory: "/", isTerminal: false };
  return parseConfig({ file: { path: "f", content } }, host).config;
}

describe("the configuration that ferrite dev generates for its nodes", () => {
  it("has the documented ports", () => {
    const ports = planCluster(options()).map(({ name, port, tlsPort, peerPort, httpPort }) => [
      name,
      port,
      tlsPort,
      peerPort,
      httpPort,
    ]);
    expect(ports).toEqual([
      ["node1", 6379, 6380, 16379, 8080],
      ["node2", 6479, 6480, 16479, 8180],
      ["node3", 6579, 6580, 16579, 8280],
    ]);
  });

  it("shifts all ports along with the base port, and never uses a port twice", () => {
    const plain = planCluster(options({ nodes: 5 }));
    const shifted = planCluster(options({ nodes: 5, basePort: 7379 }));
    expect(
      shifted.map((node) => [node.port - 1000, node.peerPort - 1000, node.httpPort - 1000]),
    ).toEqual(plain.map((node) => [node.port, node.peerPort, node.httpPort]));
    const all = plain.flatMap((node) => [node.port, node.tlsPort, node.peerPort, node.httpPort]);
    expect(new Set(all).size).toBe(all.length);
  });

  it("refuses a base port that would put a port above 65535", () => {
    expect(planCluster(options({ basePort: 55_335 })).at(-1)?.peerPort).toBe(65_535);
    expect(() => planCluster(options({ basePort: 55_336 }))).toThrow(
      "--base-port must be from 1 to 55335 for 3 nodes",
    );
  });

  it("is read back correctly by a node, even if paths and values contain special characters", () => {
    const plan = planCluster(options({ dataDirectory: '/srv/a "b"\\c/d' }));
    const certificates = { certFile: "/c/my cert", keyFile: "/c/k", caFile: "/c/ca" };
    const password = `x "y" \\ \u0001 #é '`;
    const settings = [{ name: "requirepass", value: password, flag: "--set requirepass" }];
    const config = read(configText(plan[1], { nodes: plan, certificates, settings }));
    expect(config).toMatchObject({
      nodeName: "node2",
      dataDir: '/srv/a "b"\\c/d/node2',
      port: 6479,
      peerPort: 16479,
      httpPort: 8180,
      requirepass: password,
      tlsPort: 6480,
      tlsCertFile: certificates.certFile,
      tlsCaCertFile: certificates.caFile,
      tlsAuthClients: "optional",
      peerTlsCertFile: certificates.certFile,
      peerTlsKeyFile: certificates.keyFile,
      peerTlsCaCertFile: certificates.caFile,
      peers: [
        { name: "node1", address: "127.0.0.1:16379" },
        { name: "node3", address: "127.0.0.1:16579" },
      ],
    });
  });

  it.each(["sentinel-port", "sentinel-tls-port"])(
    "gives each node a different port for the Sentinel setting %s",
    (name) => {
      const nodes = planCluster(options());
      const settings = [{ name, value: "26379", flag: `--set ${name}` }];
      expect(configText(nodes[2], { nodes, certificates: null, settings })).toContain(
        `${name} 26579`,
      );
    },
  );

  it.each(["semantic-cache-port", "answers-port"])(
    "gives each node a different port for the semantic cache setting %s",
    (name) => {
      const plan = planCluster(options());
      const settings = [
        { name, value: "3000", flag: `--set ${name}` },
        { name: "gossip-port", value: "auto", flag: "--set gossip-port" },
      ];
      const ports = plan.map((node) => {
        const text = configText(node, { nodes: plan, certificates: null, settings });
        const { answersPort, gossipPort } = read(text);
        return [answersPort, gossipPort];
      });
      expect(ports).toEqual([
        [3000, 0],
        [3100, 0],
        [3200, 0],
      ]);
    },
  );

  it("gives a single node no peers, and certificates only for client connections", () => {
    const plan = planCluster(options({ nodes: 1 }));
    const certificates = { certFile: "/c/c", keyFile: "/c/k", caFile: "/c/ca" };
    const config = read(configText(plan[0], { nodes: plan, certificates, settings: [] }));
    expect(config).toMatchObject({ peers: [], peerTlsCertFile: null, tlsPort: 6380 });
  });

  it("with --no-tls has no TLS port for clients, but still uses TLS between nodes", () => {
    const plan = planCluster(options({ tls: false }));
    const certificates = { certFile: "/c/c", keyFile: "/c/k", caFile: "/c/ca" };
    const config = read(configText(plan[0], { nodes: plan, certificates, settings: [] }));
    expect(config).toMatchObject({ tlsPort: null, tlsCertFile: null, peerTlsCertFile: "/c/c" });
  });
});

describe("the data directory of a development cluster", () => {
  it("gets certificates and owner-only configuration files, and keeps the same certificates on the next start", async () => {
    const dataDirectory = join(temporaryDirectory(), "deep", "data");
    const devOptions = options({ dataDirectory });
    const plan = planCluster(devOptions);
    await prepareDataDirectory(devOptions, plan);
    const config = read(readFileSync(plan[0].configFile, "utf8"));
    const certificate = readFileSync(config.peerTlsCertFile!, "utf8");
    expect(certificate).toContain("BEGIN CERTIFICATE");
    expect(statSync(plan[0].configFile).mode & 0o777).toBe(0o600);
    await prepareDataDirectory(devOptions, plan);
    expect(readFileSync(config.peerTlsCertFile!, "utf8")).toBe(certificate);
    const client = clientCertificateFlags(dataDirectory).map(([, file]) =>
      readFileSync(file, "utf8"),
    );
    expect(client).toHaveLength(3);
    expect(client[2]).toContain("PRIVATE KEY");
  });

  it("is refused, with advice on what to do, if it holds a cluster with a different number of nodes", async () => {
    const dataDirectory = temporaryDirectory();
    for (const name of ["node1", "node2", "node3"]) mkdirSync(join(dataDirectory, name));
    const devOptions = options({ dataDirectory, nodes: 5 });
    await expect(prepareDataDirectory(devOptions, planCluster(devOptions))).rejects.toThrow(
      `${dataDirectory} contains a cluster of 3 nodes. Start it with --nodes 3, or give the new ` +
        "one another --data-dir.",
    );
  });

  it("still requires the original number of nodes after one node's data has been deleted", async () => {
    const dataDirectory = temporaryDirectory();
    const prepare = (nodes: number): Promise<void> => {
      const devOptions = options({ dataDirectory, nodes });
      return prepareDataDirectory(devOptions, planCluster(devOptions));
    };
    await prepare(3);
    for (const name of ["node1", "node2"]) mkdirSync(join(dataDirectory, name));
    await expect(prepare(5)).rejects.toThrow("Start it with --nodes 3");
    await expect(prepare(3)).resolves.toBeUndefined();
  });

  it("has a node's log file rotated at startup once that file exceeds LOG_FILE_BYTES_MAX", async () => {
    const dataDirectory = temporaryDirectory();
    const devOptions = options({ dataDirectory, nodes: 1 });
    const [node] = planCluster(devOptions);
    writeFileSync(node.logFile, Buffer.alloc(LOG_FILE_BYTES_MAX));
    await prepareDataDirectory(devOptions, [node]);
    expect(statSync(node.logFile).size).toBe(LOG_FILE_BYTES_MAX);
    writeFileSync(node.logFile, Buffer.alloc(LOG_FILE_BYTES_MAX + 1));
    await prepareDataDirectory(devOptions, [node]);
    expect(statSync(`${node.logFile}.1`).size).toBe(LOG_FILE_BYTES_MAX + 1);
    expect(existsSync(node.logFile)).toBe(false);
  });
});

async function occupyPort(host: string): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  onTestFinished(() => void server.close());
  return (server.address() as { port: number }).port;
}

describe("the port check of ferrite dev", () => {
  it("reports each port that is in use with its purpose and its node", async () => {
    const port = await occupyPort("127.0.0.1");
    const [node] = planCluster(options({ nodes: 1, basePort: 20_000 }));
    const taken = await takenPorts([{ ...node, port, tlsPort: port, httpPort: port }]);
    expect(taken).toEqual([
      `${port} (clients of node1)`,
      `${port} (HTTP of node1)`,
      `${port} (TLS of node1)`,
    ]);
  });

  it("reports a client port as in use even if it is bound only on IPv6", async () => {
    const port = await occupyPort("::1");
    const [node] = planCluster(options({ nodes: 1, basePort: 20_000 }));
    expect(await takenPorts([{ ...node, port }])).toEqual([`${port} (clients of node1)`]);
  });

  it("skips the peer port if the cluster has a single node", async () => {
    const port = await occupyPort("127.0.0.1");
    const [node] = planCluster(options({ nodes: 1, basePort: 20_000 }));
    const plan = { ...node, port: 0, tlsPort: 0, httpPort: 0, peerPort: port };
    expect(await takenPorts([plan])).toEqual([]);
    const [taken] = await takenPorts([plan, plan]);
    expect(taken).toBe(`${port} (peers of node1)`);
  });

  it("finds a higher free base port for the whole cluster, or returns null if there is none", async () => {
    const free = await freeBasePort(options({ nodes: 1, basePort: 21_000 }));
    expect(free).toBeGreaterThan(21_000);
    expect(await freeBasePort(options({ basePort: 55_000 }))).toBeNull();
  });
});

describe("the terminal output of ferrite dev", () => {
  it.each<[string, string]>([
    ['{"level":"warn","time":"t","node":"n","msg":"slow disk"}', "warn slow disk"],
    [
      '{"level":"warn","msg":"link lost","peer":"node2","attempt":3,"more":{"a":1}}',
      "warn link lost (peer=node2 attempt=3)",
    ],
    ['{"level":"error","err":{"message":"EIO"},"msg":"write failed"}', "error write failed: EIO"],
    ["FATAL ERROR: heap out of memory\n", "FATAL ERROR: heap out of memory"],
    ["null", "null"],
    ['{"a":1}', '{"a":1}'],
    ["\u001b[2Jgone", " [2Jgone"],
    ["x".repeat(1000), `${"x".repeat(300)}...`],
  ])("shows a node's log line %j as %j", (line, shown) => {
    expect(shortLogLine(line)).toBe(shown);
  });

  it("gets the last lines of a long log file from lastLogLines(), or a notice if the file is unreadable", async () => {
    const path = join(temporaryDirectory(), "log");
    writeFileSync(path, Array.from({ length: 5000 }, (_, at) => `line ${at}\n`).join(""));
    expect(await lastLogLines(path, 2)).toEqual(["line 4998", "line 4999"]);
    expect((await lastLogLines(`${path}.no`, 2))[0]).toContain("cannot be read");
  });
});

describe("a development cluster with several shards", () => {
  it("numbers its nodes consecutively across shards, and gives each node its peers in the same shard and the nodes of the first shard", () => {
    const nodes = planCluster(options({ shards: 2 }));
    const certificates = { certFile: "c", keyFile: "k", caFile: "a" };
    const [first, further] = [nodes[0], nodes[3]].map((node) =>
      read(configText(node, { nodes, certificates, settings: [], joinToken: "t".repeat(64) })),
    );
    expect(first).toMatchObject({ shardId: 0, shards: 2, firstShard: [] });
    expect(further).toMatchObject({
      nodeName: "node4",
      port: 6679,
      shardId: 1,
      peers: [{ name: "node5" }, { name: "node6" }],
      firstShard: [{ name: "node1" }, { name: "node2" }, { name: "node3" }],
    });
  });

  it("uses distinct ports for up to 15 nodes, and refuses more nodes", () => {
    const ports = planCluster(options({ shards: 5 })).flatMap((node) => [
      node.port,
      node.tlsPort,
      node.peerPort,
      node.httpPort,
    ]);
    expect(new Set(ports).size).toBe(60);
    expect(() => planCluster(options({ shards: 6 }))).toThrow("at most 15 nodes");
  });
});
