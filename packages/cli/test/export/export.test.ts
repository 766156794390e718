import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { FolderStore } from "../../src/backup/backup-store.ts";
import { NodeSession } from "../../src/connection/node-session.ts";
import { ByteSource } from "../../src/rdb/byte-source.ts";
import { RdbReader, type RdbKey } from "../../src/rdb/rdb-reader.ts";
import { pathProblem } from "../../src/terminal/paths.ts";
import { OneNode } from "../user/one-node.ts";

const LONG: Buffer = Buffer.alloc(2_500_000, "abc");

async function readKeys(bytes: Buffer): Promise<readonly RdbKey[]> {
  const pieces = async function* (): AsyncGenerator<Buffer> {
    yield bytes;
  };
  const reader = new RdbReader(new ByteSource(pieces()), LONG.length);
  const keys = (await Array.fromAsync(reader.keys())).flat();
  return keys.toSorted((one, other) => one.name.compare(other.name));
}

describe("ferrite export", () => {
  let node: OneNode;
  const path = (name: string): string => join(node.directory, name);

  beforeAll(async () => {
    node = await OneNode.start();
    const address = { host: "127.0.0.1", port: Number(node.port) };
    const session = new NodeSession(address, { tls: null, timeoutMs: 60_000 });
    await session.ask([
      ["SET", "a", "1"],
      ["SET", Buffer.from([255, 0]), "", "PXAT", "4102444800123"],
      ["SET", "long", LONG],
      ["HSET", "hash", "a", "1"],
      ["HPEXPIREAT", "hash", "4102444800123", "FIELDS", "1", "a"],
      ["ACL", "SETUSER", "some", "on", ">secret", "~some:*", "+@all"],
    ]);
    // A new cluster refuses BF.ADD until its node has reported which features it supports, so retry until the command succeeds.
    await vi.waitFor(
      async () => {
        expect(await session.ask([["BF.ADD", "seen", "a"]])).toEqual([1]);
      },
      { timeout: 60_000 },
    );
    session.close();
  });
  afterAll(() => node.stop());

  it("reports a missing folder or a full disk in one line", async () => {
    symlinkSync(path("unmounted"), path("disk"));
    for (const command of ["export", "backup"]) {
      const { code, errors } = await node.run([command, path("disk/a"), "--port", node.port]);
      expect(code).toBe(1);
      expect(errors).toMatch(/^ferrite: \S+disk\/a cannot be created: .*; choose another folder$/);
    }
    const full = async function* (): AsyncGenerator<Buffer> {
      yield Buffer.from("a");
      // Like the real error of a failed write to an open file, this error has no path, so FolderStore must add the path for the
      // message.
      throw Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
    };
    const written = new FolderStore(node.directory).write("full", full());
    const error: unknown = await written.catch((reason: unknown) => reason);
    expect(pathProblem(error)).toBe(`there is no space left on the disk of ${path("full")}`);
  });

  it("writes the keys of a cluster or a backup to an RDB file, and reports what it omits", async () => {
    const words = ["--port", node.port, "--for", "7.2"];
    const { code, printed, errors } = await node.run(["export", path("a.rdb"), ...words]);
    expect([code, errors]).toEqual([2, ""]);
    expect(printed).toContainEqual(
      expect.stringMatching(/^left out: "?seen"? \(MBbloom--\) in database 0$/),
    );
    expect(printed.join("\n")).toMatch(
      /a\.rdb: 3 keys at index \d+, 2\.5 MB, for Redis 5\.0 and later; left out: 1 Bloom filter, 1 hash with expiring fields$/,
    );
    const backup = path("a.backup");
    await node.run(["backup", backup, "--port", node.port]);
    await node.run(["export", path("b.rdb"), "--backup", backup, "--for", "7.0"]);
    for (const name of ["a.rdb", "b.rdb"]) {
      expect(await readKeys(readFileSync(path(name)))).toMatchObject([
        { name: Buffer.from("a"), value: Buffer.from("1"), expireAtMs: null },
        { name: Buffer.from("long"), value: LONG, expireAtMs: null },
        { name: Buffer.from([255, 0]), value: Buffer.alloc(0), expireAtMs: 4_102_444_800_123 },
      ]);
    }
  });

  it("reports which Redis versions can load the file, and refuses an invalid --for version", async () => {
    const { printed } = await node.run(["export", path("c.rdb"), "--port", node.port]);
    expect(printed.join("\n")).toMatch(
      /c\.rdb: 4 keys .*, for Redis 7\.4 and later \(--for 7\.0 writes one for an older Redis\); left out: 1 Bloom filter$/,
    );
    for (const version of ["4.0", "seven", "7.", "-1", "valkey-6"]) {
      const { code, errors } = await node.run(["export", path("d.rdb"), "--for", version]);
      expect(code).toBe(1);
      expect(errors).toContain("It must be a Redis version of 5.0 or later, such as 7.2");
    }
  });

  it("keeps an existing output file when the export fails", async () => {
    writeFileSync(path("kept.rdb"), "before");
    const login = ["--user", "some", "--port", node.port];
    const environment = { FERRITE_PASSWORD: "secret" };
    const refused = await node.run(["export", path("kept.rdb"), ...login], { environment });
    expect(refused.code).toBe(1);
    expect(refused.errors).toContain("the command reads all, and this user may not");
    writeFileSync(path("foreign.backup"), "something else, which is no backup of anything");
    const words = ["export", path("kept.rdb"), "--backup", path("foreign.backup")];
    expect((await node.run(words)).errors).toContain("is not a Ferrite backup");
    expect(readFileSync(path("kept.rdb"), "utf8")).toBe("before");
  });

  it("preserves a JSON document through a backup, an export and an import", async () => {
    const address = { host: "127.0.0.1", port: Number(node.port) };
    const session = new NodeSession(address, { tls: null, timeoutMs: 60_000 });
    const text = '{"2":1.0,"1":[18446744073709551615,"é"]}';
    await session.askOne("JSON.SET", "json", "$", text);
    const withJson = await node.run(["export", path("json.rdb"), "--port", node.port]);
    expect(withJson.printed.at(-1)).toContain("with a JSON module");
    const without = await node.run([
      "export",
      path("json.rdb"),
      "--port",
      node.port,
      "--without-json",
    ]);
    expect([without.code, without.printed.at(-1)]).toEqual([
      2,
      expect.stringContaining("1 JSON document"),
    ]);
    await node.run(["backup", path("json.backup"), "--port", node.port]);
    await session.askOne("DEL", "json");
    const { printed } = await node.run(["export", path("j.rdb"), "--backup", path("json.backup")]);
    expect(printed.join("\n")).toContain("for Redis 8.0 and later");
    await node.run(["import", path("j.rdb"), "--port", node.port, "--on-conflict", "skip"]);
    expect(await session.askOne("JSON.GET", "json")).toBe(text);
    await session.askOne("DEL", "json");
    session.close();
  });

  it("reports that the RDB file omits the search index definitions of the exported backup", async () => {
    const session = new NodeSession(
      { host: "127.0.0.1", port: Number(node.port) },
      { tls: null, timeoutMs: 60_000 },
    );
    await session.askOne("FT.CREATE", "i", "SCHEMA", "a", "TAG");
    await node.run(["backup", path("indexed.backup"), "--port", node.port]);
    await session.askOne("FT.DROPINDEX", "i");
    session.close();
    const { printed } = await node.run([
      "export",
      path("e.rdb"),
      "--backup",
      path("indexed.backup"),
    ]);
    expect(printed.join("\n")).toContain(
      "left out: 1 Bloom filter, the definition of 1 search index (create it again with FT.CREATE)",
    );
  });
});
