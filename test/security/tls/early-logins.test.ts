/** Tests client libraries that log in to a restarted node before that node has reached its peers. */
import { Redis } from "ioredis";
import { createClient } from "redis";
import { expect, it, onTestFinished } from "vitest";
import { EARLY_LOGINS_MS } from "../../../packages/node/src/security/authorization/early-logins.ts";
import { pause } from "../../e2e/harness/cluster.ts";
import { TlsCluster } from "./tls-cluster.ts";

/** How long the peers stay paused, so that the logins reach the node first. */
const ALONE_MS = 300;

it("clients that log in during startup keep their queued commands, and are checked against the current users", async () => {
  const cluster = await TlsCluster.start({ settings: { "tls-auth-clients-user": "CN" } });
  onTestFinished(() => cluster.close());
  const { base } = cluster;
  const leader = await base.leader();
  const node = (leader + 1) % 3;
  for (const user of ["shop", "gone"]) {
    await cluster.admin(leader, "ACL", "SETUSER", user, "on", ">sesame", "~*", "+@all");
  }
  await base.end(node, "SIGKILL");
  await cluster.admin(leader, "ACL", "DELUSER", "gone");
  const { options: tls } = cluster.pki.client("shop");
  const others = cluster.nodes.filter((each) => each !== node).map((each) => base.pid(each));
  for (const pid of others) process.kill(pid, "SIGSTOP");
  const startedAtMs = performance.now();
  cluster.spawn(node);
  await base.answers(node);

  const { host, port } = base.nodes[node];
  const ofIoredis = ["shop", "gone"].map(
    (username) => new Redis({ host, port, username, password: "sesame" }),
  );
  const ofNodeRedis = [
    createClient({ url: `redis://shop:sesame@${host}:${port}`, RESP: 3 }),
    // Certificate login is tested only with node-redis. A refused certificate login closes the connection, and ioredis keeps its
    // queued commands in that case anyway.
    createClient({ socket: { ...tls, tls: true, host, port: cluster.tlsPorts[node] }, RESP: 3 }),
  ];
  onTestFinished(() => {
    for (const client of ofIoredis) client.disconnect();
    for (const client of ofNodeRedis) client.destroy();
  });
  const clients = [...ofIoredis, ...ofNodeRedis];
  // Connection errors can be ignored here, because they also show in the replies that the test checks.
  for (const client of clients) client.on("error", () => undefined);
  for (const client of ofNodeRedis) client.connect().catch(() => undefined);
  const replies = clients.map(async (client) => ({
    text: await client.set("a", "1").catch(String),
    afterMs: performance.now() - startedAtMs,
  }));
  await pause(ALONE_MS);
  for (const pid of others) process.kill(pid, "SIGCONT");

  for (const [at, expected] of ["^OK$", "WRONGPASS", "^OK$", "^OK$"].entries()) {
    const { text, afterMs } = await replies[at];
    // Allow LOADING for a late reply. The node holds an early login for only EARLY_LOGINS_MS, and on a busy machine the election
    // may take longer.
    const late = afterMs >= EARLY_LOGINS_MS ? "|LOADING" : "";
    expect.soft(text, `client ${at}`).toMatch(new RegExp(expected + late));
  }
});
