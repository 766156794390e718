/** Concurrent scrapes of the metrics. */
import { connect } from "node:net";
import { Gauge, Registry } from "prom-client";
import { expect, it } from "vitest";
import { startFerrocacheServer } from "../../../src/server/http/ferrocache-server.ts";
import { HTTP_LIMITS } from "../../../src/server/http/limits.ts";
import { SharedScrape } from "../../../src/server/http/metrics-text.ts";
import { FakeNode } from "./fakes.ts";

it("scrapes that arrive during a collection share the next collection, which starts after a pause even if the first one failed", async () => {
  const gatherings: PromiseWithResolvers<string>[] = [];
  const scrape = new SharedScrape(() => {
    gatherings.push(Promise.withResolvers());
    return gatherings.at(-1)!.promise;
  });
  const first = scrape.text();
  await expect.poll(() => gatherings.length).toBe(1);
  const later = [scrape.text(), scrape.text()];
  const failedAtMs = performance.now();
  gatherings[0].reject(new Error("broken"));
  await expect(first).rejects.toThrow("broken");
  await expect.poll(() => gatherings.length, { interval: 1 }).toBe(2);
  expect(performance.now() - failedAtMs).toBeGreaterThan(HTTP_LIMITS.scrapePauseMs / 2);
  gatherings[1].resolve("new");
  expect((await Promise.all(later)).map(String)).toEqual(["new", "new"]);
});

it.each(["http-port", "answers-port"])(
  "pipelined scrapes of %s share collections of the metrics",
  async (port) => {
    const registry = new Registry();
    const gatherings = new Gauge({
      name: "gatherings",
      help: "How often it was asked.",
      registers: [],
      collect() {
        this.inc();
      },
    });
    registry.registerMetric(gatherings);
    const server = await (port === "http-port"
      ? new FakeNode().start({ registry })
      : startFerrocacheServer({
          host: "127.0.0.1",
          port: 0,
          nodeId: "a",
          entryCount: () => 0,
          registry,
          loadApi: () => Promise.reject(new Error("not needed")),
        }));
    const socket = connect(server.address).setEncoding("latin1");
    const request = "GET /metrics HTTP/1.1\r\nhost: x\r\n";
    socket.write(`${`${request}\r\n`.repeat(63)}${request}connection: close\r\n\r\n`);
    const counts = (await socket.toArray()).join("").match(/^gatherings \d+$/gm);
    await server.close();
    expect(counts).toHaveLength(64);
    expect(new Set(counts).size).toBeLessThanOrEqual(16);
  },
);
