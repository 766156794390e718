/** A starting or partitioned node has stale ACL state or none. These tests check that no client gains access because of that. */
import { describe, expect, it, vi } from "vitest";
import {
  EARLY_LOGINS_BYTES_MAX,
  EarlyLogins,
} from "../../../src/security/authorization/early-logins.ts";
import { LOADING } from "../../../src/engine/commands/error-texts.ts";
import { networkListener } from "./support/network-listener.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const CUT_OFF = "CLUSTERDOWN this node has had no contact with a majority";
const NOAUTH = "-NOAUTH Authentication required.\r\n";

describe.each([LOADING, CUT_OFF])('a node that refuses requests with "%s"', (refusal) => {
  it.each(["PUBLISH c m", "SPUBLISH c m", "PUBSUB CHANNELS", "PUBSUB SHARDNUMSUB c"])(
    "also refuses %s",
    async (words) => {
      const test = await startTestServer();
      const client = await test.connect();
      test.access.state.refusal = refusal;
      expect(await client.ask(...words.split(" "))).toBe(`-${refusal}\r\n`);
    },
  );

  it("accepts subscriptions, and closes a subscriber instead of delivering a message to it", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const [missing, other] = [await test.connect(), await test.connect()];
    const deliver = (text: string): number =>
      test.server.pubsub.deliver({
        isShard: false,
        channel: Buffer.from("c"),
        message: Buffer.from(text),
      });
    test.access.state.refusal = refusal;
    await missing.ask("SUBSCRIBE", "c");
    await other.ask("SUBSCRIBE", "other");
    expect(deliver("1")).toBe(0);
    expect(await missing.rest()).toBe("");
    expect(await other.ask("UNSUBSCRIBE")).toContain("unsubscribe");
    expect(await client.ask("SUBSCRIBE", "c")).toContain("subscribe");
    test.access.state.refusal = null;
    expect(deliver("2")).toBe(1);
    const received = "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n2\r\n";
    expect(await client.expectBytes(received)).toBe(received);
    expect(test.server.pubsub.counters).toMatchObject({ withheld: 1, delivered: 1 });
  });

  it("tells clients with CLIENT TRACKING BCAST to flush their whole cache, instead of revealing key names", async () => {
    const test = await startTestServer();
    const [client, writer] = [await test.connect(), await test.connect()];
    await client.ask("HELLO", "3");
    await client.ask("CLIENT", "TRACKING", "ON", "BCAST");
    test.replica.autoCommit = false;
    for (const [applyingUnder, keys] of [
      [refusal, "_\r\n"],
      [null, "*1\r\n$1\r\nk\r\n"],
    ] as const) {
      test.access.state.refusal = null;
      writer.send("SET k v");
      await until(() => test.replica.pending.length === 1);
      test.access.state.refusal = applyingUnder;
      test.replica.commit();
      expect(await client.reply()).toBe(`>2\r\n$10\r\ninvalidate\r\n${keys}`);
    }
  });
});

it.each([
  { what: "is allowed", refusal: null, rules: ["on"], answers: ":0\r\n+PONG\r\n" },
  { what: "needs a login", refusal: null, rules: ["off"], answers: NOAUTH.repeat(2) },
  {
    what: "is refused if the users are still not loaded",
    refusal: LOADING,
    rules: ["on"],
    answers: `-${LOADING}\r\n`.repeat(2),
  },
])("PUBLISH waits during startup, and then $what", async ({ refusal, rules, answers }) => {
  const earlyLogins = new EarlyLogins();
  const test = await startTestServer({ earlyLogins });
  const client = await test.connect({ allowHalfOpen: true });
  test.access.state.refusal = LOADING;
  client.send("PUBLISH c m", "PING");
  // The client half-closes, as `nc` does at the end of piped input. The round trips of a second client then ensure that the server
  // has seen the half-close.
  await new Promise<void>((resolve) => client.socket.end(resolve));
  const later = await test.connect();
  for (let time = 0; time < 2; time++) await later.ask("TIME");
  expect([...test.server.clients()].map((each) => each.lastCommandName)).toEqual([
    "publish",
    "time",
  ]);
  test.access.state.apply({ kind: "set", name: "default", rules });
  test.access.state.refusal = refusal;
  earlyLogins.end();
  expect(await client.rest()).toBe(answers);
});

it("during startup, a PUBLISH whose message is too large to be queued is refused at once", async () => {
  const earlyLogins = new EarlyLogins();
  const turnOf = vi.spyOn(earlyLogins, "turnOf");
  const test = await startTestServer({ earlyLogins });
  const client = await test.connect();
  test.access.state.refusal = LOADING;
  expect(await client.ask("PUBLISH", "c", "m".repeat(EARLY_LOGINS_BYTES_MAX))).toBe(
    `-${LOADING}\r\n`,
  );
  expect(turnOf).toHaveNthReturnedWith(1, null);
});

it("requirepass applies before the node has loaded the cluster's users", async () => {
  const test = await startTestServer();
  test.access.state.refusal = LOADING;
  test.change({ requirepass: "secret" });
  const fromNetwork = await networkListener(test);
  for (const client of [await test.connect(), await fromNetwork()]) {
    expect(await client.ask("INFO")).toBe(NOAUTH);
  }
});

it("remote clients get LOADING until the users are loaded, and only then the DENIED error of protected mode", async () => {
  const test = await startTestServer();
  const fromNetwork = await networkListener(test);
  test.access.state.refusal = LOADING;
  expect(await (await fromNetwork()).rest()).toBe(`-${LOADING}\r\n`);
  test.access.state.refusal = null;
  expect(await (await fromNetwork()).rest()).toMatch(/^-DENIED /);
});

it.each([
  ["runs if the ACL state is stale because of slow commands", Promise.resolve(), "$1\r\nv\r\n"],
  ["is refused if the ACL state is stale because of a partition", null, `-${CUT_OFF}\r\n`],
])(
  "if the ACL state becomes stale while a pipelined read waits for the write before it, the read %s",
  async (_name, delay, reply) => {
    const test = await startTestServer();
    const client = await test.connect();
    test.replica.autoCommit = false;
    client.write("SET k v\r\nGET k\r\n");
    await until(() => test.replica.pending.length === 1);
    Object.assign(test.access.state, { refusal: CUT_OFF, delay });
    test.replica.commit();
    expect(await client.expectBytes(`+OK\r\n${reply}`)).toBe(`+OK\r\n${reply}`);
    expect(await client.ask("GET", "k")).toBe(`-${CUT_OFF}\r\n`);
  },
);
