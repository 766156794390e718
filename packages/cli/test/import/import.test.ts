import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { NodeSession } from "../../src/connection/node-session.ts";
import { OneNode } from "../user/one-node.ts";
import { rdbPieces, type WrittenKey } from "../../../node/test/engine/rdb/rdb-pieces.ts";

const FIXTURE = fileURLToPath(new URL("../rdb/fixtures/redis-7.0.dump", import.meta.url));
const NEWER = fileURLToPath(new URL("../rdb/fixtures/redis-8.8.dump", import.meta.url));
const WITH_VECTORS = fileURLToPath(new URL("../rdb/fixtures/redis-8.6.dump", import.meta.url));
/** It has sets with expiring members, a blessed key and template hashes. */
const NEWEST = fileURLToPath(new URL("../rdb/fixtures/redis-8.12.dump", import.meta.url));
const KEYS = 20;
/** How many of the fixture's keys are in database 3. */
const KEYS_IN_DATABASE_3 = 1;

describe("ferrite import", () => {
  let node: OneNode;
  let session: NodeSession;

  beforeAll(async () => {
    node = await OneNode.start();
    const address = { host: "127.0.0.1", port: Number(node.port) };
    session = new NodeSession(address, { tls: null, timeoutMs: 60_000, encoding: "latin1" });
  });

  afterAll(async () => {
    session.close();
    await node.stop();
  });

  beforeEach(async () => {
    await session.askOne("FLUSHALL");
  });

  const importFile = (file: string, ...options: string[]): ReturnType<OneNode["run"]> =>
    node.run(["import", file, "--port", node.port, ...options]);

  it("imports keys of all types with their expiry times and databases, and names unsupported keys", async () => {
    const { code, printed, errors } = await importFile(FIXTURE, "--names", "1");
    expect({ code, errors }).toEqual({ code: 0, errors: "" });
    expect(printed[0]).toBe(`${KEYS} keys written`);
    expect(await session.askOne("GET", "binary")).toBe("bin\0\u00ff\r\n");
    expect(await session.askOne("GET", "")).toBe("an empty key");
    expect(await session.askOne("PEXPIRETIME", "later")).toBe(4_102_444_800_123);
    expect(await session.askOne("TYPE", "stream")).toBe("stream");
    expect(await session.askOne("DBSIZE")).toBe(KEYS - KEYS_IN_DATABASE_3);
    await session.askOne("SELECT", "3");
    expect(await session.askOne("KEYS", "*")).toEqual(["elsewhere"]);
    await session.askOne("SELECT", "0");
    const newer = await importFile(NEWER, "--names", "1", "--on-conflict", "replace");
    expect(newer.printed.join("\n")).toMatch(/of type array, which Ferrite does not support: "/);
  });

  it("imports a file of Redis 8.12, and can repeat that", async () => {
    expect(await importFile(NEWEST)).toMatchObject({ code: 0, printed: ["10 keys written"] });
    const lines = [
      "SEXPIRETIME small MEMBERS 2 a c",
      "SEXPIRETIME large MEMBERS 2 m300 m2",
      "BLESS GET lock",
      "HGET user:4 city",
    ];
    const expiries = [4_102_444_800, -1];
    expect(await session.ask(lines.map((line) => line.split(" ")))).toEqual([
      expiries,
      expiries,
      ["NO-EVICT"],
      "c4",
    ]);
    expect((await importFile(NEWEST)).printed).toEqual(["0 keys written, 10 keys already present"]);
  });

  it("imports Redis 8 vector sets", async () => {
    const { printed } = await importFile(WITH_VECTORS);
    expect(printed.join("\n")).not.toContain("of type module");
    expect(await session.askOne("VEMB", "vectors", "a", "RAW")).toEqual([
      "int8",
      "*U\u007f",
      "3.7416574954986572",
      "0.8017836809158325",
    ]);
    expect(await session.askOne("VGETATTR", "vectors", "a")).toBe('{"n":1}');
    expect(await session.askOne("VINFO", "reduced")).toContain("projection-input-dim");
    const again = await importFile(WITH_VECTORS);
    expect(again.printed[0]).toMatch(/^0 keys written, \d+ keys already present/);
  });

  it("reports a conflict for a key that differs from the existing key only in its expiry time", async () => {
    const path = join(node.directory, "expiries.rdb");
    await session.ask([
      ["SET", "stays", "1"],
      ["SET", "ends", "1", "EX", "5000"],
    ]);
    await node.run(["export", path, "--port", node.port]);
    await session.ask([
      ["EXPIRE", "stays", "100"],
      ["PERSIST", "ends"],
    ]);
    const { code, printed } = await importFile(path);
    expect([code, printed.join()]).toEqual([
      2,
      expect.stringContaining("2 keys with a different value or expiry"),
    ]);
  });

  it("reports a conflict without delay when the file's only key has a different value in the cluster", async () => {
    const path = join(node.directory, "one.rdb");
    await session.askOne("SET", "a", "1");
    expect(await node.run(["export", path, "--port", node.port])).toMatchObject({ code: 0 });
    await session.askOne("SET", "a", "longer");
    const { code, printed } = await importFile(path);
    expect(code).toBe(2);
    expect(printed).toContainEqual(
      expect.stringMatching(/^Left out: 1 key with a different value/),
    );
  }, 10_000);

  it("imports the keys of a file with search indexes, and reports that it omits the indexes", async () => {
    const path = join(node.directory, "indexed.rdb");
    const fileWith = (indexes: number): Buffer => {
      // The RDB record of the search module (type ft_index0, version 24). It holds the save phase, the number of indexes, a name
      // and the end marker.
      const search = Buffer.from(`f7817edfe29dd7b1d0180201020${indexes}05016900`, "hex");
      const key = Buffer.from("\0\u0001k\u0001v");
      return Buffer.concat([
        Buffer.from("REDIS0012"),
        search,
        key,
        Buffer.of(255),
        Buffer.alloc(8),
      ]);
    };
    writeFileSync(path, fileWith(2));
    expect(await importFile(path)).toMatchObject({
      code: 2,
      printed: [
        "1 key written",
        "Left out: the definitions of 2 search indexes (create them again with FT.CREATE)",
      ],
    });
    writeFileSync(path, fileWith(0));
    expect(await importFile(path)).toMatchObject({ code: 0 });
  });

  it("imports function libraries, and reports a library that conflicts with an existing library", async () => {
    await session.askOne("FUNCTION", "FLUSH");
    const first = await importFile(FIXTURE);
    expect(first.printed).toContain("Function libraries written: 1");
    const list = await session.askOne("FUNCTION", "LIST", "WITHCODE");
    const [[, name], code] = [(list as string[][])[0], String((list as string[][])[0].at(-1))];
    const again = await importFile(FIXTURE);
    expect(again.printed.join("\n")).not.toContain("functions");
    await session.askOne("FUNCTION", "LOAD", "REPLACE", `${code}\n-- mine`);
    const kept = await importFile(FIXTURE);
    expect(kept).toMatchObject({ code: 2 });
    expect(kept.printed.at(-1)).toBe(
      `Left out: function library "${name}": ERR Library '${name}' already exists (\`--on-conflict replace\` overwrites it)`,
    );
    await importFile(FIXTURE, "--on-conflict", "replace");
    expect(await session.askOne("FUNCTION", "LIST", "WITHCODE")).toEqual(list);
  });

  it("can be repeated, and keeps keys that have changed in the cluster unless --on-conflict replace is given", async () => {
    await importFile(FIXTURE);
    await session.askOne("SET", "text", "other");
    await session.askOne("SET", "integer", "54321");
    const again = await importFile(FIXTURE);
    expect(again.printed[0]).toBe(`0 keys written, ${KEYS - 2} keys already present`);
    expect(again.printed.join("\n")).toMatch(
      /2 keys with a different value or expiry time in the cluster .*"text"/,
    );
    expect(await session.askOne("GET", "text")).toBe("other");
    const replaced = await importFile(FIXTURE, "--on-conflict", "replace");
    expect(replaced.printed[0]).toBe(`${KEYS} keys written`);
    expect(await session.askOne("GET", "text")).toBe("hello");
  });

  it("writes nothing from a truncated file, and nothing in a dry run", async () => {
    const path = join(node.directory, "damaged.rdb");
    const bytes = readFileSync(FIXTURE);
    writeFileSync(path, bytes.subarray(0, -9));
    const cut = await importFile(path);
    expect(cut.code).toBe(1);
    expect(cut.errors).toBe(
      `ferrite: ${path}, byte ${bytes.length - 9}: the file is truncated here`,
    );
    await session.askOne("FUNCTION", "FLUSH");
    const dryRun = await importFile(FIXTURE, "--dry-run", "--json");
    expect(JSON.parse(dryRun.printed.join(""))).toMatchObject({ written: KEYS, libraries: 1 });
    expect(await session.askOne("DBSIZE")).toBe(0);
  });

  it("reports how many keys were written before piped input turned out to be corrupt", async () => {
    const bytes = readFileSync(FIXTURE);
    bytes[bytes.length - 1] ^= 1;
    const words = ["import", "-", "--port", node.port];
    const { code, errors } = await node.run(words, { piped: bytes });
    expect(code).toBe(1);
    expect(errors).toMatch(
      /standard input, byte \d+: checksum mismatch.*; \d keys? w\w+ written before the error/,
    );
    const intact = await node.run([...words, "--json"], { piped: readFileSync(FIXTURE) });
    const { written, unchanged, leftOut } = JSON.parse(intact.printed.join("")) as {
      readonly written: number;
      readonly unchanged: number;
      readonly leftOut: readonly { readonly count: number }[];
    };
    expect(written + unchanged).toBe(KEYS);
    expect(leftOut.reduce((sum, { count }) => sum + count, 0)).toBe(0);
  });

  it("imports many keys, and skips expired keys without failing", async () => {
    const path = join(node.directory, "many.rdb");
    const keys = async function* (): AsyncGenerator<WrittenKey> {
      for (let each = 0; each < 5000; each++) {
        const value = Buffer.alloc(each % 1000 === 0 ? 700_000 : 20, each);
        yield { name: Buffer.from(`key:${each}`), value, expireAtMs: null };
      }
      yield { name: Buffer.from("gone\u001b[2J"), value: Buffer.alloc(1), expireAtMs: 1 };
    };
    const pieces: Buffer[] = [];
    for await (const piece of rdbPieces(keys(), new Map())) pieces.push(piece);
    writeFileSync(path, Buffer.concat(pieces));
    const { code, printed } = await importFile(path);
    expect(printed).toEqual([
      "5000 keys written",
      'Left out: 1 key that had expired: "gone\\x1b[2J"',
    ]);
    expect(code).toBe(0);
    expect(await session.askOne("STRLEN", "key:4000")).toBe(700_000);
    expect((await importFile(path)).printed[0]).toBe("0 keys written, 5000 keys already present");
  });

  it("fails with a message that names the cause if the user lacks write permission or the file does not exist", async () => {
    await session.askOne(
      "ACL",
      "SETUSER",
      "reader",
      "on",
      ">secret",
      "~*",
      "+@read",
      "+select",
      "+info",
      "+ferrite.import",
    );
    const environment = { FERRITE_PASSWORD: "secret" };
    const words = ["import", FIXTURE, "--port", node.port, "--user", "reader"];
    const refused = await node.run(words, { environment });
    expect(refused.code).toBe(1);
    expect(refused.errors).toMatch(/NOPERM.*'restore'.*; 0 keys were written before the error/);
    const missing = await importFile(join(node.directory, "nowhere.rdb"));
    expect(missing.errors).toMatch(/nowhere.rdb cannot be read: it does not exist/);
  });
});
