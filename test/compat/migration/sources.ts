/** Real servers to migrate from, and the import as a background job. MIGRATION_SERVER selects another Redis or Valkey. */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import type { NodeSession } from "../../../packages/cli/src/connection/node-session.ts";
import {
  RespError,
  type RespValue,
  type Word,
} from "../../../packages/cli/src/connection/resp-value.ts";
import { run } from "../../../packages/cli/src/program.ts";
import { FakeWorld } from "../../../packages/cli/test/fixtures/fake-world.ts";
import { OneNode } from "../../../packages/cli/test/user/one-node.ts";
import { slotOf } from "../../../packages/node/src/engine/shards/slots.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { openSession } from "../key-contents.ts";
import { REDIS_SERVER } from "../redis-server.ts";

const BINARY = process.env["MIGRATION_SERVER"] ?? REDIS_SERVER;
const DATA_SETTINGS = [
  'save ""',
  "repl-diskless-sync-delay 0",
  "repl-backlog-size 32mb",
  // Ping often: before its first ping, a primary has the replication offset 0, with which a cluster replica refuses a failover.
  "repl-ping-replica-period 1",
];

export type Request = readonly Word[];

/** A folder that is removed when the test ends. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-migration-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** A server process that is killed when the test ends. */
export class Server {
  readonly port: number;
  readonly url: string;
  readonly #password: string | undefined;
  kill: () => Promise<unknown> = () => Promise.resolve();
  isAlive = false;

  constructor(port: number, password?: string) {
    this.port = port;
    this.url = `redis://127.0.0.1:${port}`;
    this.#password = password;
  }

  static async start(settings: readonly string[] = [], password?: string): Promise<Server> {
    const server = new Server((await freePorts(1))[0], password);
    await server.launch(settings);
    return server;
  }

  /** Each launch has a new, empty directory. */
  async launch(settings: readonly string[] = []): Promise<void> {
    const folder = temporaryFolder();
    const isSentinel = settings.some((line) => line.startsWith("sentinel "));
    const lines = [`port ${this.port}`, "bind 127.0.0.1", `dir ${folder}`];
    if (this.#password !== undefined) lines.push(`requirepass ${this.#password}`);
    const path = join(folder, "redis.conf");
    writeFileSync(path, [...lines, ...(isSentinel ? [] : DATA_SETTINGS), ...settings].join("\n"));
    const child = spawn(BINARY, [path, ...(isSentinel ? ["--sentinel"] : [])], { stdio: "ignore" });
    const exited = new Promise((resolve) => child.once("exit", resolve));
    this.isAlive = true;
    this.kill = () => {
      this.isAlive = false;
      child.kill("SIGKILL");
      return exited;
    };
    onTestFinished(async () => void (await this.kill()));
    await eventually(() => this.call("PING"));
  }

  /** Sends a pipeline on a connection of its own. */
  async ask(requests: readonly Request[]): Promise<readonly RespValue[]> {
    const session: NodeSession = openSession(this.port);
    try {
      if (this.#password !== undefined) await session.askOne("AUTH", this.#password);
      return await session.ask(requests);
    } finally {
      session.close();
    }
  }

  async call(...request: Request): Promise<RespValue> {
    const [reply] = await this.ask([request]);
    if (reply instanceof RespError) throw new Error(reply.text);
    return reply;
  }

  async hasInfo(text: string): Promise<void> {
    await eventually(async () => expect(await this.call("INFO")).toContain(text));
  }
}

export class RedisCluster {
  readonly servers: Server[] = [];

  /** The first three servers are primaries, and the next three, if any, their replicas. */
  static async start(hasReplicas: boolean): Promise<RedisCluster> {
    const cluster = new RedisCluster();
    for (let count = 0; count < (hasReplicas ? 6 : 3); count++) await cluster.add();
    const { servers } = cluster;
    for (const [at, range] of ["0 5460", "5461 10922", "10923 16383"].entries()) {
      await servers[at].call("CLUSTER", "ADDSLOTSRANGE", ...range.split(" "));
    }
    for (const [at, replica] of servers.slice(3).entries()) {
      const id = (await servers[at].call("CLUSTER", "MYID")) as string;
      await eventually(() => replica.call("CLUSTER", "REPLICATE", id));
    }
    for (const replica of servers.slice(3)) await replica.hasInfo("master_link_status:up");
    await cluster.settled();
    return cluster;
  }

  /** Adds a primary without slots. */
  async add(): Promise<Server> {
    const [bus] = await freePorts(1);
    const server = await Server.start([
      "cluster-enabled yes",
      `cluster-port ${bus}`,
      "cluster-node-timeout 3000",
      "cluster-allow-replica-migration no",
    ]);
    await server.call("CLUSTER", "SET-CONFIG-EPOCH", String(this.servers.length + 1));
    for (const other of this.servers) {
      await other.call("CLUSTER", "MEET", "127.0.0.1", String(server.port), String(bus));
    }
    this.servers.push(server);
    return server;
  }

  async settled(): Promise<void> {
    for (const server of this.servers) {
      await eventually(async () => {
        expect(await server.call("CLUSTER", "INFO")).toContain("cluster_state:ok");
        const nodes = (await server.call("CLUSTER", "NODES")) as string;
        expect(nodes).not.toContain("handshake");
        expect(nodes.trim().split("\n")).toHaveLength(this.servers.length);
      });
    }
  }

  /** Sends each request to the owner of its first argument, and returns how many succeeded. It follows no redirects. */
  async write(requests: readonly Request[]): Promise<number> {
    const informant = this.servers.find(({ isAlive }) => isAlive)!;
    const ranges = (await informant.call("CLUSTER", "SLOTS")) as [number, number, unknown[]][];
    const byPort = Map.groupBy(requests, ([, key]) => {
      const slot = slotOf(Buffer.from(key));
      return ranges.find(([first, last]) => first <= slot && slot <= last)?.[2][1];
    });
    const outcomes = await Promise.allSettled(
      Array.from(byPort, ([port, own]) => this.servers.find((one) => one.port === port)!.ask(own)),
    );
    const replies = outcomes.flatMap((one) => (one.status === "fulfilled" ? one.value : []));
    return replies.filter((reply) => !(reply instanceof RespError)).length;
  }
}

export interface Import {
  readonly world: FakeWorld;
  readonly exited: Promise<number>;
  /** Waits until the import prints this text to standard error, and fails if the import ends without it. */
  says(text: string): Promise<void>;
  /** Like `says`, for standard output. */
  prints(text: string): Promise<void>;
  /** Presses Ctrl-C. */
  stop(): Promise<number>;
}

export function startImport(words: readonly string[], world: FakeWorld = new FakeWorld()): Import {
  let hasExited = false;
  const exited = run(["import", ...words], world).finally(() => (hasExited = true));
  return {
    world,
    exited,
    async says(text) {
      await eventually(() => expect(hasExited || world.errors.includes(text)).toBe(true));
      expect(world.errors).toContain(text);
    },
    async prints(text) {
      await eventually(() => expect(hasExited || world.output.includes(text)).toBe(true));
      expect(world.output, world.errors).toContain(text);
    },
    stop() {
      world.fakeProcess.emit("SIGINT");
      return exited;
    },
  };
}

/** Runs an import to its end. */
export async function runImport(
  ...words: readonly string[]
): Promise<{ code: number; lines: readonly string[]; errors: string }> {
  const { world, exited } = startImport(words);
  return { code: await exited, lines: world.printed, errors: world.errors };
}

/** A Ferrite node that is empty and stops when the test ends, and the options that select it. */
export async function startTarget(): Promise<{ target: Server; to: readonly string[] }> {
  const node = await OneNode.start();
  onTestFinished(() => node.stop());
  return { target: new Server(Number(node.port)), to: ["--port", node.port] };
}

export function numbered(count: number, request: (at: number) => Request): Request[] {
  return Array.from({ length: count }, (_, at) => request(at));
}
