/**
 * Full nodes that discover each other from seed addresses. Like pods, each has its own loopback address and the same
 * port. A DNS server on loopback serves the test's records.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseConfig, startNode, type NodeHandle } from "@ferrite/node";
import { pino, type Logger } from "pino";
import { expect } from "vitest";
import { DnsServer } from "../../../packages/node/test/cluster/discovery/dns-server.ts";
import { freePorts } from "../harness/free-ports.ts";
import { PeerFixture } from "./peer-fixture.ts";

export const POLL_OPTIONS = { timeout: 60_000, interval: 20 };

/** A starting or running node. */
export interface SeededNode {
  readonly name: string;
  /** Resolves when the node serves, which may never happen. */
  readonly running: Promise<NodeHandle>;
  log(): string;
  stop(): Promise<void>;
}

export class SeededCluster {
  readonly dns: DnsServer;
  readonly peerPort: string;
  readonly #fixture = new PeerFixture();
  readonly #nodes = new Set<SeededNode>();

  static async create(): Promise<SeededCluster> {
    const [peerPort] = await freePorts(1);
    return new SeededCluster(await DnsServer.start(), String(peerPort));
  }

  private constructor(dns: DnsServer, peerPort: string) {
    this.dns = dns;
    this.peerPort = peerPort;
  }

  get directory(): string {
    return this.#fixture.directory;
  }

  /** The node's default address. */
  addressOf(index: number): string {
    return `127.0.0.${index + 11}`;
  }

  /** Starts `ferrite-INDEX`, by default as one of three expected members. */
  async start(
    index: number,
    settings: Readonly<Record<string, string>>,
    directory: string = `data-${index}`,
  ): Promise<SeededNode> {
    const name = `ferrite-${index}`;
    const files = await this.#fixture.nodeFiles(name);
    const values: Record<string, string> = {
      "node-name": name,
      dir: join(this.directory, directory),
      port: "auto",
      "http-port": "no",
      "peer-bind": this.addressOf(index),
      "peer-port": this.peerPort,
      "gossip-port": "no",
      "seeds-dns-servers": this.dns.address,
      "expected-members": "3",
      "peer-tls-cert-file": files.certFile,
      "peer-tls-key-file": files.keyFile,
      "peer-tls-ca-cert-file": files.caFile ?? "",
      ...settings,
    };
    const flags = Object.entries(values).map(([key, value]) => ({ name: key, value, flag: key }));
    const host = { hostname: "host", workingDirectory: this.directory, isTerminal: false };
    const { config } = parseConfig({ flags }, host);
    const lines: string[] = [];
    const node = this.#run(name, startNodeWith(lines, config), lines);
    this.#nodes.add(node);
    return node;
  }

  /** Deletes the node's data directory. */
  loseDisk(index: number): void {
    rmSync(join(this.directory, `data-${index}`), { recursive: true });
  }

  /** Expects that all nodes are ready, belong to one cluster and see `voters` voters. */
  async expectOne(
    nodes: readonly SeededNode[],
    voters: number = nodes.length,
  ): Promise<readonly NodeHandle[]> {
    const handles = await Promise.all(nodes.map(({ running }) => running));
    expect(new Set(handles.map(({ clusterId }) => clusterId)).size).toBe(1);
    for (const node of handles) {
      const seen = (): number => node.replica.members().filter(({ learner }) => !learner).length;
      await expect.poll(seen, POLL_OPTIONS).toBe(voters);
      await expect.poll(() => node.notReady(), POLL_OPTIONS).toBeNull();
    }
    return handles;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#nodes].map((node) => node.stop()));
    await this.dns.close();
    await this.#fixture.close();
  }

  #run(name: string, starting: Starting, lines: readonly string[]): SeededNode {
    const node: SeededNode = {
      name,
      running: starting.running,
      log: () => lines.join(""),
      stop: async () => {
        this.#nodes.delete(node);
        starting.giveUp.abort();
        // A failed start is reported through `running`, so ignore it here.
        const handle = await starting.running.catch(() => null);
        await handle?.stop();
      },
    };
    return node;
  }
}

interface Starting {
  readonly running: Promise<NodeHandle>;
  readonly giveUp: AbortController;
}

function startNodeWith(
  lines: string[],
  config: Parameters<typeof startNode>[0]["config"],
): Starting {
  const giveUp = new AbortController();
  const logger: Logger = pino({}, { write: (line: string) => void lines.push(line) });
  return { running: startNode({ config, logger, signal: giveUp.signal }), giveUp };
}
