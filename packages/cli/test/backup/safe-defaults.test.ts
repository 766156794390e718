/**
 * Tests that, with default options, a backup of an encrypted cluster is never plaintext, a stalled log archive shows in the
 * metrics, and a restored cluster never reissues a fencing token.
 */
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";

const SOON = { timeout: 60_000, interval: 50 };
const KEY = { FERRITE_BACKUP_KEY: "one key" };
const folder = mkdtempSync(join(tmpdir(), "ferrite-cli-defaults-"));
let node: OneNode;

function ferrite(words: readonly string[], environment: Record<string, string> = KEY) {
  const world = new FakeWorld();
  world.workingDirectory = folder;
  world.environment = environment;
  return { world, status: run(words, world) };
}

async function token({ port }: OneNode): Promise<number> {
  const [reply] = await askNode(port, ["LOCK", "lock", "owner", "60000", "FENCING"]);
  return Number(reply);
}

async function dueSeconds(): Promise<number> {
  const metrics = await node.metrics();
  return Number(/^ferrite_backup_archive_due_timestamp_seconds (.+)$/m.exec(metrics)![1]);
}

beforeAll(async () => {
  node = await OneNode.start(() =>
    Promise.resolve({
      "http-port": "auto",
      "at-rest-encryption": "yes",
      "at-rest-key": randomBytes(32).toString("base64"),
    }),
  );
});

afterAll(async () => {
  await node.stop();
  rmSync(folder, { recursive: true, force: true });
});

it.each([[["-"]], [["refused/"]], [["refused/", "--every", "1h"]], [["refused/", "--archive"]]])(
  "`backup %s` fails without a backup key if the cluster is encrypted at rest",
  async (words) => {
    mkdirSync(join(folder, "refused"), { recursive: true });
    const { world, status } = ferrite(["backup", ...words, "--port", node.port], {});
    expect(await status).not.toBe(0);
    expect(world.errors).toContain("or pass --allow-plaintext");
    expect(readdirSync(join(folder, "refused"))).toEqual([]);
  },
);

it("restore writes the backup of an encrypted cluster to an unencrypted data directory only with --allow-plaintext", async () => {
  expect(await ferrite(["backup", "sealed.backup", "--port", node.port]).status).toBe(0);
  const words = ["restore", "sealed.backup", "--dir", "unsealed"];
  mkdirSync(join(folder, "unsealed"));
  const { world, status } = ferrite(words);
  expect(await status).not.toBe(0);
  expect(world.errors).toContain("the data directory would be plaintext");
  expect(readdirSync(join(folder, "unsealed"))).toEqual([]);
  expect(await ferrite([...words, "--allow-plaintext"]).status).toBe(0);
});

it("backup --allow-plaintext needs no backup key, even if the cluster is encrypted at rest", async () => {
  const words = ["backup", "plain.backup", "--allow-plaintext", "--port", node.port];
  expect(await ferrite(words, {}).status).toBe(0);
  expect(await ferrite(["backup", "verify", "plain.backup"], {}).status).toBe(0);
});

it("the metric for when the next log archive is due advances only while archiving succeeds, and each restored cluster issues higher fencing tokens than any before", async () => {
  expect(await dueSeconds()).toBe(0);
  const { world, status } = ferrite(["backup", "kept/", "--archive", "1s", "--port", node.port]);
  const kept = join(folder, "kept");
  const advances = async (): Promise<void> => {
    const nowSeconds = Date.now() / 1000;
    await vi.waitFor(async () => {
      await token(node);
      expect(await dueSeconds()).toBeGreaterThan(nowSeconds + 1);
    }, SOON);
  };
  const failures = (): number => world.errors.split("will retry").length - 1;
  try {
    await advances();
    renameSync(kept, `${kept}-away`);
    writeFileSync(kept, "");
    await token(node);
    await vi.waitFor(() => expect(failures()).toBeGreaterThan(0), SOON);
    const stalled = await dueSeconds();
    await vi.waitFor(() => expect(failures()).toBeGreaterThan(1), SOON);
    expect(await dueSeconds()).toBe(stalled);
    rmSync(kept);
    renameSync(`${kept}-away`, kept);
    await advances();
  } finally {
    world.fakeProcess.emit("SIGTERM");
    await status;
  }

  const backup = readdirSync(kept).find((name) => name.endsWith(".backup"))!;
  let last = await token(node);
  for (const [at, source] of ["kept/", `kept/${backup}`, `kept/${backup}`].entries()) {
    const dir = join(folder, `restored-${at}`);
    expect(
      await ferrite(["restore", source, "--dir", dir, "--node-name", "n1", "--allow-plaintext"])
        .status,
    ).toBe(0);
    const restored = await OneNode.start(() => Promise.resolve({ dir, "node-name": "n1" }));
    const [first, second] = [await token(restored), await token(restored)];
    await restored.stop();
    expect(first).toBeGreaterThan(last);
    expect(second).toBe(first + 1);
    last = second;
  }
}, 120_000);
