import { expect, it } from "vitest";
import { LEVEL_0_4 } from "../../../src/engine/feature-level.ts";
import { ColdMachine, transactionOf } from "./cold-machine.ts";
import { encodeWords } from "./random-workload.ts";
import { WaitingMachine } from "./waiting-machine.ts";

const MICROSECONDS = "local t = redis.call('TIME') local now = t[1] * 1000000 + t[2]";
const script = (text: string): Buffer => encodeWords(["EVAL", `${MICROSECONDS} ${text}`, "0"]);
const TIME = script("return now");

function integersIn(replies: string): number[] {
  return [...replies.matchAll(/^:(\d+)/gm)].map(([, digits]) => Number(digits));
}

it("TIME rises strictly within a batch, across batches, after a snapshot and under a leader whose clock is behind", () => {
  const node = new ColdMachine();
  const times = integersIn(node.apply([TIME, TIME]) + node.apply([TIME]));
  node.restart();
  node.timeMs = 900;
  times.push(...integersIn(node.apply([TIME])));
  node.timeMs = 1001;
  times.push(...integersIn(node.apply([TIME])));
  expect(times).toEqual([1_000_000, 1_000_001, 1_000_002, 1_000_003, 1_001_000]);
});

it("TIME stays the same within a script and within a transaction, as in Redis", () => {
  const node = new ColdMachine();
  const twice = script("return { now, redis.call('TIME')[2] + 1000000 }");
  expect(integersIn(node.apply([twice, transactionOf([TIME, TIME])]))).toEqual([
    1_000_000, 1_000_000, 1_000_001, 1_000_001,
  ]);
});

it("expiry and stream IDs agree with TIME in a batch that uses up its millisecond", () => {
  const node = new ColdMachine();
  const offsets = script(`
    local ms = math.floor(now / 1000)
    redis.call('SET', 'k', 1, 'PX', 5)
    local id = redis.call('XADD', 's', '*', 'a', 1)
    return math.abs(redis.call('PEXPIRETIME', 'k') - 5 - ms) + math.abs(id:match('%d+') - ms)`);
  const replies = integersIn(node.apply([...Array.from({ length: 2500 }, () => offsets), TIME]));
  expect(replies.pop()).toBe(1_002_500);
  expect(replies).toEqual(Array.from({ length: 2500 }, () => 0));
});

it("a node that rehearses a transaction or waits for its disk gives the same times as the others", () => {
  const [plain, repeating] = [new ColdMachine(), new WaitingMachine()];
  repeating.rehearses = true;
  const [first, second] = [plain, repeating].map((node) => {
    node.apply([`SET cold ${"v".repeat(5000)}`]);
    node.moveToDisk("cold");
    const readsCold = script("redis.call('GET', 'cold') return now");
    return [node.apply([readsCold, transactionOf([TIME]), TIME]), node.machine.stateHash()];
  });
  expect(repeating.pauses).toBeGreaterThan(0);
  expect(second).toEqual(first);
});

it("a log of release 0.4.0 replays with whole milliseconds, and UNLOCK of a free lock returns 1 there", () => {
  const node = new ColdMachine(undefined, LEVEL_0_4);
  expect(integersIn(node.apply([TIME, TIME, "UNLOCK free me"]))).toEqual([1_000_000, 1_000_000, 1]);
  expect(node.machine.header()).not.toHaveProperty("requestMicroseconds");
});
