/**
 * Tests the audit log of three nodes. Any node can search the records of all nodes, and the cluster stores anchors (checkpoints) of
 * each node's hash chain. A stopped node's files can be verified offline, which locates a changed byte (S50, S51, F94).
 */
import { createHmac } from "node:crypto";
import { cpSync, readdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FERRITE, TestCluster, report, until } from "../../e2e/harness/cluster.ts";
import { runProgram, type ProgramResult } from "../../e2e/harness/program.ts";
import { RespError, type RespValue } from "../../e2e/harness/resp-client.ts";

const NODES = [0, 1, 2];
const ANCHOR_INTERVAL_MS = 1000;

interface AuditRecord {
  readonly seq: number;
  readonly node: { readonly id: string; readonly name: string };
  readonly action: string;
  readonly outcome: string;
  readonly user: string | null;
  readonly keys: readonly string[] | null;
  readonly index: number | null;
  readonly before: unknown;
  readonly after: unknown;
}

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({
    settings: {
      "password-hash-iterations": "1000",
      "audit-anchor-interval-ms": String(ANCHOR_INTERVAL_MS),
    },
  });
});
afterAll(async () => {
  await cluster?.close();
});

function ferrite(...words: readonly string[]): Promise<ProgramResult> {
  return runProgram(process.execPath, [FERRITE, ...words], { directory: cluster.directory });
}

async function search(node: number, ...words: readonly string[]): Promise<AuditRecord[]> {
  const port = String(cluster.nodes[node].port);
  const result = await ferrite("audit", "search", "--port", port, "--json", ...words);
  expect(result.errorOutput).toBe("");
  expect(result.exitCode).toBe(0);
  return result.output
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as AuditRecord);
}

/**
 * Returns the node's ID and its latest audit sequence number, and for each node the sequence number of its last anchor
 * (checkpoint).
 */
async function auditStatus(node: number): Promise<{
  readonly nodeId: string;
  readonly sequence: number;
  readonly anchors: ReadonlyMap<string, number>;
}> {
  const facts = factsOf(await cluster.call(node, "FERRITE.AUDIT", "STATUS"));
  const anchors = new Map<string, number>();
  for (const anchor of facts.get("anchors") as readonly RespValue[]) {
    const each = factsOf(anchor);
    anchors.set(textOf(each.get("node_id")), Number(each.get("sequence")));
  }
  return { nodeId: textOf(facts.get("node_id")), sequence: Number(facts.get("sequence")), anchors };
}

function factsOf(reply: RespValue): ReadonlyMap<string, RespValue> {
  if (!Array.isArray(reply)) throw new Error(`not facts: ${JSON.stringify(reply)}`);
  const words = reply as readonly RespValue[];
  const facts = new Map<string, RespValue>();
  for (let at = 0; at + 1 < words.length; at += 2) facts.set(textOf(words[at]), words[at + 1]);
  return facts;
}

function textOf(value: RespValue | undefined): string {
  if (typeof value !== "string") throw new Error(`not a text: ${JSON.stringify(value)}`);
  return value;
}

function auditDirectoryOf(node: number): string {
  return join(cluster.nodes[node].dataDir, "audit");
}

/** Copies a node's audit log, so that a test can tamper with it. */
function copyOfAuditLog(
  node: number,
  name: string,
): { readonly directory: string; readonly file: string } {
  const directory = join(cluster.directory, name);
  cpSync(auditDirectoryOf(node), directory, { recursive: true });
  const files = readdirSync(directory).filter((each) => each.endsWith(".jsonl"));
  return { directory, file: join(directory, files.sort().at(-1)!) };
}

describe("the audit log of a cluster", () => {
  it("returns the logins, denials, ACL changes and setting changes of all nodes from any node, each with its user (S50, F87, F94)", async () => {
    await cluster.call(
      0,
      "ACL",
      "SETUSER",
      "alice",
      "on",
      ">alice-password",
      "~*",
      "+get",
      "+auth",
    );
    await cluster.call(1, "AUTH", "ghost", "wrong");
    const alice = await cluster.client(2);
    expect(await alice.call("AUTH", "alice", "alice-password")).toBe("OK");
    expect(await alice.call("DEL", "a")).toBeInstanceOf(RespError);
    alice.close();
    await cluster.call(1, "CONFIG", "SET", "slowlog-max-len", "64");
    await cluster.call(2, "ACL", "DELUSER", "alice");

    for (const node of NODES) {
      const records = await search(node);
      const found = (action: string): AuditRecord[] =>
        records.filter((each) => each.action === action);
      expect(new Set(found("node.started").map((each) => each.node.name))).toEqual(
        new Set(["node1", "node2", "node3"]),
      );
      expect(found("acl.setuser")).toMatchObject([
        { node: { name: "node1" }, user: "default", before: null, outcome: "success" },
      ]);
      expect(JSON.stringify(found("acl.setuser")[0].after)).toContain("alice");
      expect(found("acl.deluser")).toMatchObject([
        { node: { name: "node3" }, user: "default", after: null },
      ]);
      expect(found("auth.refused")).toMatchObject([
        { node: { name: "node2" }, user: "ghost", outcome: "failure" },
      ]);
      expect(found("auth.accepted")).toMatchObject([{ node: { name: "node3" }, user: "alice" }]);
      expect(found("denied.command")).toMatchObject([{ node: { name: "node3" }, user: "alice" }]);
      expect(found("config.set")).toMatchObject([{ node: { name: "node2" }, user: "default" }]);
      expect(JSON.stringify(records)).not.toContain("alice-password");
    }
    const failures = await search(0, "--outcome", "failure", "--user", "ghost");
    expect(failures.map((each) => each.action)).toEqual(["auth.refused"]);
    const tail = await ferrite("audit", "tail", "--port", String(cluster.nodes[1].port));
    expect(tail.exitCode).toBe(0);
    for (const name of ["node1", "node2", "node3"]) expect(tail.output).toContain(name);
  });

  it("records an ACL change on every node, since the client's node may never learn the outcome", async () => {
    await cluster.call(1, "ACL", "SETUSER", "mallory", "on", ">mallory-password", "+@all");
    await cluster.caughtUp();
    const records = await search(0, "--action", "acl.*");
    const about = records.filter(({ after }) => String(after).startsWith("user mallory "));
    const summaries = about.map(({ node, action, user }) => `${node.name} ${action} ${user}`);
    expect(summaries.toSorted()).toEqual([
      "node1 acl.applied null",
      "node2 acl.applied null",
      "node2 acl.setuser default",
      "node3 acl.applied null",
    ]);
    expect(new Set(about.map(({ index, after }) => JSON.stringify([index, after]))).size).toBe(1);
    expect(JSON.stringify(records)).not.toMatch(/mallory-password|pbkdf2/);
  });

  it("records each concurrent change to one user separately, with the user's rules before and after that change", async () => {
    const changes = Array.from({ length: 12 }, (_, at) => `~k${at}`);
    await Promise.all(
      changes.map((rule, at) => cluster.call(at % 3, "ACL", "SETUSER", "carol", rule)),
    );
    const records = await search(0, "--action", "acl.setuser");
    const added = records
      .filter(({ after }) => String(after).startsWith("user carol "))
      .map(({ before, after }) => {
        const [had, has] = [before, after].map((line) => String(line).split(" "));
        return changes.filter((rule) => has.includes(rule) && !had.includes(rule)).join(" ");
      });
    expect(added.toSorted()).toEqual(changes.toSorted());
  });

  it("records a script's denials only on the client's node, and ACL LOG keeps at most 16 per script", async () => {
    const node = ((await cluster.leader()) + 1) % 3;
    await cluster.call(node, "ACL", "SETUSER", "bob", "on", "nopass", "+@all", "~own");
    const bob = await cluster.client(node);
    await bob.call("AUTH", "bob", "any");
    const tries = "for i = 1, ARGV[1] do redis.pcall('SET', 'other:' .. i, 1) end";
    await bob.call("EVAL", tries, "0", "1");
    const denials = (await search(node)).filter(({ action }) => action === "denied.key");
    expect(denials).toMatchObject([
      { node: { name: cluster.nodes[node].name }, user: "bob", command: "set" },
    ]);
    await bob.call("ACL", "LOG", "RESET");
    await bob.call("EVAL", tries, "0", "17");
    expect(await bob.call("ACL", "LOG", "100")).toHaveLength(16);
    expect(await bob.call("INFO")).toContain("acl_access_denied_key:18\r");
    bob.close();
  });

  it("hashes a key name identically on all nodes, with a secret that is not derived from the cluster ID", async () => {
    await cluster.newestLevel();
    await cluster.call(0, "ACL", "SETUSER", "nokeys", "on", ">a-long-password", "+get");
    const hashOfNode = new Map<string, string>();
    // Retry until every node has a record. After many denials from one address, a node counts further denials for a few seconds
    // without recording them.
    await until("every node has recorded a denial", async () => {
      for (const node of NODES) {
        const client = await cluster.client(node);
        expect(await client.call("AUTH", "nokeys", "a-long-password")).toBe("OK");
        await client.call("GET", "user:1");
        client.close();
      }
      for (const { action, user, node, keys } of await search(0, "--user", "nokeys"))
        if (action === "denied.key" && user === "nokeys" && keys)
          hashOfNode.set(node.name, keys[0]);
      return hashOfNode.size === NODES.length;
    });
    const hashes = [...hashOfNode.values()];
    expect(hashes).toEqual(NODES.map(() => hashes[0]));
    expect(hashes[0]).toMatch(/^hmac:[0-9a-f]{32}$/);
    const clusterId = (await cluster.status(0)).get("cluster_id") as string;
    expect(clusterId).toHaveLength(36);
    const guess = createHmac("sha256", `ferrite audit key names 1 ${clusterId}`).update("user:1");
    expect(hashes[0]).not.toContain(guess.digest("hex").slice(0, 32));
  });

  it("records no credentials from a URL, and neither does the slow log", async () => {
    await cluster.call(0, "CONFIG", "SET", "slowlog-log-slower-than", "0");
    for (const url of [
      "https://user:canary@host/",
      "https://host/?token=canary",
      "user:canary@host",
    ]) {
      for (const name of ["audit-webhook-url", "at-rest-vault-address", "maxmemory"])
        await cluster.call(0, "CONFIG", "SET", name, url);
    }
    for (const command of [
      ["SLOWLOG", "GET", "100"],
      ["FERRITE.AUDIT", "RECENT", "100"],
    ]) {
      const text = JSON.stringify(await cluster.call(0, ...command));
      expect(text).toContain("audit-webhook-url");
      expect(text).not.toContain("canary");
    }
  });

  it("stores an anchor (a checkpoint) of each node's hash chain on every node (S51)", async () => {
    await until("all nodes have an anchor of every chain", async () => {
      const statuses = await Promise.all(NODES.map(auditStatus));
      const ids = statuses.map(({ nodeId }) => nodeId);
      return statuses.every(({ anchors }) => ids.every((id) => (anchors.get(id) ?? 0) > 0));
    });
  });

  it("can be searched while a node is down: the search returns the other nodes' records, names the missing node and exits with 1", async () => {
    await cluster.end(2, "SIGKILL");
    const result = await ferrite(
      "audit",
      "search",
      "--port",
      String(cluster.nodes[0].port),
      "--action",
      "node.started",
    );
    expect(result.exitCode).toBe(1);
    expect(result.errorOutput).toContain("node3");
    expect(result.output).toContain("node1");
    cluster.spawn(2);
    await cluster.ready(2);
  });
});

describe("the audit files of a stopped node", () => {
  let witness: readonly string[];
  beforeAll(async () => {
    // Wait until the cluster has stored an anchor (a checkpoint) of the records so far. Only an anchor lets the verification detect
    // a truncation.
    await until("node3's chain is anchored", async () => {
      const [own, other] = await Promise.all([auditStatus(2), auditStatus(0)]);
      return (other.anchors.get(own.nodeId) ?? 0) >= own.sequence - 1;
    });
    await cluster.end(2, "SIGTERM");
    witness = ["--node", `127.0.0.1:${cluster.nodes[0].port}`];
  });

  it("pass verification and match the cluster's anchor (stored checkpoint), after an earlier kill and a graceful stop (S51)", async () => {
    const result = await ferrite("audit", "verify", auditDirectoryOf(2), ...witness);
    expect(result.errorOutput).toBe("");
    expect(result.output).toMatch(/^ok .* anchor \d+ matches/);
    expect(result.exitCode).toBe(0);
    report(result.output.trim());
  });

  it("fail verification if one byte was changed, and the record is named (S51)", async () => {
    const { directory, file } = copyOfAuditLog(2, "changed");
    const lines = readFileSync(file, "utf8").split("\n");
    const at = Math.floor(lines.length / 2);
    const { seq } = JSON.parse(lines[at]) as AuditRecord;
    lines[at] = lines[at].replace('"ts":"2', '"ts":"3');
    writeFileSync(file, lines.join("\n"));
    const result = await ferrite("audit", "verify", directory);
    expect(result.exitCode).toBe(1);
    expect(result.output).toContain(`:${at + 1}: record ${seq}: `);
    expect(result.output).toMatch(/^BROKEN .*changed/);
  });

  it("fail verification if a record was removed (S51)", async () => {
    const { directory, file } = copyOfAuditLog(2, "taken-out");
    const lines = readFileSync(file, "utf8").split("\n");
    lines.splice(Math.floor(lines.length / 2), 1);
    writeFileSync(file, lines.join("\n"));
    const result = await ferrite("audit", "verify", directory);
    expect(result.exitCode).toBe(1);
    expect(result.output).toMatch(/^BROKEN .*missing/);
  });

  it("fail verification after a truncation, but only when they are compared with the cluster's anchor (stored checkpoint) (S51)", async () => {
    const { directory, file } = copyOfAuditLog(2, "cut");
    const bytes = readFileSync(file);
    const half = bytes.indexOf("\n", Math.floor(bytes.length / 2)) + 1;
    truncateSync(file, half);
    const alone = await ferrite("audit", "verify", directory);
    expect(alone.exitCode).toBe(0);
    const witnessed = await ferrite("audit", "verify", directory, ...witness);
    expect(witnessed.exitCode).toBe(1);
    expect(witnessed.output).toMatch(/^BROKEN .*ends at/);
  });

  it("are checked at the node's next start, which records a truncation as the audit event audit.anchor.mismatch (S51)", async () => {
    const files = readdirSync(auditDirectoryOf(2)).filter((name) => name.endsWith(".jsonl"));
    const file = join(auditDirectoryOf(2), files.sort().at(-1)!);
    const bytes = readFileSync(file);
    truncateSync(file, bytes.indexOf("\n", Math.floor(bytes.length / 2)) + 1);
    cluster.spawn(2);
    await cluster.ready(2);
    await until("the mismatch is audited", async () => {
      const records = await search(0, "--category", "audit");
      return records.some(
        (each) => each.action === "audit.anchor.mismatch" && each.node.name === "node3",
      );
    });
  });
});
