/** Tests how a node that is partitioned from the quorum treats its idle clients. */
import { expect, it } from "vitest";
import { ConsoleClient } from "../../../src/server/http/console/inner-client.ts";
import { consoleBackend } from "../../../src/app/startup/wiring/http-backends.ts";
import type { RawClient } from "./support/raw-client.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const CUT_OFF = "CLUSTERDOWN this node has had no contact with a majority";
const FORGET_ALL = ">2\r\n$10\r\ninvalidate\r\n_\r\n";
const TIMEOUT_MS = 10_000;
const CLOSING = { config: { cutOffClientTimeoutMs: TIMEOUT_MS } };

/** Runs maintenance, advances the clock, and runs it again. */
function pass(test: TestServer, milliseconds: number): void {
  test.server.runMaintenance();
  test.clock.time += milliseconds;
  test.server.runMaintenance();
}

async function connected(test: TestServer): Promise<RawClient> {
  const client = await test.connect();
  await client.ask("HELLO", "3");
  return client;
}

/** Checks that the client is still connected and was sent nothing. */
async function expectUndisturbed(client: RawClient): Promise<void> {
  expect(await client.ask("ECHO", "x")).toBe("$1\r\nx\r\n");
}

it.each([
  { why: "the node is partitioned", refusal: CUT_OFF, staleness: null, mode: [] },
  { why: "the node is partitioned", refusal: CUT_OFF, staleness: null, mode: ["BCAST"] },
  { why: "the node refuses stale reads", refusal: null, staleness: "MASTERDOWN Link", mode: [] },
])(
  "clients with CLIENT TRACKING and the options $mode are told to flush their cache once each time $why",
  async ({ refusal, staleness, mode }) => {
    const test = await startTestServer();
    const client = await connected(test);
    await client.ask("CLIENT", "TRACKING", "ON", ...mode);
    for (let time = 0; time < 2; time++) {
      test.access.state.refusal = null;
      test.replica.staleness = null;
      expect(await client.ask("GET", "k")).toBe("_\r\n");
      pass(test, TIMEOUT_MS);
      await expectUndisturbed(client);
      test.access.state.refusal = refusal;
      test.replica.staleness = staleness;
      pass(test, TIMEOUT_MS);
      expect(await client.expectBytes(FORGET_ALL)).toBe(FORGET_ALL);
      await expectUndisturbed(client);
    }
  },
);

it("a partitioned node closes client connections after cut-off-client-timeout-ms, including those of clients that reconnected", async () => {
  const test = await startTestServer(CLOSING);
  test.access.state.refusal = CUT_OFF;
  for (let time = 0; time < 2; time++) {
    const client = await connected(test);
    pass(test, TIMEOUT_MS - 1);
    await expectUndisturbed(client);
    pass(test, 1);
    expect(await client.rest()).toBe("");
  }
  expect(test.warnings.join()).toContain("cut-off-client-timeout-ms");
});

it("cut-off-client-timeout-ms starts over if the node regains contact with the quorum in between", async () => {
  const test = await startTestServer(CLOSING);
  const client = await connected(test);
  for (const refusal of [CUT_OFF, null, CUT_OFF]) {
    test.access.state.refusal = refusal;
    pass(test, TIMEOUT_MS - 1);
  }
  await expectUndisturbed(client);
});

it("a starting node does not close the clients that wait for it", async () => {
  const test = await startTestServer(CLOSING);
  const client = await connected(test);
  test.access.state.refusal = "LOADING Redis is loading the dataset in memory";
  pass(test, 2 * TIMEOUT_MS);
  await expectUndisturbed(client);
});

it("a partitioned node keeps web console sessions open, because an operator needs them for diagnosis", async () => {
  const test = await startTestServer(CLOSING);
  const session = new ConsoleClient(() => undefined);
  const ends = { address: "127.0.0.1:1", localAddress: "127.0.0.1:2", origin: "loopback" } as const;
  consoleBackend(test.server).enter(session.stream, { ends, isTls: false, mayBeDefault: true });
  const client = await connected(test);
  test.access.state.refusal = CUT_OFF;
  pass(test, TIMEOUT_MS);
  expect(await client.rest()).toBe("");
  expect(await session.ask([Buffer.from("ECHO"), Buffer.from("x")])).toMatchObject({ text: "x" });
});

it("a partitioned node replies to a write in flight before it closes the connection", async () => {
  const test = await startTestServer(CLOSING);
  const client = await connected(test);
  test.replica.autoCommit = false;
  client.send("SET k 1");
  await until(() => test.replica.pending.length === 1);
  test.access.state.refusal = CUT_OFF;
  pass(test, TIMEOUT_MS);
  test.replica.commit();
  expect(await client.rest()).toBe("+OK\r\n");
});

it("a partitioned node closes a blocked client without waiting for the cancellation of its blocking command to commit", async () => {
  const test = await startTestServer(CLOSING);
  const client = await connected(test);
  test.replica.autoCommit = false;
  client.send("BRPOPLPUSH jobs taken 0");
  await until(() => test.replica.pending.length === 1);
  test.access.state.refusal = CUT_OFF;
  pass(test, TIMEOUT_MS);
  expect(await client.rest()).toBe("");
});
