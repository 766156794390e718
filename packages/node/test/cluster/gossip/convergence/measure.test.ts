import { expect, it } from "vitest";
import { measureConvergence } from "./measure.ts";

const FORMED_MS_MAX = 2000;
const SPREAD_MS_MAX = 100;

it("three members discover each other by gossip in under two seconds, and an update reaches all of them in under 100 ms", () => {
  const { formedMs, spreadMs } = measureConvergence(3, 5);
  expect(formedMs).toBeLessThan(FORMED_MS_MAX);
  expect(spreadMs).toBeLessThan(SPREAD_MS_MAX);
});

it("a member's inbound traffic grows at most logarithmically with the cluster size", () => {
  const [small, ...larger] = [3, 10, 30].map((size) => measureConvergence(size, 1));
  for (const { size, spreadMs, bytesPerSecond, messagesPerSecond } of larger) {
    const growth = Math.log(size) / Math.log(small.size);
    expect(messagesPerSecond / small.messagesPerSecond).toBeLessThan(growth);
    expect(bytesPerSecond / small.bytesPerSecond).toBeLessThan(growth);
    expect(spreadMs).toBeLessThan(SPREAD_MS_MAX);
  }
});
