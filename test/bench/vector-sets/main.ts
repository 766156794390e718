/**
 * `pnpm bench vector-sets --redis PATH`: VADD and VSIM on one node and on Redis 8, with one client each and the same
 * synthetic embeddings.
 *
 *   --elements N       default 100000
 *   --dimensions N     default 384
 *   --ports A,B        a node and a redis-server that are already running; existing elements are not sent again
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { makeEmbeddings, type Embeddings } from "../answers/synthetic-embeddings.ts";
import { freePortBase } from "../peers/free-ports.ts";
import { waitUntil } from "../peers/peer.ts";
import { respCall } from "../peers/resp-call.ts";
import { ServerProcess } from "../peers/server-process.ts";
import { startSingleFerrite } from "../peers/single-ferrite.ts";
import { untilServersIdle } from "../peers/until-idle.ts";
import { SearchedSet, type Searches } from "./searched-set.ts";
import { trueNearestTen } from "./true-nearest-ten.ts";

const QUERIES = 200;
const START_TIMEOUT_MS = 20_000;

const { values } = parseArgs({
  options: {
    redis: { type: "string", default: "redis-server" },
    elements: { type: "string", default: "100000" },
    dimensions: { type: "string", default: "384" },
    ports: { type: "string", default: "" },
  },
});
const dimensions = Number(values.dimensions);
const elements = Number(values.elements);

function part(all: Embeddings, first: number, end: number): Embeddings {
  const numbers = all.numbers.subarray(first * dimensions, end * dimensions);
  return { dimensions, count: end - first, numbers };
}

function row(name: string, { medianMs, p99Ms, processorMs, recall }: Searches): string {
  const numbers = [medianMs, p99Ms, processorMs].map((value) => value.toFixed(2));
  return `| ${[name, ...numbers, `${(recall * 100).toFixed(1)} %`].join(" | ")} |`;
}

async function measure(name: string, port: number): Promise<void> {
  const set = await SearchedSet.at(port);
  const added = await set.load(stored);
  console.log(row(`${name}, at once`, await set.search(queries, nearest)));
  await untilServersIdle(() => set.processorMs());
  console.log(row(`${name}, at rest`, await set.search(queries, nearest)));
  console.log(`${name}: ${added.toFixed(0)} new elements a second`);
  set.close();
}

const made = makeEmbeddings(dimensions, elements + QUERIES);
const stored = part(made, 0, elements);
const queries = part(made, elements, made.count);
const nearest = trueNearestTen(stored, queries);
console.log(
  "| VSIM | median ms | p99 ms | processor ms | nearest 10 found |\n|---|---:|---:|---:|---:|",
);
if (values.ports !== "") {
  const [ferrite, redis] = values.ports.split(",").map(Number);
  await measure("ferrite", ferrite);
  await measure("redis", redis);
} else {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-vector-sets-"));
  const port = await freePortBase([0]);
  const options = ["--port", String(port), "--bind", "127.0.0.1", "--save", ""];
  const redis = new ServerProcess("redis-server", values.redis, options, join(folder, "redis.log"));
  const ferrite = await startSingleFerrite(folder);
  try {
    await waitUntil("start of redis-server", START_TIMEOUT_MS, async () => {
      redis.assertRunning();
      return (await respCall(port, "PING")) === "PONG";
    });
    await measure("ferrite", ferrite.ports[0]);
    await measure("redis", port);
    await ferrite.takeLoopDelays!();
    await respCall(ferrite.ports[0], "DEL", "vectors");
    await delay(2000);
    console.log("late event loop while the set is deleted:", await ferrite.takeLoopDelays!());
  } finally {
    await Promise.all([ferrite.stop(), redis.stop()]);
    rmSync(folder, { recursive: true, force: true });
  }
}
