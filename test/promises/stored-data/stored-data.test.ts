/**
 * Data that a released version has stored opens whole, and goes on. Each release has a folder here, named after its
 * commit and recorded with `record.ts`.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { atDepth } from "../../depth.ts";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import { LATEST_RELEASE, RELEASE_LEVELS } from "../releases/released-program.ts";
import { askAgain } from "./answers-life.ts";
import { contentsAt, readContents, type RecordedContents } from "./contents.ts";
import { httpAccess, KINDS, passwordOfDefault, type Kind } from "./kinds.ts";
import { freeClusterPorts, LaunchedFerrite, type Ports } from "../launch.ts";
import { TEST_PASSWORDS } from "./life.ts";
import { unpack } from "./unpack.ts";

const FORMATS: readonly string[] = Object.keys(RELEASE_LEVELS);

/** An expired user is removed by the cluster some moments after the start. */
const SETTLED = { timeout: 100_000, interval: 200 };

it("has directories of every format, and no others", () => {
  const folders = readdirSync(import.meta.dirname, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => entry.name);
  expect(folders.toSorted()).toEqual(FORMATS.toSorted());
  for (const format of FORMATS) {
    const files = KINDS.flatMap(({ name }) => [`${name}.json`, `${name}.tar.gz`]);
    expect(readdirSync(join(import.meta.dirname, format)).toSorted()).toEqual(files.toSorted());
  }
});

it.each(KINDS)("has keys of every type in the newest format, $name", ({ name }) => {
  const path = join(import.meta.dirname, FORMATS.at(-1)!, `${name}.json`);
  const { keys } = JSON.parse(readFileSync(path, "utf8")) as RecordedContents;
  const types = new Set(Object.values(keys).map(({ type }) => type));
  const collections = ["hash", "list", "set", "stream", "string", "zset"];
  const modules = ["CMSk-TYPE", "MBbloom--", "MBbloomCF", "ReJSON-RL", "TDIS-TYPE", "TopK-TYPE"];
  expect([...types].toSorted()).toEqual([...modules, ...collections, "vectorset"].toSorted());
});

it.each(KINDS)("has packed answers in the newest format, $name", ({ name }) => {
  const path = join(import.meta.dirname, FORMATS.at(-1)!, `${name}.json`);
  const { keys } = JSON.parse(readFileSync(path, "utf8")) as RecordedContents;
  const answers = Object.entries(keys).filter(([key]) => key.startsWith("answer:"));
  const formats = answers.map(([, { value }]) => (value as string).charCodeAt(0));
  expect(new Set(formats)).toContain(2);
});

const all = FORMATS.flatMap((format) => KINDS.map((kind) => ({ format, kind, of: kind.name })));
/** The CI tier opens the single nodes of every release and the cluster of the latest one. The long tier opens all. */
const cases = atDepth(
  all.filter(({ format, kind }) => kind.nodeCount === 1 || format === LATEST_RELEASE),
  all,
);
describe.each(cases)("The data of $format, $of", ({ format, kind }) => {
  const source = join(import.meta.dirname, format, kind.name);
  const text = readFileSync(`${source}.json`, "utf8");
  const { answers = [], ...stored } = JSON.parse(text) as RecordedContents;
  const settings = Object.keys(stored.settings);
  let world: OpenedData;
  beforeAll(async () => {
    world = new OpenedData(kind, await freeClusterPorts(kind.nodeCount));
    unpack(`${source}.tar.gz`, world.folder);
    world.readTrails();
    await world.start();
  });
  afterAll(async () => {
    await world.close();
  });

  it("has every key with its value and end, every user and setting, on each node", async () => {
    expect(Object.keys(stored.keys).length).toBeGreaterThan(100);
    for (const client of world.clients) {
      const expected = contentsAt(stored, Date.now());
      await expect.poll(() => readContents(client, settings), SETTLED).toEqual(expected);
    }
  });

  it.runIf(answers.length > 0)("finds every answer again, at each node", async () => {
    for (const port of world.httpPorts) {
      await expect.poll(() => askAgain(httpAccess(kind, port), answers), SETTLED).toEqual(answers);
    }
  });

  it("lets everybody in with the password of then, and with no other", async () => {
    const [client] = world.clients;
    for (const [user, password] of Object.entries(TEST_PASSWORDS)) {
      const own = client.duplicate({ username: user, password, enableReadyCheck: false });
      expect(await own.get("many:1")).toBe("value 1");
      await expect(own.flushall()).rejects.toThrow("NOPERM");
      await expect(own.auth(user, `${password}-not`)).rejects.toThrow("WRONGPASS");
      own.disconnect();
    }
  });

  it("has every record of the audit trail, as it was written", async () => {
    for (const [index, lines] of world.trails.entries()) {
      expect(lines.length).toBeGreaterThan(0);
      const answer = await world.clients[index].call("FERRITE.AUDIT", "SINCE", "0");
      expect((answer as string[]).slice(0, lines.length)).toEqual(lines);
    }
  });

  it("goes on: new writes stay beside the old, and the trail is one chain", async () => {
    const before = contentsAt(stored, Date.now()).keys;
    await world.clients[0].set("text", "written today");
    expect(await world.clients[0].incr("number")).toBe(43);
    await world.clients[0].call("ACL", "SETUSER", "new", "on", "nopass", "+ping");
    await world.restart();
    for (const client of world.clients) {
      const { keys, users } = await readContents(client);
      expect(keys).toEqual({
        ...before,
        text: { ...before["text"], value: "written today" },
        number: { ...before["number"], value: "43" },
      });
      expect(users).toContainEqual(expect.stringMatching(/^user new on nopass /));
    }
    for (const directory of kind.dataDirectories) {
      const trail = join(world.folder, directory, "audit");
      const verified = await runProgram(process.execPath, [FERRITE, "audit", "verify", trail]);
      expect(verified).toMatchObject({ exitCode: 0, errorOutput: "" });
    }
  });
});

/** A copy of a stored directory with today's Ferrite on it. */
class OpenedData {
  readonly folder = mkdtempSync(join(tmpdir(), "ferrite-stored-"));
  clients: readonly Redis[] = [];
  /** The lines of each node's audit trail before anybody opened it. */
  trails: readonly (readonly string[])[] = [];
  readonly #kind: Kind;
  readonly #ports: Ports;
  #ferrite: LaunchedFerrite | null = null;

  constructor(kind: Kind, ports: Ports) {
    this.#kind = kind;
    this.#ports = ports;
  }

  get httpPorts(): readonly number[] {
    return this.#ports.http;
  }

  readTrails(): void {
    this.trails = this.#kind.dataDirectories.map((directory) => {
      const trail = join(this.folder, directory, "audit");
      const files = readdirSync(trail).toSorted();
      return files.flatMap((file) =>
        readFileSync(join(trail, file), "utf8").split("\n").filter(Boolean),
      );
    });
  }

  async start(): Promise<void> {
    this.#ferrite = await LaunchedFerrite.start({
      program: FERRITE,
      folder: this.folder,
      words: this.#kind.words(this.#ports),
      httpPorts: this.#ports.http,
    });
    const login = passwordOfDefault(this.#kind);
    this.clients = this.#ports.clients.map((port) => new Redis({ port, ...login }));
  }

  async restart(): Promise<void> {
    await this.#stop();
    await this.start();
  }

  async close(): Promise<void> {
    await this.#stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  async #stop(): Promise<void> {
    for (const client of this.clients) client.disconnect();
    await this.#ferrite?.end("SIGTERM");
  }
}
