/** Tests that the `timeout` setting closes the same idle clients as it does in Redis. */
import { expect, it } from "vitest";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const config = { idleTimeoutSeconds: 10 };

function clientsAfter(test: TestServer, passedMs: number): number {
  test.clock.time += passedMs;
  test.server.runMaintenance();
  return test.server.clientCount;
}

it.each(["SUBSCRIBE a", "PSUBSCRIBE a*", "SSUBSCRIBE a", "MONITOR"])(
  "a client does not time out while it listens for messages: %s",
  async (command) => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    await client.ask(...command.split(" "));
    expect(clientsAfter(test, 60_000)).toBe(1);
    expect(await client.ask("RESET")).toBe("+RESET\r\n");
    expect(clientsAfter(test, 10_001)).toBe(0);
  },
);

it("a blocked client's idle time starts when it gets its reply", async () => {
  const test = await startTestServer({ config });
  const client = await test.connect();
  client.send("WAIT 1 0");
  await until(() => test.replica.waits.length === 1);
  expect(clientsAfter(test, 60_000)).toBe(1);
  test.replica.waits[0].done(1);
  expect(await client.reply()).toBe(":1\r\n");
  expect(clientsAfter(test, 10_000)).toBe(1);
  expect(clientsAfter(test, 1)).toBe(0);
});

it("the idle time of a client with CLIENT TRACKING restarts when it receives an invalidation", async () => {
  const test = await startTestServer({ config });
  const client = await test.connect();
  await client.ask("HELLO", "3");
  await client.ask("CLIENT", "TRACKING", "ON", "BCAST");
  expect(clientsAfter(test, 9_000)).toBe(1);
  await (await test.connect()).ask("SET", "k", "v");
  expect(await client.reply()).toContain("invalidate");
  expect(clientsAfter(test, 10_000)).toBe(2);
  expect(clientsAfter(test, 1)).toBe(0);
});
