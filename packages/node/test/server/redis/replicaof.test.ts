/** REPLICAOF and SLAVEOF accept only NO ONE. */
import { describe, expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";

describe.each(["REPLICAOF", "SLAVEOF"])("%s", (name) => {
  it("NO ONE is a no-op on the leader", async () => {
    const client = await (await startTestServer()).connect();
    expect(await client.ask(name, "no", "ONE")).toBe("+OK\r\n");
  });

  it("NO ONE is refused by a follower with a Sentinel port, and does not make that follower the leader", async () => {
    const server = await startTestServer();
    server.replica.roleNow = "follower";
    server.change({ sentinelPort: 26_379 });
    const client = await server.connect();
    expect(await client.ask(name, "NO", "ONE")).toMatch(/^-ERR this node is a follower/);
    expect(server.replica.leadership.asked).toEqual([]);
  });

  it.each([
    ["10.0.0.2", "6379"],
    ["NO", "TWO"],
    ["ONE", "NO"],
  ])(
    "%s %s is refused, and the error suggests `ferrite import --follow` instead",
    async (host, port) => {
      const client = await (await startTestServer()).connect();
      expect(await client.ask(name, host, port)).toMatch(/^-ERR .*`ferrite import --follow`/);
    },
  );
});
