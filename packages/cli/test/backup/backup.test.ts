import { execFileSync } from "node:child_process";
import {
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startNode } from "@ferrite/node";
import { parseConfig } from "@ferrite/node/config";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode, type CommandResult, type Person } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";

const VALUE = Buffer.from([0, 13, 10, 255, 200]);
const KEYS = 3000;

let folder = "";
let node: OneNode;

async function command(args: readonly string[], person: Person = {}): Promise<CommandResult> {
  const world = new FakeWorld();
  world.workingDirectory = folder;
  world.typed = person.typed ?? null;
  world.environment = person.environment ?? {};
  const code = await run(args, world);
  return { code, printed: world.printed, errors: world.errors, prompts: world.prompts };
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "ferrite-cli-backup-"));
  node = await OneNode.start(() => Promise.resolve({ "http-port": "auto" }));
  const writes = Array.from({ length: KEYS }, (_, at) => ["SET", `key:${at}`, `value ${at}`]);
  await askNode(
    node.port,
    ...writes,
    ["SET", Buffer.from([1, 255]), VALUE],
    ["SET", "gone soon", "x", "PXAT", "4102444800000"],
    ["ACL", "SETUSER", "shop", "on", "~app:*", "+get", ">secret"],
  );
});

afterAll(async () => {
  await node.stop();
  rmSync(folder, { recursive: true, force: true });
});

describe("ferrite backup", () => {
  it("writes a file from which ferrite restore recreates keys, values, expiry times and users in a new cluster", async () => {
    const taken = await command(["backup", "whole.backup", "--port", node.port, "--json"]);
    expect(taken.errors).toBe("");
    expect(taken.code).toBe(0);
    const report = JSON.parse(taken.printed[0] ?? "") as Record<string, unknown>;
    expect(report).toMatchObject({ keys: KEYS + 2, users: 2, encrypted: false });
    expect(statSync(join(folder, "whole.backup")).mode & 0o777).toBe(0o600);

    const verified = await command(["backup", "verify", "whole.backup"]);
    expect(verified.printed.at(-1)).toBe("intact: the backup can be restored");

    const restored = await command([
      "restore",
      "whole.backup",
      "--dir",
      "fresh",
      "--node-name",
      "n9",
    ]);
    expect(restored.errors).toBe("");
    expect(restored.code).toBe(0);
    expect(restored.printed[0]).toMatch(/^fresh: /);
    const fresh = await OneNode.start(() =>
      Promise.resolve({ dir: join(folder, "fresh"), "node-name": "n9" }),
    );
    try {
      const replies = await askNode(
        fresh.port,
        ["DBSIZE"],
        ["GET", "key:2999"],
        ["GET", Buffer.from([1, 255])],
        ["PEXPIRETIME", "gone soon"],
        ["ACL", "GETUSER", "shop"],
        ["AUTH", "shop", "secret"],
        ["GET", "key:1"],
      );
      expect(replies.slice(0, 4)).toEqual([
        KEYS + 2,
        "value 2999",
        VALUE.toString("latin1"),
        4102444800000,
      ]);
      expect(replies[5]).toBe("OK");
      expect(JSON.stringify(replies[6])).toContain("NOPERM");
      const [status] = await askNode(fresh.port, ["FERRITE.STATUS"]);
      expect(JSON.stringify(status)).not.toContain(report["cluster_id"]);
    } finally {
      await fresh.stop();
    }
  });

  it("with --keep deletes old backups and stale partial files, and leaves other files alone", async () => {
    writeFileSync(join(folder, "notes.txt"), "mine");
    const target = join(folder, "many");
    for (let count = 0; count < 3; count++) {
      await askNode(node.port, ["SET", "counter", String(count)]);
      const { code, errors } = await command([
        "backup",
        `${target}/`,
        "--keep",
        "2",
        "--port",
        node.port,
      ]);
      expect({ code, errors }).toEqual({ code: 0, errors: "" });
      if (count > 0) continue;
      for (const name of ["notes.txt", "a.0123abcd.partial", "b.0123abcd.partial"]) {
        writeFileSync(join(target, name), "left");
      }
      utimesSync(join(target, "a.0123abcd.partial"), 0, 0);
    }
    const names = readdirSync(target).toSorted();
    expect(names.filter((name) => name.endsWith(".backup"))).toHaveLength(2);
    expect(names).toContain("notes.txt");
    expect(names.filter((name) => name.endsWith(".partial"))).toEqual(["b.0123abcd.partial"]);
  });

  it('with "-" as the destination writes the backup to standard output and the summary to standard error', async () => {
    const world = new FakeWorld();
    expect(await run(["backup", "-", "--port", node.port], world)).toBe(0);
    expect(world.printed).toEqual([]);
    expect(world.errors).toMatch(/^standard output: \d+ keys and 2 users at index \d+/);
    expect(Buffer.concat(world.bytes).subarray(0, 8).toString()).toBe("FERRITEB");
  });

  it("fails for a user without read access to all keys", async () => {
    await askNode(node.port, ["ACL", "SETUSER", "narrow", "on", "~app:*", "+@all", ">secret"]);
    const environment = { FERRITE_PASSWORD: "secret" };
    const args = ["backup", "no.backup", "--port", node.port, "--user", "narrow"];
    const result = await command(args, { environment });
    expect(result.errors).toContain("the command reads all, and this user may not");
    expect(result.code).toBe(1);
  });
});

describe("an encrypted backup", () => {
  const backup = (): Buffer => readFileSync(join(folder, "sealed.backup"));
  const verify = async (bytes: Buffer, key = "one key"): Promise<CommandResult> => {
    writeFileSync(join(folder, "changed.backup"), bytes);
    const environment = key === "" ? {} : { FERRITE_BACKUP_KEY: key };
    return await command(["backup", "verify", "changed.backup"], { environment });
  };

  beforeAll(async () => {
    const environment = { FERRITE_BACKUP_KEY: "one key" };
    const { errors } = await command(["backup", "sealed.backup", "--port", node.port], {
      environment,
    });
    expect(errors).toBe("");
  });

  it("contains no plaintext and passes verification with its key", async () => {
    expect(backup().includes("value 17")).toBe(false);
    expect((await verify(backup())).errors).toBe("");
  });

  it("is reported as incomplete if it is truncated near its start, middle or end", async () => {
    const intact = backup();
    for (const length of [
      intact.length - 1,
      intact.length - 40,
      Math.floor(intact.length / 2),
      40,
    ]) {
      const { code, errors } = await verify(intact.subarray(0, length));
      expect(errors).toContain("it was not written or copied completely");
      expect(code).toBe(1);
    }
  });

  it("is refused if its header or body is corrupt, or if extra data follows it", async () => {
    const intact = backup();
    for (const at of [30, intact.length - 1, Math.floor(intact.length / 2)]) {
      const bytes = Buffer.from(intact);
      bytes[at] = (bytes[at] ?? 0) ^ 1;
      expect((await verify(bytes)).errors).toContain("changed.backup is corrupt");
    }
    expect((await verify(Buffer.concat([intact, intact]))).errors).toContain(
      "there is data after its end",
    );
  });

  it("that does not exist is reported as missing", async () => {
    const missing = await command(["backup", "verify", "missing.backup"], {});
    expect([missing.code, missing.errors]).toEqual([
      1,
      expect.stringMatching(/missing\.backup does not exist/),
    ]);
  });

  it("is refused with a specific error for a wrong file type, a newer format, a wrong key or a missing key", async () => {
    expect((await verify(Buffer.from("REDIS0011"))).errors).toContain("is not a Ferrite backup");
    expect((await verify(Buffer.from("REDIS0011 and more of it"))).errors).toContain(
      "is not a Ferrite backup; it is an RDB file",
    );
    const newer = Buffer.from(
      backup().toString("latin1").replace('"format":1', '"format":9'),
      "latin1",
    );
    expect((await verify(newer)).errors).toContain("has format 9, and this version reads up to 2");
    expect((await verify(backup(), "another")).errors).toContain("was encrypted with another key");
    expect((await verify(backup(), "")).errors).toContain("is encrypted: its key is needed");
  });

  it("is restored into the directory of a node that waited for its cluster after losing its disk", async () => {
    const settings = {
      dir: join(folder, "lost"),
      "node-name": "n9",
      "founded-file": join(folder, "founded"),
    };
    writeFileSync(settings["founded-file"], "");
    const flags = Object.entries({ ...settings, port: "auto", "http-port": "0" }).map(
      ([name, value]) => ({ name, value, flag: `--${name}` }),
    );
    const { config } = parseConfig(
      { flags },
      { hostname: "box", workingDirectory: folder, isTerminal: false },
    );
    await expect(startNode({ config, signal: AbortSignal.timeout(500) })).rejects.toThrow();
    expect(readdirSync(settings.dir)).toContain("identity.json");
    // A node that is killed while it writes the file leaves this one.
    writeFileSync(join(settings.dir, "disk-history.json.tmp"), "");
    const result = await command(
      ["restore", "sealed.backup", "--dir", "lost", "--node-name", "n9"],
      {
        environment: { FERRITE_BACKUP_KEY: "one key" },
      },
    );
    expect(result).toMatchObject({ code: 0, errors: "" });
    const restored = await OneNode.start(() => Promise.resolve(settings));
    onTestFinished(() => restored.stop());
    expect(await askNode(restored.port, ["GET", "key:2999"])).toEqual(["value 2999"]);
  });

  it("is not restored into a non-empty directory, which keeps its files", async () => {
    const result = await command(["restore", "sealed.backup", "--dir", "."], {
      environment: { FERRITE_BACKUP_KEY: "one key" },
    });
    expect(result.errors).toContain("is not empty: restore a backup into an empty directory");
    expect(readdirSync(folder)).toContain("sealed.backup");
  });
});

describe("the metric for the time of the last successful backup", () => {
  const storedSeconds = async (): Promise<number> =>
    Number(/^ferrite_backup_last_success_timestamp_seconds (.+)$/m.exec(await node.metrics())![1]);
  const backUp = (...words: string[]): Promise<CommandResult> =>
    command(["backup", ...words, "--port", node.port]);

  it("advances after a backup to a file, but not after a failed backup, a --stale backup or a backup to standard output", async () => {
    const before = await storedSeconds();
    // A FIFO is refused as the destination only after the node has supplied its snapshot, so this backup fails late.
    execFileSync("mkfifo", [join(folder, "pipe")]);
    expect((await backUp("pipe")).code).not.toBe(0);
    expect((await backUp("metric-stale.backup", "--stale")).code).toBe(0);
    expect((await backUp("-")).code).toBe(0);
    await askNode(node.port, ["FERRITE.BACKUP", "STORED", "unknown"]);
    expect(await storedSeconds()).toBe(before);

    const startSeconds = Date.now() / 1000;
    expect(await backUp("metric.backup")).toMatchObject({ code: 0, errors: "" });
    expect(await storedSeconds()).toBeGreaterThan(Math.max(before, startSeconds - 1));
    expect(await storedSeconds()).toBeLessThan(Date.now() / 1000 + 1);
  });

  it("may be denied to the user who takes the backup, in which case the backup succeeds with a warning", async () => {
    const rules = ["on", ">secret", "~*", "+@all", "-ferrite.backup|stored"];
    await askNode(node.port, ["ACL", "SETUSER", "narrow", ...rules]);
    const words = ["backup", "narrow.backup", "--port", node.port, "--user", "narrow"];
    expect(await command(words, { environment: { FERRITE_PASSWORD: "secret" } })).toMatchObject({
      code: 0,
      errors: expect.stringContaining("the backup is stored, but"),
    });
  });
});
