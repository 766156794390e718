/**
 * Tests when a shard may compute its part of a search that another node coordinates. The results are tested in
 * test/e2e/shards/search.test.ts.
 */
import { expect, it } from "vitest";
import { NO_SHARDS, type CallHandler } from "../../../src/cluster/shards/shards-view.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { serveGatheredReads } from "../../../src/server/redis/dispatch/late-requests.ts";
import { startTestServer } from "./support/test-server.ts";

/** The reply to a search that was allowed to run. It is an error only because the tests create no index. */
const RAN = "Unknown index name";

async function startShard() {
  const handlers: CallHandler[] = [];
  const calls = {
    ...NO_SHARDS.calls,
    serve: (_: string, one: CallHandler) => void handlers.push(one),
  };
  const { server, replica } = await startTestServer({
    shards: { ...NO_SHARDS, isSharded: true, calls },
  });
  serveGatheredReads(server, server.table);
  const users = server.guard.users();
  const setUser = (...rules: string[]) => expect(users.setUser("ann", rules, 0).ok).toBe(true);
  setUser("on", "nopass", "+@all", "~*");
  const userId = users.get("ann")!.id;
  /** Sends a search, and returns an array that collects its error replies. */
  const ask = (changes: object = {}): string[] => {
    const request = encodeRequest(["ft.search", "index", "*"]);
    const body = { userId, aclRevision: users.revision, request, consistency: "local", ...changes };
    const errors: string[] = [];
    handlers.at(-1)!(body, (outcome) => errors.push(outcome.ok ? "" : outcome.errorText), {
      shardId: 1,
      name: "b1",
    });
    return errors;
  };
  return { replica, users, setUser, ask };
}

it("A shard searches only after a ReadIndex confirmation, unless the consistency level is local", async () => {
  const { replica, ask } = await startShard();
  expect(ask()).toEqual([RAN]);
  const confirmed = ask({ consistency: "session" });
  expect(confirmed).toEqual([]);
  replica.confirm();
  const refused = ask({ consistency: "session" });
  replica.confirm("CLUSTERDOWN no leader");
  expect([confirmed, refused]).toEqual([[RAN], ["CLUSTERDOWN no leader"]]);
});

it("A shard refuses a search if its user table is older than the caller's, or no longer allows the search", async () => {
  const { users, setUser, ask } = await startShard();
  expect(ask({ aclRevision: users.revision + 1 })[0]).toMatch(/^CLUSTERDOWN .*ACL/);
  expect(ask({ userId: 999 })[0]).toMatch(/^NOAUTH/);
  setUser("-ft.search");
  expect(ask()[0]).toMatch(/^NOPERM/);
  setUser("+ft.search", "off");
  expect(ask()[0]).toMatch(/^NOAUTH/);
});

it.each([
  { request: encodeRequest(["flushall"]) },
  { request: encodeRequest(["get", "key"]) },
  { request: encodeRequest(["ft.search"]) },
  { request: Buffer.from("*3\r\n") },
  { request: "text" },
  { aclRevision: null },
])("A shard refuses any request that is not a well-formed search (%#)", async (changes) => {
  const { ask } = await startShard();
  expect(ask(changes)).toEqual(["ERR a shard received a malformed request"]);
});
