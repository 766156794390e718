import { afterAll, beforeAll, expect, it } from "vitest";
import type { TestCluster } from "../harness/cluster.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../harness/shared-cluster.ts";
import { expectVersions, raiseVersion } from "./script-messages.ts";

const NODES = [0, 1, 2];
let cluster: TestCluster;
beforeAll(async () => void (cluster = await acquireSharedCluster()));
afterAll(releaseSharedCluster);

it("the subscribers of all nodes get the messages of concurrent scripts in the order of their writes", async () => {
  const connect = () => Promise.all(NODES.map((node) => cluster.client(node)));
  const [subscribers, publishers] = [await connect(), await connect()];
  for (const subscriber of subscribers) await subscriber.call("SUBSCRIBE", "versions");
  const checks = subscribers.map((subscriber) => expectVersions(subscriber, 1, 300));
  await Promise.all([raiseVersion(publishers, "version", 100), ...checks]);
});

it("a pipeline that mixes PUBLISH, scripts and transactions reaches another node in its order", async () => {
  const [publisher, subscriber] = [await cluster.client(0), await cluster.client(1)];
  await subscriber.call("SUBSCRIBE", "mixed");
  const texts = Array.from({ length: 60 }, (_, at) => String(at));
  const ways = [
    (text: string) => [["PUBLISH", "mixed", text]],
    (text: string) => [["EVAL", "redis.call('PUBLISH', 'mixed', ARGV[1])", "0", text]],
    (text: string) => [["PUBLISH", "mixed", text]],
    (text: string) => [["MULTI"], ["INCR", "n"], ["PUBLISH", "mixed", text], ["EXEC"]],
  ];
  const pushes = Promise.all(texts.map(() => subscriber.next()));
  await Promise.all(publisher.pipeline(texts.flatMap((text, at) => ways[at % ways.length](text))));
  expect(await pushes).toEqual(texts.map((text) => ["message", "mixed", text]));
});

it("a script counts the subscribers of channels beyond 8 MiB of names, and all nodes keep the same state", async () => {
  const names = Array.from({ length: 150 }, (_, at) => String(at).padEnd(60_000, "x"));
  const subscriber = await cluster.client(1);
  for (const name of names) await subscriber.call("SUBSCRIBE", name);
  const count =
    "return redis.call('PUBSUB', 'NUMSUB', ARGV[1])[2] + redis.call('PUBLISH', ARGV[1], 'm')";
  const message = subscriber.next();
  await expect.poll(() => cluster.call(2, "EVAL", count, "0", names.at(-1)!)).toBe(2);
  expect(await message).toEqual(["message", names.at(-1), "m"]);
  expect(await cluster.stateOutcome(0)).toBe("equal");
});
