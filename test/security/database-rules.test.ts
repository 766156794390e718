/** Tests ACL rules for databases. The results match Valkey 9.1, except that MONITOR and backups need access to all databases. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, until } from "../e2e/harness/cluster.ts";

const DENIED = { text: "NOPERM No permissions to access database" };
const containing = (part: string) => ({ text: expect.stringContaining(part) as string });
let cluster: TestCluster;
const admin = (line: string) => cluster.call(0, ...line.split(" "));

/** Pipelines the requests as a user with these rules. */
async function as(rules: string, ...lines: string[]) {
  expect(await admin(`ACL SETUSER u reset on nopass ~* &* +@all ${rules}`)).toBe("OK");
  const client = await cluster.client(0);
  await client.call("AUTH", "u", "x");
  const replies = await Promise.all(client.pipeline(lines.map((line) => line.split(" "))));
  client.close();
  return replies;
}

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 1 });
  await cluster.newestLevel();
});
afterAll(() => cluster?.close());

it.each([
  "GET a",
  "SET a 1",
  "DBSIZE",
  "KEYS *",
  "SCAN 0",
  "RANDOMKEY",
  "FLUSHDB",
  "WATCH a",
  "EVAL return 0",
  "MOVE a 1",
])(
  "%s is denied in database 0, where every connection starts, if the user may not access that database",
  async (line) => {
    expect(await as("db=1,2", "PING", "PUBLISH a b", line)).toMatchObject(["PONG", 0, DENIED]);
  },
);

it.each([
  "SELECT 0",
  "FLUSHALL",
  "SWAPDB 1 3",
  "SWAPDB 3 1",
  "MOVE a 3",
  "COPY a b DB 2 DB 3",
  "MONITOR",
  "FERRITE.BACKUP BEGIN",
])(
  "%s is denied because it involves a forbidden database, even though an allowed database is selected",
  async (line) => {
    expect(await as("db=1,2", "SELECT 1", "SET a 1", "SWAPDB 1 2", line)).toMatchObject([
      "OK",
      "OK",
      "OK",
      DENIED,
    ]);
  },
);

it("permissions are checked against the database that SELECT has chosen in a pipeline, a transaction or a script", async () => {
  const rules = "db=0 (db=1 +select +get ~*)";
  expect(await as(rules, "SET b 1", "SELECT 1", "GET b", "SET b 1")).toMatchObject([
    "OK",
    "OK",
    null,
    DENIED,
  ]);
  expect(await as(rules, "MULTI", "SELECT 1", "SET b 1", "DISCARD", "SET b 1")).toMatchObject([
    "OK",
    "QUEUED",
    DENIED,
    "OK",
    "OK",
  ]);
  expect(
    (await as(rules, "MULTI", "SET b 1", "SELECT 1", "EXEC", "SET b 1")).slice(3),
  ).toMatchObject([["OK", "OK"], DENIED]);
  expect(await as(rules, "EVAL redis.call('SELECT',1);redis.call('SET','b',1) 0")).toMatchObject([
    containing("access database"),
  ]);
  expect(await admin("ACL LOG 1")).toMatchObject([expect.arrayContaining(["database", "lua"])]);
});

it.each([
  ["db=1", ["q", "e"]],
  ["db=0", DENIED],
])(
  "a blocked client's database permission is checked again when its key gets data, after its rule has changed to %s",
  async (rule, expected) => {
    const replies = as("db=1,2", "SELECT 1", "BLPOP q 0");
    await until(
      "the client waits",
      async () => (await cluster.info(0, "clients")).get("blocked_clients") === "1",
    );
    await admin(`ACL SETUSER u ${rule}`);
    await admin("EVAL redis.call('SELECT',1);redis.call('RPUSH','q','e') 0");
    expect(await replies).toMatchObject(["OK", expected]);
  },
);

it("database rules survive a restart, and ACL LIST shows them only where they restrict access", async () => {
  await as("db=5 db=2,1 (resetdbs) (db=3 alldbs)");
  await admin("SAVE");
  await cluster.end(0, "SIGKILL");
  cluster.spawn(0);
  await cluster.ready(0);
  expect(await admin("ACL LIST")).toContainEqual(
    expect.stringContaining("&* db=1,2 +@all (resetchannels resetdbs -@all) (resetchannels -@all)"),
  );
  expect(await admin("ACL GETUSER u")).toEqual(expect.arrayContaining(["databases", "db=1,2"]));
  expect(await admin("ACL DRYRUN u SELECT 3")).toContain("access the database");
  expect(JSON.stringify(await admin("ACL EXPLAIN u SELECT 3"))).toContain("denied by 'db=1,2'");
});

it.each([
  ["db=", "Syntax"],
  ["db=1,", "Syntax"],
  ["db=a", "Syntax"],
  ["db=-1", "out of range"],
  ["db=16", "out of range"],
])("ACL SETUSER refuses the invalid database rule %s", async (rule, cause) => {
  expect(await admin(`ACL SETUSER u ${rule}`)).toMatchObject(containing(cause));
});
