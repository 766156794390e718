/** Backup, restore, export and import of a sharded cluster. */
import { copyFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { rdbPieces } from "../../../packages/node/test/engine/rdb/rdb-pieces.ts";
import { slotOf } from "../../../packages/node/src/engine/shards/slots.ts";
import { FERRITE, TestCluster, until } from "../harness/cluster.ts";
import { runProgram } from "../harness/program.ts";
import { JOIN_TOKEN, ShardedCluster } from "../harness/sharded-cluster.ts";

const STRINGS = 10_000;
const KEYS = STRINGS + 3;
/** Enough elements that a list or a stream is imported in several parts. */
const ELEMENTS = 3000;

let cluster: ShardedCluster;
let plain: TestCluster;
let folder: string;

beforeAll(async () => {
  [cluster, plain] = await Promise.all([ShardedCluster.start(), TestCluster.start({ nodes: 1 })]);
  folder = join(plain.directory, "backups/");
  await plain.newestLevel();
  const client = await plain.client(0);
  const long = (at: number): string => String(at).padEnd(250, ".");
  await Promise.all(
    client.pipeline([
      ...Array.from({ length: STRINGS }, (_, at) => ["SET", `key:${at}`, String(at)]),
      ...Array.from({ length: ELEMENTS }, (_, at) => ["RPUSH", "list", long(at)]),
      ...Array.from({ length: ELEMENTS }, (_, at) => ["XADD", "stream", "*", "field", long(at)]),
      ["XGROUP", "CREATE", "stream", "group", "$"],
      ["HSET", "hash", "field", "value"],
    ]),
  );
  client.close();
  await ferrite("export", "plain.rdb", ...to(plain));
});
afterAll(() => Promise.all([cluster?.close(), plain?.close()]));

function run(...words: readonly string[]) {
  return runProgram(process.execPath, [FERRITE, ...words], { directory: plain.directory });
}

async function ferrite(...words: readonly string[]): Promise<string> {
  const { exitCode, output, errorOutput } = await run(...words);
  if (exitCode !== 0) throw new Error(`ferrite ${words.join(" ")}: ${errorOutput}${output}`);
  return output;
}

async function failure(...words: readonly string[]): Promise<string> {
  const { exitCode, errorOutput } = await run(...words);
  expect(exitCode).not.toBe(0);
  return errorOutput;
}

function to(group: TestCluster): string[] {
  return ["--port", String(group.nodes[0].port)];
}

async function keysOf({ shards }: ShardedCluster): Promise<string[]> {
  const lists = await Promise.all(shards.map((shard) => shard.call(0, "KEYS", "*")));
  return (lists.flat() as string[]).toSorted();
}

/** Imports the file into the unsharded node, and expects every key to exist there with the same value. */
async function expectSameAsPlain(file: string): Promise<void> {
  const report: unknown = JSON.parse(await ferrite("import", file, "--json", ...to(plain)));
  expect(report).toMatchObject({ written: 0, unchanged: KEYS, leftOut: [] });
}

it("An import that contains a database other than 0 is refused before it writes anything", async () => {
  const keys = async function* () {
    for (const database of [0, 3]) {
      yield { database, name: Buffer.from("a"), value: Buffer.from("b"), expireAtMs: null };
    }
  };
  const pieces: Buffer[] = [];
  for await (const piece of rdbPieces(keys(), new Map())) pieces.push(Buffer.from(piece));
  writeFileSync(join(plain.directory, "databases.rdb"), Buffer.concat(pieces));
  expect(await failure("import", "databases.rdb", ...to(cluster.shards[1]))).toContain(
    "database 3",
  );
  expect(await keysOf(cluster)).toEqual([]);
});

it("An import succeeds while slots move, and an export during a slot move contains every key once", async () => {
  const third = await cluster.addShard();
  const imported = ferrite("import", "plain.rdb", "--json", ...to(cluster.shards[1]));
  await until("the import has begun", async () => (await cluster.call("DBSIZE")) !== 0);
  await cluster.rebalance();
  const { written, unchanged } = JSON.parse(await imported) as Record<string, number>;
  expect(written + unchanged).toBe(KEYS);
  expect(await keysOf(cluster)).toHaveLength(KEYS);
  expect(await third.call(0, "DBSIZE")).toBeGreaterThan(KEYS / 4);

  const target = (await third.call(0, "CLUSTER", "MYID")) as string;
  expect(
    await cluster.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "4000", "NODE", target),
  ).toBe("OK");
  await ferrite("export", "sharded.rdb", ...to(third));
  await cluster.settled();
  await expectSameAsPlain("sharded.rdb");
});

it("An import with --scan refuses a non-empty cluster, naming the total key count of all shards, unless --on-conflict replace is given", async () => {
  const words = [
    "import",
    "--scan",
    "--from",
    `redis://127.0.0.1:${plain.nodes[0].port}`,
    ...to(cluster.shards[2]),
  ];
  expect(await failure(...words)).toContain(`the cluster has ${KEYS} keys`);
  expect(await ferrite(...words, "--on-conflict", "replace")).toContain(`${KEYS} keys written`);
});

it("A backup has one file per shard, and these files are pruned, verified and exported as one set", async () => {
  await cluster.call(
    "ACL",
    "SETUSER",
    "saver",
    "on",
    ">a-long-password",
    "+ferrite.backup",
    "+ping",
    "%R~*",
  );
  writeFileSync(join(plain.directory, "password"), "a-long-password", { mode: 0o600 });
  const login = ["--user", "saver", "--login-password-file", "password"];
  await ferrite("backup", folder, ...login, ...to(cluster.shards[1]));
  const older = readdirSync(folder).toSorted();
  mkdirSync(join(plain.directory, "older"));
  copyFileSync(join(folder, older[1]), join(plain.directory, "older", older[1]));
  // Simulates an interrupted backup that has left one file behind.
  writeFileSync(join(folder, older[2].replace(/-20\d\d/, "-2020")), "");
  await cluster.call("ACL", "SETUSER", "later", "on");
  const taken: unknown = JSON.parse(
    await ferrite("backup", folder, "--keep", "1", "--json", ...to(cluster.shards[0])),
  );
  expect(taken).toMatchObject({ keys: KEYS, shards: [0, 1, 2].map((id) => ({ shard_id: id })) });
  const names = readdirSync(folder).toSorted();
  expect(names.map((name) => name.split(".")[1])).toEqual(["shard-0", "shard-1", "shard-2"]);
  expect(names).not.toContain(older[0]);

  expect(await ferrite("backup", "verify", folder)).toMatch(
    /shard +2, of the shards 0, 1, 2[^]*intact/,
  );
  await ferrite("export", "of-backup.rdb", "--backup", join(folder, names[1]));
  await expectSameAsPlain("of-backup.rdb");
  const ofFiles = await ferrite("backup", "verify", ...names.map((name) => join(folder, name)));
  expect(ofFiles.match(/intact/g)).toHaveLength(1);
  expect(await ferrite("export", "of-folder.rdb", "--backup", folder)).toContain(`${KEYS} keys`);

  const mixed = join(plain.directory, "mixed");
  mkdirSync(mixed);
  for (const name of names) copyFileSync(join(folder, name), join(mixed, name));
  copyFileSync(join(plain.directory, "older", older[1]), join(mixed, names[1]));
  expect(await failure("backup", "verify", mixed)).toContain("is not shard 1 of the same backup");
  rmSync(join(mixed, names[1]));
  expect(await failure("backup", "verify", mixed)).toContain(names[1]);
});

it("Unsupported operations on a sharded backup are refused with a specific message", async () => {
  const [, second] = readdirSync(folder).toSorted();
  const node = to(cluster.shards[1]);
  expect(await failure("backup", "one.backup", ...node)).toContain("one file for each shard");
  const restore = ["--dir", "unused", "--node-name", "n1"];
  expect(await failure("restore", join(folder, second), ...restore)).toContain(
    "shard 1, but shard-id is 0",
  );
  expect(await failure("restore", folder, "--shard-id", "one", ...restore)).toContain(
    "not the ID of a shard",
  );
  expect(await failure("restore", folder, "--to-index", "999999", ...restore)).toContain(
    "the archive ends before that point",
  );
});

it("A restored cluster has all keys and users, and does not affect the original cluster", async () => {
  const before = await cluster.list();
  const copy = new ShardedCluster({}, cluster.certificateDirectory);
  try {
    for (let id = 0; id < 3; id++)
      await ferrite("restore", folder, ...(await copy.prepareShard()).flags(0));
    // First point the restored shard 1 at the original cluster. That cluster must refuse it, although it has the same certificates,
    // names and join token as the original shard 1.
    copy.shards[1].spawn(0, { "first-shard": cluster.shards[0].peers(), "join-token": JOIN_TOKEN });
    await copy.shards[1].says(0, "another group is shard 1");
    await copy.shards[1].end(0, "SIGTERM");
    await Promise.all([0, 1, 2].map((id) => copy.startShard(id)));
    await copy.settled();
    expect(await keysOf(copy)).toEqual(await keysOf(cluster));
    expect(await copy.shards[2].call(0, "ACL", "USERS")).toContain("later");

    await copy.call("ACL", "SETUSER", "only-in-the-copy", "on");
    await copy.rebalance();
    expect(await copy.shards[1].call(0, "ACL", "USERS")).toContain("only-in-the-copy");
    expect(await keysOf(copy)).toEqual(await keysOf(cluster));
    expect(await cluster.shards[1].call(0, "ACL", "USERS")).not.toContain("only-in-the-copy");
    expect(await cluster.list()).toEqual(before);
  } finally {
    await Promise.all(copy.shards.map((shard) => shard.close()));
  }
});

it("A single lost shard can be restored from a backup while the other shards keep running", async () => {
  const keys = await keysOf(cluster);
  const lost = cluster.shards[1];
  await lost.end(0, "SIGKILL");
  const files = readdirSync(folder);
  expect(await failure("backup", folder, ...to(cluster.shards[0]))).toContain(
    "shard 1 cannot be read",
  );
  expect(readdirSync(folder)).toEqual(files);
  rmSync(lost.nodes[0].dataDir, { recursive: true });
  await ferrite("restore", folder, ...lost.flags(0));
  await cluster.call("FERRITE.SHARD", "ADD", "1", lost.nodes[0].name);
  await cluster.startShard(1);
  await cluster.settled();
  expect(await keysOf(cluster)).toEqual(keys);
});

it("After shard 0 is restored from a backup, the other shards rejoin it, and it takes their newer users", async () => {
  const keys = await keysOf(cluster);
  const [first, second] = cluster.shards;
  await cluster.call("ACL", "SETUSER", "after-the-backup", "on");
  await first.end(0, "SIGKILL");
  rmSync(first.nodes[0].dataDir, { recursive: true });
  await ferrite("restore", folder, ...first.flags(0));
  await cluster.startShard(0);
  const hasJoined = async (): Promise<boolean> =>
    (await cluster.list())!.shards.every(({ clusterId }) => clusterId !== null);
  await until("all shards have joined again", hasJoined);
  await cluster.settled();
  expect(await keysOf(cluster)).toEqual(keys);
  expect(await second.call(0, "ACL", "USERS")).toEqual(await first.call(0, "ACL", "USERS"));
  expect(await first.call(0, "ACL", "USERS")).toContain("after-the-backup");
});

it("A shard restored from an older backup loses only the slots that it gained after the backup, and `shard repair` serves them again only after confirmation", async () => {
  const [first, second] = cluster.shards;
  const keys = await keysOf(cluster);
  const [[gained], [given]] = (await Promise.all(
    [first, second].map((shard) => shard.call(0, "KEYS", "key:*")),
  )) as string[][];
  const epochOf = async (): Promise<number> =>
    Number(/cluster_my_epoch:(\d+)/.exec((await first.call(0, "CLUSTER", "INFO")) as string)![1]);
  for (const [key, target] of [
    [gained, second],
    [given, first],
  ] as const) {
    const slot = String(slotOf(Buffer.from(key)));
    const node = (await target.call(0, "CLUSTER", "MYID")) as string;
    const epoch = await epochOf();
    await cluster.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", node);
    await until(
      "the slot has moved",
      async () => cluster.shards[await cluster.ownerOf(key)] === target,
    );
    expect(await epochOf()).toBeGreaterThan(epoch);
    await cluster.settled();
  }
  await cluster.call("SET", given, "newer");
  const token = (owner: string) => cluster.call("LOCK", `{${gained}}lock`, owner, "1", "FENCING");
  const lostToken = (await token("former")) as number;
  await second.end(0, "SIGKILL");
  rmSync(second.nodes[0].dataDir, { recursive: true });
  await ferrite("restore", folder, ...second.flags(0));
  await cluster.call("FERRITE.SHARD", "ADD", "1", second.nodes[0].name);
  await cluster.startShard(1);
  await until("the repair has ended", async () => (await cluster.list())!.lostSlots.length > 0);

  expect(await cluster.call("GET", given)).toBe("newer");
  expect(await cluster.call("GET", gained)).toMatchObject({
    text: "CLUSTERDOWN Hash slot not served",
  });
  expect((await run("doctor", ...to(first))).output).toContain("1 slots have no owner");
  const refusal = await failure("shard", "repair", ...to(second));
  expect(refusal).toContain(`No shard has the keys of 1 slots: ${slotOf(Buffer.from(gained))}`);
  const confirmation = /--yes-i-give-up-the-keys \d+/.exec(refusal)![0].split(" ");
  expect(await ferrite("shard", "repair", ...confirmation, ...to(second))).toContain("done");
  await until("the slot is served", async () => (await cluster.call("GET", gained)) === null);
  expect(await token("next")).toBeGreaterThan(lostToken);
  await cluster.call("DEL", `{${gained}}lock`);
  const isKept = (key: string): boolean => slotOf(Buffer.from(key)) !== slotOf(Buffer.from(gained));
  expect(await keysOf(cluster)).toEqual(keys.filter(isKept));
});
