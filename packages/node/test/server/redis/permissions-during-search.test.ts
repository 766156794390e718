import { expect, it } from "vitest";
import {
  ElementIndex,
  type FoundElements,
} from "../../../src/search/vector-set-index/element-index.ts";
import { KeyEvents } from "../../../src/server/redis/key-events.ts";
import { collectingLogger } from "./support/test-logger.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";

/** An index whose searches finish when the test resolves `end`. */
class HeldIndex extends ElementIndex {
  searches = 0;
  readonly end: PromiseWithResolvers<void> = Promise.withResolvers();

  override offer(
    run: () => void,
    found: FoundElements | null = null,
  ): Promise<FoundElements | null> | null {
    const search = super.offer(run, found);
    if (search === null) return null;
    this.searches++;
    return this.end.promise.then(() => search);
  }
}

async function startHeld(): Promise<{ readonly test: TestServer; readonly index: HeldIndex }> {
  const made: HeldIndex[] = [];
  const test = await startTestServer({
    elementsOf: (state) => {
      // With this limit, no vector set is small enough to be searched synchronously.
      const limits = { costAtOnceMax: 0 };
      made.push(
        new HeldIndex({ state, keyEvents: new KeyEvents(), limits, logger: collectingLogger([]) }),
      );
      return made[0];
    },
  });
  return { test, index: made[0] };
}

it("VSIM is refused for a user who lost access to the key during the search", async () => {
  const { test, index } = await startHeld();
  const [admin, bob, eve] = await Promise.all([1, 2, 3].map(() => test.connect()));
  expect(await admin.ask("VADD", "films", "VALUES", "2", "1", "0", "secret")).toBe(":1\r\n");
  for (const [name, client] of Object.entries({ bob, eve })) {
    await admin.ask("ACL", "SETUSER", name, "on", "nopass", "~films", "+vsim", "+ping");
    expect(await client.ask("AUTH", name, "x")).toBe("+OK\r\n");
    // TRUTH scans every element, without the worker thread.
    client.write("VSIM films VALUES 2 1 0 TRUTH\r\nPING\r\n");
  }
  while (index.searches < 2) await admin.ask("PING");
  expect(await admin.ask("ACL", "SETUSER", "eve", "resetkeys")).toBe("+OK\r\n");
  index.end.resolve();
  expect(await bob.reply()).toBe("*1\r\n$6\r\nsecret\r\n");
  expect(await eve.reply()).toMatch(/^-NOPERM [^\r\n]*\r\n$/);
  for (const client of [bob, eve]) expect(await client.reply()).toBe("+PONG\r\n");
  await index.close();
});

it("a client with CLIENT TRACKING still gets invalidations for the key after its VSIM, even if it got one during the search", async () => {
  const { test, index } = await startHeld();
  const [writer, client] = await Promise.all([1, 2].map(() => test.connect()));
  await writer.ask("VADD", "films", "VALUES", "2", "1", "0", "one");
  await client.ask("HELLO", "3");
  await client.ask("CLIENT", "TRACKING", "ON", "OPTIN");
  await client.ask("CLIENT", "CACHING", "YES");
  client.write("VSIM films VALUES 2 1 0 TRUTH\r\n");
  while (index.searches < 1) await writer.ask("PING");
  const invalidation = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$5\r\nfilms\r\n";
  await writer.ask("VADD", "films", "VALUES", "2", "0", "1", "two");
  expect(await client.reply()).toBe(invalidation);
  index.end.resolve();
  expect(await client.reply()).toContain("one");
  await writer.ask("VREM", "films", "two");
  expect(await client.reply()).toBe(invalidation);
  await index.close();
});
