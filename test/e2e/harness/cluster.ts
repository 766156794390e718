/**
 * A real cluster for a test: `ferrite start` processes on loopback, with mutual TLS and real disks. `close` kills the
 * processes and removes their files.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { createWriteStream, existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ensureDevelopmentCertificates, type PeerCertificateFiles } from "@ferrite/cli";
import { CHILD_ENVIRONMENT } from "../../child-environment.ts";
import { FEATURE_LEVEL_MAX } from "../../../packages/node/src/engine/feature-level.ts";
import { ferriteProgram } from "./ferrite-program.ts";
import { freePorts } from "./free-ports.ts";
import { RespClient, RespError, type RespValue } from "./resp-client.ts";

/** Whether every test cluster moves its values to disk after each write. */
const SPILLS_ALL = process.env["SPILL_ALL"] === "1";

/** The path of the `ferrite` program that `npm start` runs. */
export const FERRITE: string = await ferriteProgram();
/** Makes a node exit when the test process dies. Otherwise it would outlive a killed test run. */
export const ENDS_WITH_PARENT: readonly string[] = [
  "--import",
  "data:text/javascript,process.on('disconnect',()=>process.kill(process.pid,'SIGKILL'))",
];
/** Long enough for a heavily overloaded machine. */
const READY_TIMEOUT_MS = 120_000;
const SHOWN_LOG_LINES = 6;
const POLL_MS = { min: 20, max: 250 };
/** The polling interval grows to this fraction of the time waited so far, within the bounds of POLL_MS. */
const POLL_SHARE = 0.1;

export interface TestNode {
  readonly index: number;
  readonly name: string;
  /** The address that all ports of the node bind to. */
  readonly host: string;
  readonly port: number;
  readonly peerPort: number;
  readonly httpPort: number;
  readonly dataDir: string;
  readonly logFile: string;
}

export interface TestClusterOptions {
  /** The number of nodes. The default is 3. */
  readonly nodes?: number;
  /** Number of founding members, which `start` starts. The other nodes may join later. Default: all. */
  readonly founders?: number;
  /** Settings for every node, by their configuration names. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Whether every node gets a `cluster-client-port`. */
  readonly hasClusterPorts?: boolean;
  /** Environment of every node, besides PATH. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Additional environment of one node. */
  readonly environmentOf?: (name: string) => Readonly<Record<string, string>>;
  /** Address that a node listens on; default 127.0.0.1. */
  readonly hostOf?: (index: number) => string;
  /** The program of a node, read at each start. Default: this checkout's build. */
  readonly programOf?: (index: number) => string;
  /** Names of settings that the program of a node does not know. */
  readonly settingsUnknownTo?: (index: number) => readonly string[];
  /** A wrapper command that must `exec` the node's program. */
  readonly launcherOf?: (index: number) => readonly string[];
  /** The address at which peers reach a node, such as a proxy. Default: its peer port. */
  readonly peerAddress?: (node: TestNode) => Promise<string>;
  /** Where a node keeps its data; default: a directory of its own below the cluster's. */
  readonly dataDir?: (name: string) => string | null;
  /**
   * Set for a shard of a `ShardedCluster`. Its nodes then use shard-specific names and the shared CA, and even a single node has a
   * peer port.
   */
  readonly shard?: { readonly namePrefix: string; readonly certificateDirectory: string };
}

type PeerFiles = Pick<PeerCertificateFiles, "certFile" | "keyFile" | "caFile">;

/** All node processes of this test run, which are killed on exit. */
const running = new Set<ChildProcess>();
process.once("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});

export class TestCluster {
  readonly nodes: readonly TestNode[];
  /** By node index. Empty without `hasClusterPorts`. */
  readonly clusterPorts: readonly number[];
  readonly directory: string;
  readonly #options: TestClusterOptions;
  readonly #children: (ChildProcess | null)[];
  /** For each node's latest process, its exit code. It resolves once the log file is complete. */
  readonly #ends: Promise<number | null>[] = [];
  readonly #certificates: ReadonlyMap<string, PeerFiles>;
  readonly #peerAddresses: ReadonlyMap<string, string>;

  /** Starts all nodes and waits until they are ready. */
  static async start(options: TestClusterOptions = {}): Promise<TestCluster> {
    const cluster = await TestCluster.prepare(options);
    try {
      const founders = cluster.nodes.slice(0, options.founders);
      for (const node of founders) cluster.spawn(node.index);
      await Promise.all(founders.map((node) => cluster.ready(node.index)));
      return cluster;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  /** Creates the directories and certificates and reserves the ports, without starting any node. */
  static async prepare(options: TestClusterOptions = {}): Promise<TestCluster> {
    const directory = mkdtempSync(join(tmpdir(), "ferrite-e2e-"));
    const count = options.nodes ?? 3;
    const ports = await freePorts(count * (options.hasClusterPorts === true ? 4 : 3));
    const clusterPorts = ports.slice(count * 3);
    const nodes = Array.from({ length: count }, (_, index): TestNode => {
      const name = `${options.shard?.namePrefix ?? "node"}${index + 1}`;
      return {
        index,
        name,
        host: options.hostOf?.(index) ?? "127.0.0.1",
        port: ports[index * 3],
        peerPort: ports[index * 3 + 1],
        httpPort: ports[index * 3 + 2],
        dataDir: options.dataDir?.(name) ?? join(directory, name),
        logFile: join(directory, `${name}.log`),
      };
    });
    const certificates = await ensureDevelopmentCertificates({
      directory: options.shard?.certificateDirectory ?? join(directory, "certs"),
      nodeNames: nodes.map((node) => node.name),
    });
    const peerAddresses = new Map<string, string>();
    for (const node of nodes) {
      const address = await options.peerAddress?.(node);
      peerAddresses.set(node.name, address ?? `${node.host}:${node.peerPort}`);
    }
    return new TestCluster({
      directory,
      nodes,
      clusterPorts,
      options,
      certificates,
      peerAddresses,
    });
  }

  private constructor(parts: {
    readonly directory: string;
    readonly nodes: readonly TestNode[];
    readonly clusterPorts: readonly number[];
    readonly options: TestClusterOptions;
    readonly certificates: ReadonlyMap<string, PeerFiles>;
    readonly peerAddresses: ReadonlyMap<string, string>;
  }) {
    this.directory = parts.directory;
    this.nodes = parts.nodes;
    this.clusterPorts = parts.clusterPorts;
    this.#options = parts.options;
    this.#certificates = parts.certificates;
    this.#peerAddresses = parts.peerAddresses;
    this.#children = parts.nodes.map(() => null);
  }

  /** Starts a node without waiting for it. `more` overrides the cluster's settings. */
  spawn(index: number, more: Readonly<Record<string, string>> = {}): ChildProcess {
    return this.spawnWith(index, this.flags(index, more), this.directory);
  }

  /** Starts `ferrite start` with exactly these arguments, in the given working directory. */
  spawnWith(index: number, words: readonly string[], workingDirectory: string): ChildProcess {
    const node = this.nodes[index];
    const launcher = this.#options.launcherOf?.(index) ?? [];
    const ferrite = this.#options.programOf?.(index) ?? FERRITE;
    const command = [process.execPath, ...ENDS_WITH_PARENT, ferrite, "start"];
    const [program, ...rest] = [...launcher, ...command, ...words];
    const child = spawn(program, rest, {
      cwd: workingDirectory,
      // `ENDS_WITH_PARENT` uses the IPC channel to detect that the test process has died.
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      env: {
        ...CHILD_ENVIRONMENT,
        HOME: this.directory,
        ...this.#options.environment,
        ...this.#options.environmentOf?.(node.name),
      },
    });
    running.add(child);
    const log = createWriteStream(node.logFile, { flags: "a" });
    child.stdout!.pipe(log, { end: false });
    child.stderr!.pipe(log, { end: false });
    child.once("exit", () => running.delete(child));
    this.#ends[index] = new Promise((resolve) => {
      child.once("close", (code) => {
        log.end(() => {
          if (this.#children[index] === child) this.#children[index] = null;
          resolve(code);
        });
      });
    });
    this.#children[index] = child;
    return child;
  }

  /** The arguments of `ferrite start` for one node. `more` overrides the cluster's settings. */
  flags(index: number, more: Readonly<Record<string, string>> = {}): string[] {
    const settings = {
      ...this.#settingsOf(this.nodes[index]),
      ...(this.#options.hasClusterPorts === true
        ? { "cluster-client-port": String(this.clusterPorts[index]) }
        : {}),
      ...(SPILLS_ALL ? { "debug-spill-bytes": "1" } : {}),
      ...this.#options.settings,
      ...more,
    };
    const unknown = this.#options.settingsUnknownTo?.(index) ?? [];
    return Object.entries(settings)
      .filter(([name]) => !unknown.includes(name))
      .flatMap(([name, value]) => ["--set", `${name}=${value}`]);
  }

  /** Returns the founding members in the format of the `peers` and `first-shard` settings. */
  peers(): string {
    const founders = this.nodes.slice(0, this.#options.founders);
    return founders.map(({ name }) => `${name}=${this.#peerAddresses.get(name)}`).join(",");
  }

  /** Waits until `/readyz` succeeds. Rejects with the end of the log on a timeout or an exit. */
  async ready(index: number): Promise<void> {
    const node = this.nodes[index];
    const startedMs = Date.now();
    let lastResponse = "nothing";
    while (Date.now() < startedMs + READY_TIMEOUT_MS) {
      if (this.#children[index] === null)
        throw new Error(`${node.name} ended:\n${this.#endOfLog(index)}`);
      const response = await fetch(`http://${node.host}:${node.httpPort}/readyz`).catch(() => null);
      if (response !== null && response.status === 200) return;
      lastResponse = (await response?.text().catch(() => null)) ?? lastResponse;
      await backOff(startedMs);
    }
    const failed = lastResponse.split("\n").filter((line) => !line.startsWith("[+]"));
    throw new Error(
      `${node.name} was not ready within ${READY_TIMEOUT_MS} ms, /readyz said ${failed.join("; ")}\n${this.#endOfLog(index)}`,
    );
  }

  /**
   * Waits until a node replies to commands, ready or not. A connect is not enough, because startup briefly test-binds
   * the ports.
   */
  async answers(index: number): Promise<void> {
    await until(`${this.nodes[index].name} answers`, () =>
      this.call(index, "ECHO", "there").then(
        () => true,
        () => false,
      ),
    );
  }

  /** Stays true until the node has exited and its log file is complete. */
  isRunning(index: number): boolean {
    return this.#children[index] !== null;
  }

  /** Process id of a running node. */
  pid(index: number): number {
    return this.#children[index]!.pid!;
  }

  /** Sends a signal and waits for the exit. Returns the exit code, or null if the signal killed the process. */
  async end(index: number, signal: NodeJS.Signals): Promise<number | null> {
    const child = this.#children[index];
    if (child === null || child === undefined) return null;
    child.kill(signal);
    return await this.ended(index);
  }

  /** Waits until the node has exited and its log file is complete. */
  ended(index: number): Promise<number | null> {
    return this.#ends[index] ?? Promise.resolve(null);
  }

  client(index: number): Promise<RespClient> {
    const { port, host } = this.nodes[index];
    return RespClient.connect(port, host);
  }

  /** Runs one command on a new connection. */
  async call(index: number, ...words: readonly string[]): Promise<RespValue> {
    const client = await this.client(index);
    try {
      return await client.call(...words);
    } finally {
      client.close();
    }
  }

  /** Waits for a node that reports itself as leader, and returns its index. */
  async leader(): Promise<number> {
    const startedMs = Date.now();
    while (Date.now() < startedMs + READY_TIMEOUT_MS) {
      for (const node of this.nodes) {
        if (this.#children[node.index] === null) continue;
        // A node that is starting or has just been killed gives no reply, and is asked again in the next round.
        const info = await this.call(node.index, "INFO", "raft").catch(() => null);
        if (typeof info === "string" && info.includes("raft_role:leader")) return node.index;
      }
      await backOff(startedMs);
    }
    throw new Error("no node leads");
  }

  /**
   * Waits until all founding members have the newest feature level. A new cluster can become ready earlier if one of them starts
   * late.
   */
  async newestLevel(): Promise<void> {
    for (const { index, name } of this.nodes.slice(0, this.#options.founders)) {
      await until(`${name} is at the newest feature level`, async () => {
        return (await this.status(index)).get("feature_level") === FEATURE_LEVEL_MAX;
      });
    }
  }

  /** Waits until every node has applied all acknowledged writes. Even an ACL change does not wait for a stalled node. */
  async caughtUp(): Promise<void> {
    for (const { index, name } of this.nodes) {
      await until(`${name} has caught up`, async () => {
        const client = await this.client(index);
        try {
          const replies = await Promise.all(
            client.pipeline([["FERRITE.CONSISTENCY", "linearizable"], ["DBSIZE"]]),
          );
          return !replies.some((reply) => reply instanceof RespError);
        } finally {
          client.close();
        }
      });
    }
  }

  /** Returns the outcome of a state check. Repeats the check while a member reports "busy", as it does during a snapshot. */
  async stateOutcome(index: number): Promise<RespValue> {
    let check: readonly RespValue[] = [];
    await until("no member is too busy for a state check", async () => {
      check = (await this.call(index, "FERRITE.STATE", "CHECK")) as readonly RespValue[];
      return check[1] !== "incomplete" || !JSON.stringify(check).includes('"busy"');
    });
    return check[1];
  }

  /** The scalar fields of FERRITE.STATUS. */
  async status(index: number): Promise<ReadonlyMap<string, string | number | null>> {
    const reply = await this.call(index, "FERRITE.STATUS");
    if (!Array.isArray(reply)) throw new Error(`FERRITE.STATUS: ${JSON.stringify(reply)}`);
    const facts = new Map<string, string | number | null>();
    for (let at = 0; at + 1 < reply.length; at += 2) {
      const value = reply[at + 1] as RespValue;
      if (value === null || typeof value === "string" || typeof value === "number") {
        facts.set(String(reply[at]), value);
      }
    }
    return facts;
  }

  /** The fields of one INFO section. */
  async info(index: number, section: string): Promise<ReadonlyMap<string, string>> {
    const text = await this.call(index, "INFO", section);
    if (typeof text !== "string")
      throw new Error(`INFO ${section}: ${text instanceof RespError ? text.text : "?"}`);
    return new Map(
      text
        .split("\r\n")
        .filter((line) => line.includes(":"))
        .map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 1)]),
    );
  }

  /** Waits until the log contains a text. Another thread writes the log, so a line can appear after its event. */
  async says(index: number, text: string): Promise<void> {
    await until(`the log says "${text}"`, () => this.log(index).includes(text));
  }

  log(index: number): string {
    const { logFile } = this.nodes[index];
    return existsSync(logFile) ? readFileSync(logFile, "utf8") : "";
  }

  /** Returns only the last lines of the log, because error messages may be truncated. */
  #endOfLog(index: number): string {
    return this.log(index).trimEnd().split("\n").slice(-SHOWN_LOG_LINES).join("\n");
  }

  /** Kills all processes and keeps their files. */
  async endAll(): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.end(node.index, "SIGKILL")));
  }

  /** The first log line about a command that threw. A node survives that, and fault tests tolerate a lost connection. */
  defect(): string | undefined {
    return this.nodes
      .flatMap((_, index) => this.log(index).split("\n"))
      .find((line) => line.includes("a command threw"));
  }

  /** Kills all processes and removes the directory. */
  async close(): Promise<void> {
    await this.endAll();
    const defect = this.defect();
    rmSync(this.directory, { recursive: true, force: true });
    if (defect !== undefined) throw new Error(defect);
  }

  #settingsOf(node: TestNode): Record<string, string> {
    const files = this.#certificates.get(node.name)!;
    const peers = this.nodes
      .slice(0, this.#options.founders)
      .filter((other) => other !== node)
      .map((other) => `${other.name}=${this.#peerAddresses.get(other.name)}`);
    const common = {
      "node-name": node.name,
      dir: node.dataDir,
      bind: node.host,
      port: String(node.port),
      "http-bind": node.host,
      "http-port": String(node.httpPort),
      "log-format": "json",
      // The nodes share a disk with each other and with other suites, so brief stalls are normal.
      "disk-stall-timeout-ms": "10000",
      // Keeps logins fast.
      "password-hash-iterations": "1000",
    };
    if (peers.length === 0 && this.#options.shard === undefined) return common;
    return {
      ...common,
      ...(peers.length === 0 ? {} : { peers: peers.join(",") }),
      "peer-port": String(node.peerPort),
      "peer-announce": this.#peerAddresses.get(node.name)!,
      "peer-tls-cert-file": files.certFile,
      "peer-tls-key-file": files.keyFile,
      "peer-tls-ca-cert-file": files.caFile,
      // The gossip library costs each node a second of CPU time to load. Gossip tests set a port.
      "gossip-port": "no",
    };
  }
}

/** Polls until the condition holds. Rejects with `what` on a timeout. */
export async function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  timeoutMs: number = READY_TIMEOUT_MS,
): Promise<void> {
  const startedMs = Date.now();
  while (!(await condition())) {
    if (Date.now() > startedMs + timeoutMs)
      throw new Error(`waited ${timeoutMs} ms in vain: ${what}`);
    await backOff(startedMs);
  }
}

/** Polls less often as a wait gets longer, so that polling does not starve the nodes on a busy machine. */
function backOff(startedMs: number): Promise<void> {
  const shareMs = (Date.now() - startedMs) * POLL_SHARE;
  return pause(Math.min(POLL_MS.max, Math.max(POLL_MS.min, shareMs)));
}

/** Prints a figure that a test has measured. */
export function report(line: string): void {
  process.stdout.write(`    ${line}\n`);
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
