/** Checks that the ACL user that the manual recommends for applications can run a job queue, but cannot run dangerous commands. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Queue, QueueEvents, Worker } from "bullmq";
import { Cluster, Redis } from "ioredis";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { useServers } from "./servers.ts";

const PAGES = [
  "getting-started/quickstart",
  "operating/security",
  "operating/users",
  "operating/nomad",
];
const LOGIN = { username: "shop", password: "made-up-password" };
const servers = useServers();
const address = (node: number) => ({ host: "127.0.0.1", port: servers.port(node) });

function recommendedRules(page: string): string {
  const text = readFileSync(join(import.meta.dirname, `../../../docs/${page}.md`), "utf8");
  return / shop (on .*)/.exec(text)![1].replaceAll("'", "");
}

beforeAll(async () => {
  const admin = new Redis(address(0));
  const rules = recommendedRules(PAGES[0]).split(" ");
  await admin.call("ACL", "SETUSER", LOGIN.username, `>${LOGIN.password}`, ...rules);
  admin.disconnect();
});

it("the manual recommends the same ACL rules for the application user on all four pages that show them", () => {
  expect(new Set(PAGES.map(recommendedRules)).size).toBe(1);
});

it("the recommended application user can run a BullMQ job", async () => {
  const options = (node: number) => ({
    prefix: "shop",
    connection: { ...address(node), ...LOGIN },
  });
  const queue = new Queue("mail", options(0));
  const events = new QueueEvents("mail", options(1));
  const worker = new Worker("mail", (job) => Promise.resolve(`sent ${job.name}`), options(2));
  const errors: unknown[] = [];
  worker.on("error", (error) => errors.push(error));
  onTestFinished(
    async () => void (await Promise.all([queue.close(), events.close(), worker.close()])),
  );
  await events.waitUntilReady();
  const job = await queue.add("welcome", {}, { delay: 50 });
  expect(await job.waitUntilFinished(events)).toBe("sent welcome");
  expect(errors).toEqual([]);
});

it("the recommended application user can use cluster mode, transactions and pub/sub, but only with its own keys and channels", async () => {
  const client = new Cluster([{ ...address(1), port: servers.clusterPort(1) }], {
    redisOptions: LOGIN,
  });
  onTestFinished(() => client.disconnect());
  expect(await client.multi().set("shop:a", "1").publish("shop:a", "set").exec()).toEqual([
    [null, "OK"],
    [null, 0],
  ]);
  expect(await client.info("server")).toContain("redis_version");
  for (const request of ["GET other", "PUBLISH other x", "FLUSHALL", "CONFIG GET *", "ACL LIST"]) {
    const [name, ...words] = request.split(" ");
    await expect(client.call(name, ...words), request).rejects.toThrow("NOPERM");
  }
});
