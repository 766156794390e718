/**
 * Sends unique passwords and tokens through every entry point that accepts one. Afterwards they must appear in no file, log, reply or
 * peer traffic, nor in the memory of threads and nodes that did not need them. The same holds for fast hashes of the passwords, which
 * would allow offline guessing (S13, F19, F101, D2).
 */
import { createHash } from "node:crypto";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { TestCluster, report, until } from "../../e2e/harness/cluster.ts";
import { RawClient } from "../../e2e/harness/raw-client.ts";
import { RecordingProxy } from "../../e2e/harness/recording-proxy.ts";
import { RespError, type RespClient, type RespValue } from "../../e2e/harness/resp-client.ts";
import { Canaries } from "./support/canaries.ts";
import { forEachPiece, isMemoryReadable } from "./support/process-memory.ts";

const NODES = [0, 1, 2];
const PRELOAD = fileURLToPath(new URL("support/heap-snapshots.cjs", import.meta.url));
const WRITES = 1500;
/** The file of HTTP tokens, relative to the cluster's directory. */
const TOKEN_FILE = "http-tokens";
/** A harmless text that must be found, to prove that the search works. */
const BAIT = "bait-that-may-be-found-everywhere";
/**
 * The name and password of the user that inspects every node. The test does not search for this password, because every node
 * receives it, and client input stays in freed memory until that memory is reused.
 */
const INSPECTOR = ["asker", "told-to-every-node"] as const;
/**
 * Matches the findings that are allowed: the main thread must keep the secrets in the node's startup settings and CONFIG SET
 * values.
 */
const OWN_CONFIGURATION =
  /^(requirepass-file|requirepass-environment|config-set|cluster-token|join-token|auth-token) \(plain\) in the heap of main\./;

const canaries = new Canaries();
const proxies: RecordingProxy[] = [];
let cluster: TestCluster;
let heaps: string;
/** The default user's current password. */
let password: string;
/** The node to which the test's clients send the secrets. */
let entryNode: number;
let administrator: RespClient;
/** A MONITOR connection to `entryNode`. */
let monitor: RawClient;

const inFile = canaries.password("requirepass-file");
const inEnvironment = canaries.password("requirepass-environment");
const token = canaries.secret("cluster-token");
const joinToken = canaries.secret("join-token");
const httpToken = canaries.secret("auth-token");

beforeAll(async () => {
  cluster = await TestCluster.prepare({
    settings: {
      "password-hash-iterations": "1000",
      "snapshot-log-bytes": "256kb",
      "audit-anchor-interval-ms": "1000",
      "audit-stdout": "yes",
      "audit-keys": "names",
      // Records every request in SLOWLOG, and every delay in LATENCY.
      "slowlog-log-slower-than": "0",
      "slowlog-max-len": "100000",
      "latency-monitor-threshold": "1",
      loglevel: "debug",
    },
    peerAddress: async (node) => {
      const proxy = await RecordingProxy.before(node.peerPort);
      proxies.push(proxy);
      return `127.0.0.1:${proxy.port}`;
    },
    environmentOf: (name): Record<string, string> => ({
      NODE_OPTIONS: `--require=${PRELOAD}`,
      HEAP_DIRECTORY: join(cluster.directory, "heaps", name),
      FERRITE_CLUSTER_TOKEN: token,
      FERRITE_JOIN_TOKEN: joinToken,
      ...(name === "node1" ? { FERRITE_CONFIG: join(cluster.directory, "node1.conf") } : {}),
      ...(name === "node2" ? { FERRITE_REQUIREPASS: inEnvironment } : {}),
      ...(name === "node3" ? { FERRITE_AUTH_TOKEN: httpToken } : {}),
    }),
  });
  heaps = join(cluster.directory, "heaps");
  for (const node of cluster.nodes) mkdirSync(join(heaps, node.name), { recursive: true });
  writeFileSync(join(cluster.directory, "node1.conf"), `requirepass ${inFile}\n`, { mode: 0o600 });
  for (const node of NODES) cluster.spawn(node);
  await Promise.all(NODES.map((node) => cluster.ready(node)));
  entryNode = 2;
  administrator = await cluster.client(entryNode);
});
afterAll(async () => {
  administrator?.close();
  monitor?.close();
  await cluster?.close();
  await Promise.all(proxies.map((proxy) => proxy.close()));
});

function errorText(reply: RespValue): string {
  return reply instanceof RespError ? reply.text : `no error: ${JSON.stringify(reply)}`;
}

function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

async function ok(...words: readonly string[]): Promise<void> {
  expect(await administrator.call(...words)).toBe("OK");
}

/** Sends commands on a new, unauthenticated connection, and returns the replies as text. */
async function onNewConnection(...commands: readonly (readonly string[])[]): Promise<string[]> {
  const client = await cluster.client(entryNode);
  const replies = await Promise.all(client.pipeline(commands));
  client.close();
  return replies.map(errorText);
}

async function logIn(name: string, secret: string): Promise<void> {
  const client = await cluster.client(entryNode);
  expect(await client.call("AUTH", name, secret), name).toBe("OK");
  client.close();
}

describe("a valid password", () => {
  it("is accepted from the configuration, where exactly one node's requirepass applies", async () => {
    const replies = await onNewConnection(["AUTH", inFile], ["AUTH", inEnvironment]);
    expect(replies.filter((reply) => reply === 'no error: "OK"')).toHaveLength(1);
    password = replies[0].startsWith("no error") ? inFile : inEnvironment;
    await ok("AUTH", password);
    monitor = await RawClient.connect(cluster.nodes[entryNode].port);
    await monitor.send(`AUTH ${password}\r\nMONITOR\r\n`);
    await monitor.receives("+OK\r\n+OK\r\n");
  });

  it("is accepted from ACL SETUSER as plaintext or as a SHA-256 hash, and can be removed again", async () => {
    const plain = canaries.password("setuser");
    const second = canaries.password("setuser-second");
    const hashed = canaries.password("setuser-hash");
    await ok("ACL", "SETUSER", "plain", "on", `>${plain}`, `>${second}`, "~*", "+@all");
    await ok("ACL", "SETUSER", "hashed", "on", `#${sha256(hashed)}`, "~*", "+@all");
    await logIn("plain", plain);
    await logIn("plain", second);
    await logIn("hashed", hashed);
    await ok("ACL", "SETUSER", "plain", `<${second}`);
    await ok("ACL", "SETUSER", "hashed", `!${sha256(hashed)}`, `>${hashed}`);
    await logIn("hashed", hashed);
    const [hello] = await onNewConnection(["HELLO", "2", "AUTH", "plain", plain]);
    expect(hello).not.toContain("WRONGPASS");
  });

  it("is accepted from CONFIG SET requirepass", async () => {
    password = canaries.password("config-set");
    await ok("CONFIG", "SET", "requirepass", password);
    await ok("AUTH", password);
    await ok("AUTH", "default", password);
    expect(errorText(await administrator.call("CONFIG", "GET", "requirepass"))).not.toContain(
      "canary",
    );
  });

  it("is accepted from ACL LOAD, and ACL SAVE then writes it as a PBKDF2 hash", async () => {
    const loaded = canaries.password("acl-file");
    const file = join(cluster.nodes[entryNode].dataDir, "acl.conf");
    await ok("ACL", "SAVE");
    const lines = readFileSync(file, "utf8");
    writeFileSync(file, `${lines}user loaded on #${sha256(loaded)} ~* +@all\n`);
    chmodSync(file, 0o600);
    await ok("ACL", "LOAD");
    await ok("AUTH", password);
    await logIn("loaded", loaded);
    await ok("ACL", "SAVE");
    expect(readFileSync(file, "utf8")).toMatch(/^user loaded .*#pbkdf2/m);
  });

  it("is refused as plaintext in an ACL file, and the error does not repeat it", async () => {
    const file = join(cluster.nodes[entryNode].dataDir, "acl.conf");
    const good = readFileSync(file);
    const plain = canaries.password("acl-file-plain");
    writeFileSync(file, `user default on nopass ~* +@all\nuser x on >${plain}\n`);
    const text = errorText(await administrator.call("ACL", "LOAD"));
    expect(text).toMatch(/acl\.conf:2: /);
    expect(canaries.in(text, "the error")).toEqual([]);
    writeFileSync(file, good);
  });
});

describe("wrong or misplaced passwords, which later tests search for,", () => {
  it("are refused in AUTH and HELLO, and the errors do not repeat them", async () => {
    const wrong = canaries.password("wrong");
    const replies = await onNewConnection(
      ["AUTH", wrong],
      ["AUTH", "plain", wrong],
      ["AUTH", "nobody", wrong],
      ["HELLO", "3", "AUTH", "plain", wrong, "SETNAME", "wrong"],
      ["AUTH", "plain", wrong, wrong],
    );
    for (const reply of replies.slice(0, 4)) expect(reply).toMatch(/^WRONGPASS /);
    expect(replies[4]).toMatch(/^ERR /);
    expect(canaries.in(replies.join("\n"), "the errors")).toEqual([]);
  });

  it("are refused in inline commands, including a misspelled AUTH", async () => {
    const typed = canaries.password("inline");
    const client = await RawClient.connect(cluster.nodes[entryNode].port);
    await client.send(`AUTH plain ${typed}\r\n`);
    await client.receives("-WRONGPASS");
    await client.send(`AUHT plain ${typed}\r\n`);
    await client.receives("-ERR unknown command");
    client.close();
  });

  it("are refused in invalid ACL rules", async () => {
    const refused = canaries.password("refused-rule");
    const texts: string[] = [];
    for (const rules of [
      ["on", `>${refused}`, "nonsense"],
      [`<${refused}`],
      [`!${sha256(refused)}`],
      [`#${refused}`],
      [`>${refused}`, "+nosuchcommand"],
    ]) {
      texts.push(errorText(await administrator.call("ACL", "SETUSER", "plain", ...rules)));
    }
    for (const text of texts) expect(text).toMatch(/^ERR Error in ACL SETUSER modifier/);
    // These replies are not searched, because, as in Redis, the error repeats the invalid rule to the client that sent it. Later
    // tests check that the audit log and the server log do not.
  });

  it("are refused when unauthenticated or unauthorized clients try to set them", async () => {
    const denied = canaries.password("denied");
    const unauthenticatedReplies = await onNewConnection(
      ["ACL", "SETUSER", "x", `>${denied}`],
      ["CONFIG", "SET", "requirepass", denied],
    );
    for (const text of unauthenticatedReplies) expect(text).toMatch(/^NOAUTH /);
    const secret = canaries.password("limited");
    await ok("ACL", "SETUSER", "limited", "on", `>${secret}`, "+get", "~*");
    const asLimited = await onNewConnection(
      ["AUTH", "limited", secret],
      ["ACL", "SETUSER", "x", `>${denied}`],
      ["CONFIG", "SET", "requirepass", denied],
      ["AUTH", "limited", denied],
    );
    expect(asLimited.slice(1, 3).every((text) => text.startsWith("NOPERM "))).toBe(true);
  });

  it("are also sent in ACL DRYRUN and ACL EXPLAIN", async () => {
    const asked = canaries.password("asked");
    await administrator.call("ACL", "DRYRUN", "limited", "AUTH", "limited", asked);
    await administrator.call("ACL", "DRYRUN", "limited", "CONFIG", "SET", "requirepass", asked);
    await administrator.call("ACL", "EXPLAIN", "limited", "ACL", "SETUSER", "x", `>${asked}`);
  });
});

describe("HTTP tokens are never echoed", () => {
  const statusWith = async (request: string, shown: string): Promise<number> => {
    const [method, path] = request.split(" ");
    const url = `http://127.0.0.1:${cluster.nodes[entryNode].httpPort}${path}`;
    const headers = { authorization: `Bearer ${shown}`, connection: "close" };
    const response = await fetch(url, { method, headers });
    expect(canaries.in(await response.text(), `the answer to ${request}`)).toEqual([]);
    return response.status;
  };

  it("whether they come from the environment or a file, or are wrong", async () => {
    const inFile = canaries.secret("token-file");
    const file = join(cluster.directory, TOKEN_FILE);
    writeFileSync(file, `ops read,admin ${inFile}\n`, { mode: 0o600 });
    await ok("CONFIG", "SET", "auth-token-file", file);
    for (const right of [httpToken, inFile]) {
      expect(await statusWith("GET /stats", right)).toBe(200);
      expect(await statusWith("POST /admin/snapshot", right)).toBe(200);
      expect(await statusWith("GET /audit", right)).toBe(200);
    }
    expect(await statusWith("GET /stats", canaries.secret("wrong-token"))).toBe(401);
  });

  it("if they are in an invalid token file, or in a URL", async () => {
    const malformed = canaries.secret("token-spoiled");
    const file = join(cluster.directory, TOKEN_FILE);
    writeFileSync(file, `ops read,admin "${malformed}"\n`);
    expect(await statusWith("POST /admin/reload-certificates", httpToken)).toBe(409);
    expect(await statusWith("GET /stats", malformed)).toBe(401);
    expect(await statusWith(`GET /stats/${malformed}?token=${malformed}`, httpToken)).toBe(404);
  });
});

describe("after the tests above have sent their passwords and tokens,", () => {
  beforeAll(async () => {
    await ok("ACL", "SETUSER", INSPECTOR[0], "on", `>${INSPECTOR[1]}`, "~*", "+@all");
    await ok("SET", "bait", BAIT);
    await administrator.call("CLIENT", "SETNAME", BAIT);
    await onNewConnection(["AUTH", BAIT, "wrong"]);
    for (let first = 0; first < WRITES; first += 100) {
      const writes = Array.from({ length: 100 }, (_, at) => [
        "SET",
        `w:${first + at}`,
        "x".repeat(500),
      ]);
      await Promise.all(administrator.pipeline(writes));
    }
    await until("a snapshot was taken", async () => {
      const status = await administrator.call("FERRITE.STATUS");
      const facts = status as readonly RespValue[];
      return Number(facts[facts.indexOf("snapshot_index") + 1]) > 0;
    });
  });

  it("no secret is in any node's replies or metrics (S13, F19)", async () => {
    let baits = 0;
    for (const node of NODES) {
      const client = await cluster.client(node);
      expect(await client.call("AUTH", ...INSPECTOR)).toBe("OK");
      const pending = client.pipeline([
        ["INFO", "everything"],
        ["CONFIG", "GET", "*"],
        ["CLIENT", "LIST"],
        ["ACL", "LIST"],
        ["ACL", "LOG"],
        ["ACL", "USERS"],
        ...["default", "plain", "hashed", "loaded", "limited"].map((name) => [
          "ACL",
          "GETUSER",
          name,
        ]),
        ["FERRITE.AUDIT", "RECENT", "1000"],
        ["FERRITE.STATUS"],
        ["COMMAND", "LIST"],
        ["SLOWLOG", "GET", "-1"],
        ["LATENCY", "LATEST"],
        ["LATENCY", "DOCTOR"],
        ["LATENCY", "HISTOGRAM"],
      ]);
      const text = JSON.stringify(
        (await Promise.all(pending)).map((reply) =>
          reply instanceof RespError ? reply.text : reply,
        ),
      );
      client.close();
      const metrics = await fetch(`http://127.0.0.1:${cluster.nodes[node].httpPort}/metrics`);
      expect(canaries.in(text, `answers of node${node + 1}`)).toEqual([]);
      expect(canaries.in(await metrics.text(), `metrics of node${node + 1}`)).toEqual([]);
      if (text.includes(BAIT)) baits++;
    }
    expect(baits).toBeGreaterThan(0);
  });

  it("no secret was sent to MONITOR (S13)", async () => {
    await ok("SET", "the end", "of what is watched");
    await monitor.receives('"SET" "the end" "of what is watched"');
    expect(monitor.received).toContain(`"SET" "bait" "${BAIT}"`);
    expect(monitor.received).toContain('"AUTH" "(redacted)" "(redacted)"');
    expect(monitor.received).toMatch(/"HELLO" "3" "AUTH" "\(redacted\)" "\(redacted\)" "SETNAME"/);
    expect(canaries.in(monitor.received, "MONITOR")).toEqual([]);
  });

  it("no secret is in the traffic between the nodes (F101, D2)", () => {
    const recorded = Buffer.concat(proxies.map((proxy) => proxy.recorded));
    expect(recorded.length).toBeGreaterThan(WRITES * 500);
    expect(canaries.in(recorded, "the traffic")).toEqual([]);
    expect(recorded.includes(BAIT)).toBe(false);
  });

  it("no secret is in any thread's heap, except for the current configuration in the main thread (F101)", async () => {
    // Make the node hash a password, because the hashing thread exists only for a short time after a job and its heap must be
    // searched too.
    await ok("ACL", "SETUSER", "hashed", ">a password that is no canary");
    for (const node of NODES) process.kill(cluster.pid(node), "SIGUSR2");
    await until("heap snapshots are written", () =>
      cluster.nodes.every(({ name }) => existsSync(join(heaps, name, "main.heapsnapshot"))),
    );
    const found: string[] = [];
    const kinds = new Set<string>();
    for (const node of cluster.nodes) {
      for (const name of readdirSync(join(heaps, node.name))) {
        const bytes = readFileSync(join(heaps, node.name, name));
        kinds.add(name);
        // Shows that the search works: each heap contains its thread's file name.
        expect(bytes.includes(name.replace(".heapsnapshot", ""))).toBe(true);
        found.push(...canaries.in(bytes, `the heap of ${name} of ${node.name}`));
      }
    }
    expect([...kinds].sort()).toEqual([
      "hashing-worker.js.heapsnapshot",
      "log-worker.js.heapsnapshot",
      "main.heapsnapshot",
      "progress-worker.js.heapsnapshot",
    ]);
    expect(found.filter((each) => !OWN_CONFIGURATION.test(each))).toEqual([]);
  });

  it("no secret that was sent to one node is in the process memory of another node (F101)", () => {
    const other = 0;
    const pid = cluster.pid(other);
    if (!isMemoryReadable(pid)) {
      report("the memory of other processes can not be read here: skipped");
      return;
    }
    const found = new Set<string>();
    let hasBait = false;
    const bytes = forEachPiece(pid, (piece) => {
      for (const each of canaries.in(piece, "the memory of node1")) found.add(each);
      hasBait ||= piece.includes(BAIT);
    });
    report(`searched ${Math.round(bytes / 1024 ** 2)} MiB of memory of a node that was not told`);
    expect(hasBait).toBe(true);
    // The node's own startup secrets may be in its memory in any encoding.
    const own = /^(requirepass-file|cluster-token|join-token) /;
    const leaked = [...found].filter((each) => !own.test(each));
    expect(leaked, leaked.join("\n")).toEqual([]);
  });

  it("no secret is in any file after the nodes stop, including the Raft log, snapshots, ACL file, audit log and server output (S13, F101, D2)", async () => {
    administrator.close();
    await Promise.all(NODES.map((node) => cluster.end(node, "SIGTERM")));
    const own = [...["node1.conf", TOKEN_FILE].map((name) => join(cluster.directory, name)), heaps];
    const isSearched = (path: string): boolean => !own.some((each) => path.startsWith(each));
    expect(canaries.below(cluster.directory, isSearched)).toEqual([]);
    const dataDirs = cluster.nodes.map(({ dataDir }) => dataDir);
    const bait = new Canaries();
    bait.bait(BAIT);
    for (const place of dataDirs) expect(bait.below(place).length).toBeGreaterThan(1);
    expect(bait.below(join(dataDirs[entryNode], "audit")).length).toBeGreaterThan(0);
    // Shows that the search works: the test itself wrote this secret to the configuration file.
    expect(canaries.below(cluster.directory)).toContain(
      `requirepass-file (plain) in ${join(cluster.directory, "node1.conf")}`,
    );
  });
});
