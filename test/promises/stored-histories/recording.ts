/** Shared helpers of the recorders and the tests in this folder. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { FERRITE, TestCluster, type TestClusterOptions } from "../../e2e/harness/cluster.ts";
import { RespError, type RespValue } from "../../e2e/harness/resp-client.ts";
import { readContents, type StoredContents } from "../stored-data/contents.ts";
import { pack } from "../stored-data/pack.ts";

export interface Recording {
  /** The data that clients read from the released version before it was killed. */
  readonly contents: StoredContents;
  /** In a cluster, the index of the node that led. */
  readonly leader?: number;
}

/** The key of a script that only the leader has in its log. */
export const UNCOMMITTED_KEY = "todo";

/** Nodes with their data directories in one temporary folder. They run `program`, which may change between starts. */
export class RecordedNodes {
  readonly folder: string = mkdtempSync(join(tmpdir(), "ferrite-history-"));
  program: string = FERRITE;
  cluster!: TestCluster;

  /** Prepares the nodes without starting them. */
  static async prepare(count: number, options: TestClusterOptions = {}): Promise<RecordedNodes> {
    const nodes = new RecordedNodes();
    nodes.cluster = await TestCluster.prepare({
      ...options,
      nodes: count,
      // A long election timeout keeps one leader on a busy machine.
      settings: { "log-segment-bytes": "1mb", "election-timeout-ms": "3000" },
      dataDir: (name) => join(nodes.folder, name),
      programOf: () => nodes.program,
    });
    return nodes;
  }

  /** Starts the nodes, by default all, and waits until they are ready. */
  async start(
    indexes: number[] = this.cluster.nodes.map(({ index }) => index),
    settings: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    for (const index of indexes) this.cluster.spawn(index, settings);
    await Promise.all(indexes.map((index) => this.cluster.ready(index)));
  }

  /** Runs a command that must succeed, at the first node. */
  async run(...words: readonly string[]): Promise<RespValue> {
    const reply = await this.cluster.call(0, ...words);
    if (reply instanceof RespError) throw new Error(`${words[0]}: ${reply.text}`);
    return reply;
  }

  async withClient<Result>(
    index: number,
    use: (client: Redis) => Promise<Result>,
  ): Promise<Result> {
    const client = new Redis({ port: this.cluster.nodes[index].port, protocol: 2 });
    try {
      return await use(client);
    } finally {
      client.disconnect();
    }
  }

  contents(index: number = 0): Promise<StoredContents> {
    return this.withClient(index, (client) => readContents(client, []));
  }

  /** Writes `NAME.tar.gz`. The nodes must be stopped. */
  saveDirectories(name: string): void {
    pack(this.folder, pathOf(`${name}.tar.gz`), ["*/audit"]);
  }

  async close(): Promise<void> {
    await this.cluster.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

export function pathOf(file: string): string {
  return join(import.meta.dirname, file);
}

export function writeRecording(name: string, recording: Recording): void {
  writeFileSync(pathOf(`${name}.json`), `${JSON.stringify(recording, null, 2)}\n`);
}

export function readRecording(name: string): Recording {
  return JSON.parse(readFileSync(pathOf(`${name}.json`), "utf8")) as Recording;
}
