/**
 * Replays the handshake that StackExchange.Redis sends with default options (`HandshakeAsync` and `AutoConfigureAsync` in
 * `ServerEndPoint`), and interprets the replies as its `ResultProcessor` does. The library itself does not run here.
 */
import { expect, it, onTestFinished } from "vitest";
import { TestCluster } from "../../e2e/harness/cluster.ts";
import { RespError, type RespClient } from "../../e2e/harness/resp-client.ts";

const USERS = { admin: "+@all", app: "+@all -@dangerous", nameless: "+@all -client" };
const HANDSHAKE = [
  "CLIENT SETNAME host(SE.Redis-v2.8.0)",
  "CLIENT SETINFO lib-name SE.Redis",
  "CLIENT SETINFO lib-ver 2.8.0",
  "CLIENT ID",
  "CONFIG GET timeout",
  "CONFIG GET replica-read-only",
  "CONFIG GET databases",
  "SENTINEL MASTERS",
  "INFO replication",
  "INFO server",
  "CLUSTER SLOTS",
  "CLUSTER NODES",
  "GET __Booksleeve_TieBreak",
  "ECHO tracer",
];

/**
 * Sends the handshake and returns what the library would conclude about the server. This matters because the library sends no
 * writes to a replica, and refuses SELECT and cross-slot commands for a cluster.
 */
async function autoConfigure(client: RespClient, user: string): Promise<Record<string, unknown>> {
  const requests = [`AUTH ${user} secret`, "HELLO 2", ...HANDSHAKE];
  const replies = await Promise.all(client.pipeline(requests.map((text) => text.split(" "))));
  const replyTo = (request: string) => replies[requests.indexOf(request)];
  const succeeds = (request: string): boolean => !(replyTo(request) instanceof RespError);
  const facts = JSON.stringify(["HELLO 2", "INFO replication", "INFO server"].map(replyTo));
  return {
    isConnected: replyTo("ECHO tracer") === "tracer",
    isReplica: /role(?::|",")(?:slave|replica)/.test(facts),
    isSentinel: succeeds("SENTINEL MASTERS"),
    isCluster: ["CLUSTER SLOTS", "CLUSTER NODES"].some(succeeds) || /mode\W+cluster/.test(facts),
  };
}

it("StackExchange.Redis's handshake identifies a follower as a standalone primary, even for a user without @dangerous or CLIENT, and after the leader is killed", async () => {
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.close());
  for (const [user, rules] of Object.entries(USERS)) {
    await cluster.call(0, ...`ACL SETUSER ${user} on >secret ~* &* ${rules}`.split(" "));
  }
  await cluster.caughtUp();
  const leader = await cluster.leader();
  for (const phase of ["before", "after"]) {
    if (phase === "after") await cluster.end(leader, "SIGKILL");
    for (const { index } of cluster.nodes.filter((node) => node.index !== leader)) {
      for (const user of Object.keys(USERS)) {
        const client = await cluster.client(index);
        onTestFinished(() => client.close());
        expect(await autoConfigure(client, user)).toEqual({
          isConnected: true,
          isReplica: false,
          isSentinel: false,
          isCluster: false,
        });
        expect(await client.call("SELECT", "1")).toBe("OK");
        expect(await client.call("MSET", "a", phase, "b", user)).toBe("OK");
        expect(await client.call("MGET", "a", "b")).toEqual([phase, user]);
      }
    }
  }
});
