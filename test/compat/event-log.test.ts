/**
 * Uses a stream as an event log, as an application would: one producer writes, and two workers of one consumer group read through
 * different nodes.
 */
import { Redis as IoRedis } from "ioredis";
import { createClient } from "redis";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { TestCluster } from "../e2e/harness/cluster.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../e2e/harness/shared-cluster.ts";
import { eventually } from "../e2e/harness/eventually.ts";

const STREAM = "orders";
const GROUP = "billing";
const EVENTS_MIN = 120;
const BATCH = 7;

/** The number of events that the producer has written. */
let events = 0;
let cluster: TestCluster;
let producer: IoRedis;
let first: IoRedis;
let second: Awaited<ReturnType<typeof connectNodeRedis>>;

function connectIoRedis(node: number): IoRedis {
  return new IoRedis({ port: cluster.nodes[node].port, retryStrategy: () => null });
}

async function connectNodeRedis(node: number) {
  const client = createClient({
    socket: { port: cluster.nodes[node].port, reconnectStrategy: false },
  });
  return await client.connect();
}

beforeAll(async () => {
  cluster = await acquireSharedCluster();
  producer = connectIoRedis(0);
  first = connectIoRedis(1);
  second = await connectNodeRedis(2);
});
afterAll(async () => {
  producer.disconnect();
  first.disconnect();
  second.destroy();
  await releaseSharedCluster();
});

/** Reads and acknowledges a batch, and returns the numbers of its events. */
type Work = () => Promise<number[]>;

const workWithIoRedis: Work = async () => {
  const words = ["GROUP", GROUP, "first", "COUNT", BATCH, "STREAMS", STREAM, ">"] as const;
  const reply = (await first.xreadgroup(...words)) as [string, [string, string[]][]][] | null;
  const entries = reply?.[0]?.[1] ?? [];
  if (entries.length > 0) await first.xack(STREAM, GROUP, ...entries.map(([id]) => id));
  return entries.map(([, fields]) => Number(fields[1]));
};

const workWithNodeRedis: Work = async () => {
  const from = { key: STREAM, id: ">" };
  const reply = await second.xReadGroup(GROUP, "second", from, { COUNT: BATCH });
  const entries = (
    reply as { messages: { id: string; message: { number: string } }[] }[] | null
  )?.[0]?.messages;
  if (entries === undefined) return [];
  await second.xAck(
    STREAM,
    GROUP,
    entries.map(({ id }) => id),
  );
  return entries.map(({ message }) => Number(message.number));
};

async function workUntil(work: Work, isDone: () => boolean, done: number[]): Promise<void> {
  while (!isDone()) done.push(...(await work()));
}

describe("An event stream that two workers of one consumer group read through different nodes", () => {
  test("delivers each event to exactly one worker, in order, while the producer writes", async () => {
    await producer.xgroup("CREATE", STREAM, GROUP, "0", "MKSTREAM");
    const byFirst: number[] = [];
    const bySecond: number[] = [];
    let isWritten = false;
    const isDone = (): boolean => isWritten && byFirst.length + bySecond.length >= events;
    const working = [
      workUntil(workWithIoRedis, isDone, byFirst),
      workUntil(workWithNodeRedis, isDone, bySecond),
    ];
    // Continue until both workers have events, because on a busy machine one worker's node may stall.
    while (events < EVENTS_MIN || byFirst.length === 0 || bySecond.length === 0) {
      const number = events++;
      // Only every 20th reply is awaited. The events stay in order, because the server assigns IDs in request order.
      const added = producer.xadd(STREAM, "*", "number", number, "item", `item ${number % 9}`);
      if (number % 20 === 0) await added;
    }
    isWritten = true;
    await Promise.all(working);
    const expected = Array.from({ length: events }, (_, number) => number);
    expect([...byFirst, ...bySecond].toSorted((a, b) => a - b)).toEqual(expected);
    for (const done of [byFirst, bySecond]) {
      expect(done.length).toBeGreaterThan(0);
      expect(done).toEqual(done.toSorted((a, b) => a - b));
    }
  });

  test("lets a worker claim the pending events of a disconnected worker", async () => {
    for (const number of [1, 2, 3]) await producer.xadd(STREAM, "*", "number", number);
    const left = connectIoRedis(0);
    await left.xreadgroup("GROUP", GROUP, "gone", "STREAMS", STREAM, ">");
    left.disconnect();
    expect(await workWithIoRedis()).toEqual([]);

    const { messages } = await second.xAutoClaim(STREAM, GROUP, "second", 0, "0-0");
    expect(messages.map((entry) => entry?.message["number"])).toEqual(["1", "2", "3"]);
    const pending = await second.xPendingRange(STREAM, GROUP, "-", "+", 10);
    expect(pending.map(({ consumer, deliveriesCounter }) => [consumer, deliveriesCounter])).toEqual(
      Array.from({ length: 3 }, () => ["second", 2]),
    );
    await second.xAck(
      STREAM,
      GROUP,
      messages.map((entry) => entry!.id),
    );
  });

  test("has the same length and consumer group state on every node", async () => {
    const expected = {
      name: GROUP,
      consumers: 3,
      pending: 0,
      "entries-read": events + 3,
      lag: 0,
    };
    for (const node of [0, 1, 2]) {
      const client = connectIoRedis(node);
      // Retry, because a node may see writes made through other nodes slightly later.
      await eventually(async () => {
        const [group] = (await client.xinfo("GROUPS", STREAM)) as unknown[][];
        const pairs = Array.from({ length: group.length / 2 }, (_, at) =>
          group.slice(2 * at, 2 * at + 2),
        );
        expect(Object.fromEntries(pairs)).toMatchObject(expected);
        expect(await client.xlen(STREAM)).toBe(events + 3);
      });
      client.disconnect();
    }
  });
});
