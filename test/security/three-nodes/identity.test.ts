/**
 * A user's identity is not its name: a user that is deleted and recreated is a different user. The old user's connections are closed on
 * every node, also when it expires instead of being deleted (S09, D16, F44).
 */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { TestCluster, report, until } from "../../e2e/harness/cluster.ts";
import { RespError, type RespClient, type RespValue } from "../../e2e/harness/resp-client.ts";
import { settled } from "../../e2e/load/outcome.ts";

const NODES = [0, 1, 2];
const WORKER_RULES = ["on", ">worker-password", "~*", "+@all"];
/** How many times the test deletes and recreates a user while that user's writes are in flight. */
const ROUNDS = 20;
const WRITES_IN_FLIGHT = 200;
/** The lifetime of the expiring user, which leaves enough time to log in on every node. */
const LIFE_SECONDS = 8;

let cluster: TestCluster;
let administrators: RespClient[];
beforeAll(async () => {
  cluster = await TestCluster.start({ settings: { "password-hash-iterations": "1000" } });
  administrators = await Promise.all(NODES.map((node) => cluster.client(node)));
});
afterAll(async () => {
  for (const administrator of administrators ?? []) administrator.close();
  await cluster?.close();
});

async function ok(answer: Promise<RespValue>): Promise<void> {
  expect(await answer).toBe("OK");
}

async function loggedIn(node: number, user: string): Promise<RespClient> {
  const client = await cluster.client(node);
  await ok(client.call("AUTH", user, "worker-password"));
  return client;
}

function errorText(reply: RespValue): string {
  return reply instanceof RespError ? reply.text : `no error: ${JSON.stringify(reply)}`;
}

describe("a user that is deleted and recreated", () => {
  it("loses all its old connections on every node, including idle ones (S09, D16)", async () => {
    await ok(administrators[0].call("ACL", "SETUSER", "worker", ...WORKER_RULES));
    const old = await Promise.all(NODES.map((node) => loggedIn(node, "worker")));
    for (const client of old) expect(await client.call("ACL", "WHOAMI")).toBe("worker");
    const replies = administrators[1].pipeline([
      ["ACL", "DELUSER", "worker"],
      ["ACL", "SETUSER", "worker", ...WORKER_RULES],
    ]);
    expect(await Promise.all(replies)).toEqual([1, "OK"]);
    await until("the old connections are closed", () => old.every((client) => !client.isOpen));
    for (const node of NODES) {
      const client = await loggedIn(node, "worker");
      expect(await client.call("ACL", "WHOAMI")).toBe("worker");
      client.close();
    }
    for (const administrator of administrators) {
      expect(await administrator.call("ACL", "WHOAMI")).toBe("default");
    }
  });

  it("does not authorize the old user's in-flight writes (S09)", async () => {
    await ok(administrators[0].call("ACL", "SETUSER", "worker", ...WORKER_RULES));
    let before = 0;
    let lost = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const key = `order:${round}`;
      const old = await Promise.all(NODES.map((node) => loggedIn(node, "worker")));
      const replies = old.flatMap((client) =>
        client
          .pipeline(Array.from({ length: WRITES_IN_FLIGHT }, () => ["APPEND", key, "o"]))
          .map(settled),
      );
      const administrator = administrators[round % 3];
      const changes = administrator.pipeline([
        ["ACL", "DELUSER", "worker"],
        ["ACL", "SETUSER", "worker", ...WORKER_RULES],
        ["APPEND", key, "|"],
      ]);
      expect((await Promise.all(changes)).slice(0, 2)).toEqual([1, "OK"]);
      await Promise.all(replies);
      const order = (await administrator.call("GET", key)) as string;
      expect(order).toMatch(/^o*\|$/);
      before += order.length - 1;
      lost += replies.length - (order.length - 1);
      for (const client of old) client.close();
    }
    report(
      `${ROUNDS} users deleted and made again at once: ${before} of their writes were before that, ${lost} behind, ` +
        "none of which was applied",
    );
    expect(before).toBeGreaterThan(0);
    expect(lost).toBeGreaterThan(0);
  });
});

describe("a user with expire-in", () => {
  it("is removed when it expires, which closes its connections on all nodes and prevents further logins", async () => {
    const startedAtMs = performance.now();
    const life = ["expire-in", String(LIFE_SECONDS)];
    await ok(administrators[0].call("ACL", "SETUSER", "guest", ...WORKER_RULES, ...life));
    const guests = await Promise.all(NODES.map((node) => loggedIn(node, "guest")));
    for (const guest of guests) await ok(guest.call("SET", "guest", "1"));
    await until("the guest's connections are closed", () => guests.every(({ isOpen }) => !isOpen));
    const tookMs = performance.now() - startedAtMs;
    report(`a user of ${LIFE_SECONDS} s was cut off on all nodes after ${Math.round(tookMs)} ms`);
    // Allow for one second less, because the expiry time is rounded to a whole second.
    expect(tookMs).toBeGreaterThan((LIFE_SECONDS - 1) * 1000 - 100);
    for (const administrator of administrators) {
      expect(await administrator.call("ACL", "GETUSER", "guest")).toBeNull();
      expect(errorText(await administrator.call("AUTH", "guest", "worker-password"))).toMatch(
        /^WRONGPASS /,
      );
      // A failed login leaves the connection's user unchanged.
      expect(await administrator.call("ACL", "WHOAMI")).toBe("default");
      const names = await administrator.call("ACL", "USERS");
      expect(names).not.toContain("guest");
    }
  });

  it("stays deleted after all nodes restart, and its name can be reused", async () => {
    for (const administrator of administrators) administrator.close();
    await Promise.all(NODES.map((node) => cluster.end(node, "SIGKILL")));
    for (const node of NODES) cluster.spawn(node);
    await Promise.all(NODES.map((node) => cluster.ready(node)));
    administrators = await Promise.all(NODES.map((node) => cluster.client(node)));
    expect(await administrators[2].call("ACL", "GETUSER", "guest")).toBeNull();
    await ok(administrators[2].call("ACL", "SETUSER", "guest", ...WORKER_RULES));
    const guest = await loggedIn(0, "guest");
    expect(await guest.call("ACL", "WHOAMI")).toBe("guest");
    guest.close();
  });
});
