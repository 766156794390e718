/**
 * A node with cold values (values stored on disk) of every type, and a reference node that gets the same writes but keeps all
 * values in memory.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, vi } from "vitest";
import type { Word } from "../../src/connection/resp-value.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";

export const SOON = { timeout: 120_000, interval: 50 };
/** Part of every value, so that a test can search files for plaintext. */
export const MARK = "plaintext-mark";
/** Values spill to disk as soon as they are written, into segments of up to 64 KiB. */
const TIERING = ["maxmemory", "4mb", "maxdisk", "1gb", "debug-spill-bytes", "256"];
const DATABASES = ["0", "3"];

type Settings = Readonly<Record<string, string>>;
type Requests = readonly (readonly Word[])[];

export function valueOf(seed: string, length: number): string {
  const noise = createHash("shake256", { outputLength: length }).update(seed).digest("base64url");
  return `${MARK}${noise}`.slice(0, length);
}

/** Writes about 350 KiB, which fills several segments. A second round with the same prefix overwrites the strings. */
export function writesOf(prefix: string, round = 0): Requests {
  const parts = (seed: string): string[] =>
    Array.from({ length: 12 }, (_, at) => valueOf(`${prefix} ${seed} ${at}`, 40));
  return [
    ["HSET", `${prefix}:hash`, ...parts("hash")],
    ["SADD", `${prefix}:set`, ...parts("set")],
    ["ZADD", `${prefix}:sorted`, ...parts("sorted").flatMap((part, at) => [String(at), part])],
    ["DEL", `${prefix}:list`],
    ["RPUSH", `${prefix}:list`, ...parts("list")],
    [
      "HSETEX",
      `${prefix}:session`,
      "PXAT",
      "4102444800000",
      "FIELDS",
      "1",
      "cart",
      valueOf(prefix, 4000),
    ],
    ["DEL", `${prefix}:queue`, `${prefix}:stream`],
    // The list and the stream are so large that their pages are spread over several segments.
    ["RPUSH", `${prefix}:queue`, ...parts("queue").map((part) => valueOf(part, 6000))],
    ...parts("stream").map((part, at) => [
      "XADD",
      `${prefix}:stream`,
      `${at + 1}`,
      "body",
      valueOf(part, 6000),
    ]),
    ["JSON.SET", `${prefix}:json`, "$", JSON.stringify({ parts: parts("json") })],
    ["SET", `${prefix}:resident`, "short"],
    ["SET", `${prefix}:large`, valueOf(`${prefix} large ${round}`, 70_000)],
    ...DATABASES.flatMap((database) => [
      ["SELECT", database],
      ...Array.from({ length: 32 }, (_, at) => [
        "SET",
        `${prefix}:${at}`,
        valueOf(`${prefix} ${database} ${at} ${round}`, 2000 + at),
        ...(at % 2 === 0 ? ["PXAT", "4102444800000"] : []),
      ]),
    ]),
  ];
}

/** A digest of every key's value, with its expiry. */
export async function contentsAt(port: string): Promise<Readonly<Record<string, string>>> {
  const contents: Record<string, string> = {};
  for (const database of DATABASES) {
    const select = ["SELECT", database];
    const keys = (await askNode(port, select, ["KEYS", "*"]))[1] as string[];
    const reads = keys.flatMap((key) => [
      ["DUMP", key],
      ["PEXPIRETIME", key],
    ]);
    const [, ...replies] = await askNode(port, select, ...reads);
    for (const [at, key] of keys.entries()) {
      const value = createHash("sha256")
        .update(replies[2 * at] as string)
        .digest("hex");
      contents[`${database} ${key}`] = `${value} ${replies[2 * at + 1] as number}`;
    }
  }
  return contents;
}

/** The paths of all files below a directory, sorted. */
export function filesBelow(directory: string): readonly string[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .toSorted();
}

export function filesWithPlaintext(directory: string): readonly string[] {
  return filesBelow(directory).filter((path) => readFileSync(path).includes(MARK));
}

export class TieredNode {
  readonly folder: string = mkdtempSync(join(tmpdir(), "ferrite-cli-cold-"));
  #node: OneNode | null = null;
  #reference: OneNode | null = null;

  /** The data directory is `data` in `folder`. */
  async start(settings: Settings = {}): Promise<this> {
    this.#reference = await OneNode.start();
    this.#node = await this.open("data", settings);
    const enable = (): Promise<unknown> => askNode(this.port, ["CONFIG", "SET", ...TIERING]);
    await vi.waitFor(async () => expect(await enable()).toEqual(["OK"]), SOON);
    return this;
  }

  get port(): string {
    return this.#node!.port;
  }

  async write(requests: Requests): Promise<void> {
    const replies = await askNode(this.port, ...requests);
    expect(replies).toEqual(await askNode(this.#reference!.port, ...requests));
  }

  expected(): ReturnType<typeof contentsAt> {
    return contentsAt(this.#reference!.port);
  }

  /** Changes only what `expected` returns. */
  async writeToReference(requests: readonly (readonly string[])[]): Promise<void> {
    await askNode(this.#reference!.port, ...requests);
  }

  open(name: string, settings: Settings = {}): Promise<OneNode> {
    const location = { dir: join(this.folder, name), "node-name": "n1" };
    return OneNode.start(() => Promise.resolve({ ...location, ...settings }));
  }

  /** Starts a node on this data directory and returns its contents. */
  async contentsOf(name: string, settings: Settings = {}): ReturnType<typeof contentsAt> {
    const node = await this.open(name, settings);
    try {
      return await contentsAt(node.port);
    } finally {
      await node.stop();
    }
  }

  newWorld(environment: Settings = {}): FakeWorld {
    const world = new FakeWorld();
    world.workingDirectory = this.folder;
    world.environment = environment;
    return world;
  }

  /** Runs a command that must succeed without a warning, and returns its output. */
  async ferrite(words: readonly string[], world: FakeWorld = this.newWorld()): Promise<string> {
    const code = await run(words, world);
    expect({ code, errors: world.errors }).toEqual({ code: 0, errors: "" });
    return world.output;
  }

  /** Runs a command that must fail, and returns its errors. */
  async failure(words: readonly string[], world: FakeWorld = this.newWorld()): Promise<string> {
    expect(await run(words, world)).not.toBe(0);
    return world.errors;
  }

  async stopNode(): Promise<void> {
    await this.#node?.stop();
    this.#node = null;
  }

  async close(): Promise<void> {
    await this.stopNode();
    await this.#reference?.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
