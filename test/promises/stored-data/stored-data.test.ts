/**
 * Tests that the current version opens the data directories of earlier releases intact and accepts new writes. Each release has a
 * folder here, named after its commit and recorded with `record.ts`.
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

/** The test polls the contents, because the cluster removes an expired user only shortly after the start. */
const SETTLED = { timeout: 100_000, interval: 200 };

it("the fixtures consist of one complete folder per release, and no other folders", () => {
  const folders = readdirSync(import.meta.dirname, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => entry.name);
  expect(folders.toSorted()).toEqual(FORMATS.toSorted());
  for (const format of FORMATS) {
    const files = KINDS.flatMap(({ name }) => [`${name}.json`, `${name}.tar.gz`]);
    expect(readdirSync(join(import.meta.dirname, format)).toSorted()).toEqual(files.toSorted());
  }
});

it.each(KINDS)("the newest release's $name fixture has keys of every data type", ({ name }) => {
  const path = join(import.meta.dirname, FORMATS.at(-1)!, `${name}.json`);
  const { keys } = JSON.parse(readFileSync(path, "utf8")) as RecordedContents;
  const types = new Set(Object.values(keys).map(({ type }) => type));
  const collections = ["hash", "list", "set", "stream", "string", "zset"];
  const modules = ["CMSk-TYPE", "MBbloom--", "MBbloomCF", "ReJSON-RL", "TDIS-TYPE", "TopK-TYPE"];
  expect([...types].toSorted()).toEqual([...modules, ...collections, "vectorset"].toSorted());
});

it.each(KINDS)(
  "the newest release's $name fixture has semantic cache entries in record format 2, which packs the embeddings",
  ({ name }) => {
    const path = join(import.meta.dirname, FORMATS.at(-1)!, `${name}.json`);
    const { keys } = JSON.parse(readFileSync(path, "utf8")) as RecordedContents;
    const answers = Object.entries(keys).filter(([key]) => key.startsWith("answer:"));
    const formats = answers.map(([, { value }]) => (value as string).charCodeAt(0));
    expect(new Set(formats)).toContain(2);
  },
);

const all = FORMATS.flatMap((format) => KINDS.map((kind) => ({ format, kind, of: kind.name })));
/**
 * To save time, CI opens the single-node data of every release, but the cluster data of only the latest release. The long test tier
 * opens all fixtures.
 */
const cases = atDepth(
  all.filter(({ format, kind }) => kind.nodeCount === 1 || format === LATEST_RELEASE),
  all,
);
describe.each(cases)(
  "The data that commit $format stored, in the $of fixture,",
  ({ format, kind }) => {
    const source = join(import.meta.dirname, format, kind.name);
    const text = readFileSync(`${source}.json`, "utf8");
    const { answers = [], ...stored } = JSON.parse(text) as RecordedContents;
    const settings = Object.keys(stored.settings);
    let opened: OpenedData;
    beforeAll(async () => {
      opened = new OpenedData(kind, await freeClusterPorts(kind.nodeCount));
      unpack(`${source}.tar.gz`, opened.folder);
      opened.readAuditLogs();
      await opened.start();
    });
    afterAll(async () => {
      await opened.close();
    });

    it("has every key with its value and expiry time, and every user and setting, on each node", async () => {
      expect(Object.keys(stored.keys).length).toBeGreaterThan(100);
      for (const client of opened.clients) {
        const expected = contentsAt(stored, Date.now());
        await expect.poll(() => readContents(client, settings), SETTLED).toEqual(expected);
      }
    });

    it.runIf(answers.length > 0)(
      "returns the recorded response to every semantic cache query, on each node",
      async () => {
        for (const port of opened.httpPorts) {
          await expect
            .poll(() => askAgain(httpAccess(kind, port), answers), SETTLED)
            .toEqual(answers);
        }
      },
    );

    it("accepts each user's recorded password, and no other", async () => {
      const [client] = opened.clients;
      for (const [user, password] of Object.entries(TEST_PASSWORDS)) {
        const own = client.duplicate({ username: user, password, enableReadyCheck: false });
        expect(await own.get("many:1")).toBe("value 1");
        await expect(own.flushall()).rejects.toThrow("NOPERM");
        await expect(own.auth(user, `${password}-not`)).rejects.toThrow("WRONGPASS");
        own.disconnect();
      }
    });

    it("has every record of the audit log unchanged", async () => {
      for (const [index, lines] of opened.auditLogs.entries()) {
        expect(lines.length).toBeGreaterThan(0);
        const reply = await opened.clients[index].call("FERRITE.AUDIT", "SINCE", "0");
        expect((reply as string[]).slice(0, lines.length)).toEqual(lines);
      }
    });

    it("keeps new writes and the old data across a restart, and the audit log's hash chain verifies", async () => {
      const before = contentsAt(stored, Date.now()).keys;
      await opened.clients[0].set("text", "written today");
      expect(await opened.clients[0].incr("number")).toBe(43);
      await opened.clients[0].call("ACL", "SETUSER", "new", "on", "nopass", "+ping");
      await opened.restart();
      for (const client of opened.clients) {
        const { keys, users } = await readContents(client);
        expect(keys).toEqual({
          ...before,
          text: { ...before["text"], value: "written today" },
          number: { ...before["number"], value: "43" },
        });
        expect(users).toContainEqual(expect.stringMatching(/^user new on nopass /));
      }
      for (const directory of kind.dataDirectories) {
        const auditFolder = join(opened.folder, directory, "audit");
        const verified = await runProgram(process.execPath, [
          FERRITE,
          "audit",
          "verify",
          auditFolder,
        ]);
        expect(verified).toMatchObject({ exitCode: 0, errorOutput: "" });
      }
    });
  },
);

/** A copy of a recorded directory, opened by the current version. */
class OpenedData {
  readonly folder = mkdtempSync(join(tmpdir(), "ferrite-stored-"));
  clients: readonly Redis[] = [];
  /** The lines of each node's audit log before the first start. */
  auditLogs: readonly (readonly string[])[] = [];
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

  readAuditLogs(): void {
    this.auditLogs = this.#kind.dataDirectories.map((directory) => {
      const auditFolder = join(this.folder, directory, "audit");
      const files = readdirSync(auditFolder).toSorted();
      return files.flatMap((file) =>
        readFileSync(join(auditFolder, file), "utf8").split("\n").filter(Boolean),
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
