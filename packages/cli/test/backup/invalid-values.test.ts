/**
 * Simulates a bug that leaves one invalid value in a node's snapshot. Every tool must name the affected key, and recovery must save
 * all other keys.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { Keyspace } from "../../../storage/src/keyspace/keyspace.ts";
import { askNode } from "./ask-node.ts";
import { TieredNode, writesOf } from "./tiered-node.ts";

const tiered = new TieredNode();
const KEY = Buffer.from("user:7");
const NAMED = '"user:7" in database 0';
let backupErrors = "";

/** Corrupts the hash just before each snapshot, by giving its first field a length that exceeds the size of the whole value. */
function plantDefect(): void {
  // eslint-disable-next-line typescript/unbound-method -- it is called with its receiver below.
  const { beginSnapshot } = Keyspace.prototype;
  vi.spyOn(Keyspace.prototype, "beginSnapshot").mockImplementation(function (this: Keyspace) {
    const ref = this.find(KEY, 0, KEY.length, 0);
    if (ref !== 0) this.valueBuffer(ref)[this.valueStart(ref)] = 100;
    return beginSnapshot.call(this);
  });
}

beforeAll(async () => {
  await tiered.start();
  await tiered.write(writesOf("before"));
  await askNode(tiered.port, ["HSET", String(KEY), "name", "value"]);
  plantDefect();
  backupErrors = await tiered.failure(["backup", "checked.backup", "--port", tiered.port]);
  await tiered.ferrite(["backup", "unchecked.backup", "--checksums-only", "--port", tiered.port]);
  await tiered.write(writesOf("after"));
  await tiered.stopNode();
  vi.restoreAllMocks();
});
afterAll(() => tiered.close());

it("an invalid value fails the backup, and the error names its key", () => {
  expect(backupErrors).toContain(NAMED);
});

it("an invalid value keeps the node from starting, and the suggested recovery command saves all other keys", async () => {
  const start = tiered.open("data");
  await expect(start).rejects.toThrow(NAMED);
  await expect(start).rejects.toThrow("ferrite recover --from-survivor");
  const genesis = readFileSync(join(tiered.folder, "data/genesis.json"), "utf8");
  const { clusterId } = JSON.parse(genesis) as { clusterId: string };
  const world = tiered.newWorld();
  const nodeFlags = ["--dir", "data", "--node-name", "n1"];
  await tiered.failure(
    ["recover", "--from-survivor", ...nodeFlags, "--yes-i-give-up-the-other-members", clusterId],
    world,
  );
  expect(world.output).toContain("user:7");
  expect(await tiered.contentsOf("data")).toEqual(await tiered.expected());
});

it("backup verify, export and restore report the key of an invalid value as lost, and restore keeps all other keys", async () => {
  for (const words of [
    ["backup", "verify", "unchecked.backup"],
    ["export", "keys.rdb", "--backup", "unchecked.backup"],
    ["restore", "unchecked.backup", "--dir", "restored", "--node-name", "n1"],
  ]) {
    expect(await tiered.failure(words)).toContain(`lost key ${NAMED}`);
  }
  const expected = Object.entries(await tiered.expected()).filter(([key]) =>
    key.includes("before:"),
  );
  expect(await tiered.contentsOf("restored")).toEqual(Object.fromEntries(expected));
});
