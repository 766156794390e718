import { randomBytes } from "node:crypto";
import { cpSync, existsSync, mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { run } from "../../src/program.ts";
import { NodeSession } from "../../src/connection/node-session.ts";
import type { RespValue } from "../../src/connection/resp-value.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";

let folder = "";
let clusterId = "";
const KEY = randomBytes(32).toString("base64");

/** Starts a node with encryption at rest, sends the requests and stops the node. */
async function withNode(
  name: string,
  requests: readonly (readonly string[])[],
): Promise<readonly RespValue[]> {
  const node = await OneNode.start(() => Promise.resolve(settings(name)));
  const session = new NodeSession(
    { host: "127.0.0.1", port: Number(node.port) },
    { tls: null, timeoutMs: 60_000 },
  );
  try {
    return await session.ask(requests);
  } finally {
    session.close();
    await node.stop();
  }
}

function settings(name: string): Record<string, string> {
  return {
    dir: join(folder, name),
    "node-name": "n1",
    "at-rest-encryption": "yes",
    "at-rest-key": KEY,
  };
}

async function recover(name: string, ...more: readonly string[]): Promise<FakeWorld> {
  const world = new FakeWorld();
  const flags = Object.entries(settings(name)).flatMap(([setting, value]) => [
    "--set",
    `${setting}=${value}`,
  ]);
  await run(["recover", "--from-survivor", ...flags, ...more], world);
  return world;
}

function idOf(name: string): string {
  const text = readFileSync(join(folder, name, "genesis.json"), "utf8");
  return (JSON.parse(text) as { clusterId: string }).clusterId;
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "ferrite-cli-recover-"));
  await withNode("old", [
    ["SET", "a", "1"],
    ["INCRBY", "a", "41"],
    ["ACL", "SAVE"],
  ]);
  clusterId = idOf("old");
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

it("recover changes nothing unless it is confirmed with the cluster's ID", async () => {
  const before = readdirSync(join(folder, "old"));
  expect((await recover("old")).errors).toContain(`--yes-i-give-up-the-other-members ${clusterId}`);
  const wrong = await recover("old", "--yes-i-give-up-the-other-members", "no");
  expect(wrong.errors).toContain("nothing was changed: that is not the ID of this cluster");
  expect(readdirSync(join(folder, "old"))).toEqual(before);
});

it.each([
  [["--find-slower-than-ms", "60000"], "no command in this node's log takes more than 60000 ms"],
  [["--find-slower-than-ms", "0"], "It must be a whole number from 1 to 86400000"],
  [["--find-slower-than-ms", "86400001"], "It must be a whole number from 1 to 86400000"],
  [["--find-slower-than-ms", "1", "--before", "1.1"], "cannot be used with"],
  [["--before", "48211"], "It must be a log position like 48211.1"],
  [["--before", "3.0"], "It must be a log position like 48211.1"],
  [["--before", "48211.1"], "not 48211"],
])(
  "recover with the options %j prints a report or a usage error, and keeps the cluster ID",
  async (words, text) => {
    const { output, errors } = await recover("old", ...words);
    expect(output + errors).toContain(text);
    expect(idOf("old")).toBe(clusterId);
  },
);

it("recover turns a surviving node into a new cluster that has all logged writes and is still encrypted at rest", async () => {
  cpSync(join(folder, "old"), join(folder, "left"), { recursive: true });
  const world = await recover("left", "--yes-i-give-up-the-other-members", clusterId);
  expect(world.errors).toBe("");
  expect(world.output).toContain("contains      1 keys");
  expect(idOf("left")).not.toBe(clusterId);
  expect(existsSync(join(folder, "left/before-recovery-1/identity.json"))).toBe(true);
  const replies = await withNode("left", [
    ["GET", "a"],
    ["INCR", "a"],
    ["FERRITE.ATREST", "STATUS"],
    ["FERRITE.AUDIT", "SINCE", "0"],
  ]);
  const auditLog = JSON.stringify(replies[3]);
  expect(auditLog.split("membership.restored")).toHaveLength(2);
  expect(replies.slice(0, 2)).toEqual(["42", 43]);
  expect(JSON.stringify(replies[2])).toContain('"plain_files",0');
});

it("an interrupted recovery keeps the node from starting, and a second run completes it", async () => {
  cpSync(join(folder, "old"), join(folder, "half"), { recursive: true });
  await recover("half", "--yes-i-give-up-the-other-members", clusterId);
  // Simulates a crash after recovery has written the new data to the subdirectory "recovered", but before it has moved any file
  // into place.
  const [half, aside] = [join(folder, "half"), join(folder, "half/before-recovery-1")];
  cpSync(join(folder, "old"), join(folder, "again"), { recursive: true });
  const fresh = join(folder, "again/recovered");
  cpSync(half, fresh, { recursive: true, filter: (path) => !path.startsWith(aside) });
  await expect(withNode("again", [])).rejects.toThrow("A recovery of");
  expect((await recover("again", "--find-slower-than-ms", "1")).errors).toContain(
    "was interrupted",
  );
  expect((await recover("again")).output).toContain("finished the recovery that was interrupted");
  expect(idOf("again")).toBe(idOf("half"));
  expect(idOf("again")).not.toBe(clusterId);
  expect(await withNode("again", [["GET", "a"]])).toEqual(["42"]);
});
