/**
 * Checks what real libraries guarantee under concurrency, against Redis and against a cluster in which each connection goes to a
 * random node. Windows and leases outlast the tests, so no result depends on speed.
 */
import { randomInt } from "node:crypto";
import { setImmediate as nextTick } from "node:timers/promises";
import BeeQueue from "bee-queue";
import type { Options } from "express-rate-limit";
import { Redis } from "ioredis";
import { createNotificationPair, Loader } from "layered-loader";
import { RedisStore, type RedisReply } from "rate-limit-redis";
import { createClient } from "redis";
import { Mutex } from "redis-semaphore";
import { IORedisRateLimiter } from "rolling-rate-limiter";
import { tryLock } from "simple-redis-mutex";
import { RedisSlidingWindowRateLimiter } from "sliding-window-rate-limiter";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../../e2e/harness/shared-cluster.ts";
import { missingRedis, startRedis } from "../redis-server.ts";
import { eventually } from "./eventually.ts";

const HOUR_MS = 3_600_000;
const CLIENTS = 6;
const missing = missingRedis();
if (missing !== null) process.stderr.write(`${missing}\n`);

interface Server {
  readonly ports: readonly number[];
  stop(): Promise<void>;
}

const SERVERS: Readonly<Record<string, () => Promise<Server>>> = {
  Redis: async () => {
    const ports = await freePorts(1);
    const redis = await startRedis(ports[0]);
    return { ports, stop: () => redis.stop() };
  },
  Ferrite: async () => {
    const { nodes } = await acquireSharedCluster();
    return { ports: nodes.map(({ port }) => port), stop: releaseSharedCluster };
  },
};

let server: Server;
let unusedPorts: number[] = [];

/** Draws the nodes in random order without replacement, so that every test reaches all of them. */
function address(): { host: string; port: number } {
  if (unusedPorts.length === 0) unusedPorts = [...server.ports];
  return { host: "127.0.0.1", port: unusedPorts.splice(randomInt(unusedPorts.length), 1)[0] };
}

function connect(): Redis {
  const client = new Redis(address());
  onTestFinished(() => client.disconnect());
  return client;
}

function concurrently<Result>(
  count: number,
  run: (at: number) => Promise<Result>,
): Promise<Result[]> {
  return Promise.all(Array.from({ length: count }, (_, at) => run(at)));
}

const LIMIT = 100;
const REQUESTS_PER_CLIENT = 60;

/** Each creates a limiter, as a function that resolves with whether a request may pass. */
const LIMITERS: Readonly<Record<string, (client: Redis) => Promise<() => Promise<boolean>>>> = {
  "sliding-window-rate-limiter": (client) => {
    // The library declares the types of its own ioredis version.
    const limiter = new RedisSlidingWindowRateLimiter({
      redis: client as never,
      interval: HOUR_MS,
    });
    return Promise.resolve(
      async () => (await limiter.reserve("sliding", LIMIT)).token !== undefined,
    );
  },
  "rolling-rate-limiter": (client) => {
    const options = { namespace: "rolling:", interval: HOUR_MS, maxInInterval: LIMIT };
    const limiter = new IORedisRateLimiter({ client, ...options });
    return Promise.resolve(async () => !(await limiter.limit("user")));
  },
  "rate-limit-redis": async (client) => {
    const store = new RedisStore({
      sendCommand: (name: string, ...words: string[]) =>
        client.call(name, ...words) as Promise<RedisReply>,
    });
    await store.init({ windowMs: HOUR_MS } as Options);
    return async () => (await store.increment("user")).totalHits <= LIMIT;
  },
};

const TURNS_PER_CLIENT = 5;
type Release = () => Promise<void>;

/** Each creates a contender, as a function that resolves once it holds the lock. */
const LOCKS: Readonly<Record<string, () => Promise<() => Promise<Release>>>> = {
  "redis-semaphore": () => {
    const options = { lockTimeout: HOUR_MS, acquireTimeout: HOUR_MS, retryInterval: 5 };
    const mutex = new Mutex(connect(), "resource", options);
    return Promise.resolve(async () => {
      await mutex.acquire();
      return () => mutex.release();
    });
  },
  "simple-redis-mutex": async () => {
    const client = await createClient({ socket: address() }).connect();
    onTestFinished(() => client.close());
    // With `lock`, a late attempt can take the lock again for a caller that has already released it, also on Redis.
    return async () => {
      let release: Release | undefined;
      await eventually("the lock is free", async () => {
        const [isHeld, releaseHeld] = await tryLock(client as never, "resource", {
          timeout: HOUR_MS,
        });
        release = releaseHeld;
        return isHeld;
      });
      return release!;
    };
  },
};

describe.skipIf(missing !== null && process.env["CI"] !== "true").each(Object.keys(SERVERS))(
  "on %s",
  (name) => {
    beforeAll(async () => {
      server = await SERVERS[name]();
      unusedPorts = [];
    });
    afterAll(() => server.stop());

    it.each(Object.keys(LIMITERS))(
      "%s lets exactly its limit of requests pass",
      async (library) => {
        const limiters = await concurrently(CLIENTS, () => LIMITERS[library](connect()));
        const verdicts = await concurrently(CLIENTS * REQUESTS_PER_CLIENT, (at) =>
          limiters[at % CLIENTS](),
        );
        expect(verdicts.filter((mayPass) => mayPass)).toHaveLength(LIMIT);
      },
    );

    it.each(Object.keys(LOCKS))(
      "%s never has two holders, and each sees the writes of the one before",
      async (library) => {
        const contenders = await concurrently(CLIENTS, LOCKS[library]);
        const counter = `counter:${library}`;
        let holders = 0;
        let holdersMax = 0;
        await concurrently(CLIENTS, async (at) => {
          const [reader, writer] = [connect(), connect()];
          for (let turn = 0; turn < TURNS_PER_CLIENT; turn++) {
            const release = await contenders[at]();
            holdersMax = Math.max(holdersMax, ++holders);
            await writer.set(counter, Number(await reader.get(counter)) + 1);
            holders--;
            await release();
          }
        });
        expect(holdersMax).toBe(1);
        expect(Number(await connect().get(counter))).toBe(CLIENTS * TURNS_PER_CLIENT);
      },
    );

    it("the near caches of layered-loader converge on the stored values", async () => {
      const keys = Array.from({ length: 20 }, (_, at) => `cached:${at}`);
      const rounds = 3;
      const store = connect();
      await Promise.all(keys.map((key) => store.set(key, 0)));
      const caches = await concurrently(CLIENTS, async () => {
        const source = connect();
        const { publisher, consumer } = createNotificationPair<string>({
          channel: "invalidations",
          publisherRedis: connect(),
          consumerRedis: connect(),
        });
        const cache = new Loader<string>({
          inMemoryCache: { ttlInMsecs: HOUR_MS, maxItems: keys.length },
          dataSourceGetOneFn: (key) => source.get(key),
          notificationPublisher: publisher,
          notificationConsumer: consumer,
        });
        await cache.init();
        return cache;
      });
      const read = (cache: Loader<string>): Promise<unknown[]> =>
        Promise.all(keys.map((key) => cache.get(key)));
      await Promise.all(caches.map(read));
      for (const cache of caches) expect(cache.getInMemoryOnly(keys[0])).toBe("0");

      // A cache reloads a key as soon as it is invalidated, so a stale read or a lost message leaves a wrong value permanently.
      let isOver = false;
      onTestFinished(() => void (isOver = true));
      const reading = concurrently(CLIENTS, async (at) => {
        for (;;) {
          await read(caches[at]);
          await nextTick();
          if (isOver) return;
        }
      });
      await concurrently(CLIENTS, async (at) => {
        const writer = connect();
        for (let round = 0; round < rounds; round++) {
          await concurrently(keys.length, async (key) => {
            await writer.incr(keys[key]);
            await caches[at].invalidateCacheFor(keys[key]);
          });
        }
      });
      isOver = true;
      await reading;
      const stored = keys.map(() => String(CLIENTS * rounds));
      expect(await store.mget(keys)).toEqual(stored);
      await expect
        .poll(() => Promise.all(caches.map(read)), { timeout: 60_000 })
        .toEqual(caches.map(() => stored));
    });

    it("bee-queue runs each job once, and reports each result once", async () => {
      const jobs = 200;
      const open = (isWorker: boolean): Promise<BeeQueue<number>> => {
        const settings = { isWorker, getEvents: !isWorker, stallInterval: HOUR_MS };
        const queue = new BeeQueue<number>("jobs", { redis: address(), ...settings });
        onTestFinished(() => queue.close());
        return queue.ready();
      };
      const producers = await concurrently(3, () => open(false));
      const results = producers.map((producer) => {
        const seen: number[] = [];
        producer.on("job succeeded", (_id, result: number) => seen.push(result));
        return seen;
      });
      const runs: number[] = [];
      for (const worker of await concurrently(CLIENTS, () => open(true))) {
        worker.process(4, ({ data }: BeeQueue.Job<number>) => {
          runs.push(data);
          return Promise.resolve(data);
        });
      }
      const numbers = await concurrently(jobs, async (at) => {
        await producers[at % producers.length].createJob(at + 1).save();
        return at + 1;
      });
      await eventually("all results are reported", () =>
        results.every(({ length }) => length >= jobs),
      );
      for (const seen of [runs, ...results])
        expect(seen.toSorted((a, b) => a - b)).toEqual(numbers);
      expect(await producers[0].checkHealth()).toMatchObject({
        waiting: 0,
        active: 0,
        failed: 0,
        succeeded: jobs,
      });
    });
  },
);
