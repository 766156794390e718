/**
 * `pnpm bench semantic-cache-pauses`: the event loop delays and GET throughput of one node while a million cache
 * entries are written, indexed, reloaded after a restart, and expired. They are written as keys, which is faster than
 * HTTP and harder on the index.
 *
 *   --entries N      default 1000000
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { withHugePages } from "../../../packages/cli/src/start/runtime.ts";
import { cacheEntryKey } from "../../../packages/node/src/search/semantic-cache/cache-namespace.ts";
import { writeCacheEntry } from "../../../packages/node/src/search/semantic-cache/entry-record.ts";
import { RespClient, RespError } from "../../e2e/harness/resp-client.ts";
import { BenchError } from "../errors.ts";
import { watchStolenTime } from "../machine.ts";
import { waitUntil, type Peer } from "../peers/peer.ts";
import { startSingleFerrite } from "../peers/single-ferrite.ts";
import { askAnswers, MODEL } from "./answer-load.ts";
import { fillForGets, gets, compareGets } from "./get-throughput.ts";
import { answersMetric, httpPortOf } from "./http-port.ts";
import { embeddingAt, makeEmbeddings } from "./synthetic-embeddings.ts";

const DIMENSIONS = 384;
const PIPELINE = 100;
const NAMESPACE = { model: MODEL, scope: "", conversation: "" };
const INDEXING_MS = 10_000;
/** The approximate size and write rate of entries. */
const ENTRY_BYTES = 2000;
const ENTRIES_PER_MS = 20;
const STEP_TIMEOUT_MS = 600_000;

const { values } = parseArgs({ options: { entries: { type: "string", default: "1000000" } } });
const entries = Number(values.entries);
const embeddings = makeEmbeddings(DIMENSIONS, entries);

function keyOf(index: number): string {
  return cacheEntryKey(NAMESPACE, `00000000-0000-7000-8000-${String(index).padStart(12, "0")}`);
}

function insertion(index: number): readonly (string | Buffer)[] {
  const texts = { question: `What is said about ${index}?`, answer: `This, about ${index}.` };
  const embedding = embeddingAt(embeddings, index);
  const record = writeCacheEntry({ ...texts, embedding, partEnds: [], tokens: 0, milliseconds: 0 });
  return ["SET", keyOf(index), record];
}

async function forAll(
  port: number,
  command: (index: number) => readonly (string | Buffer)[],
): Promise<void> {
  const client = await RespClient.connect(port, "127.0.0.1");
  try {
    for (let first = 0; first < entries; first += PIPELINE) {
      const length = Math.min(PIPELINE, entries - first);
      const commands = Array.from({ length }, (_, at) => command(first + at));
      const replies = await Promise.all(client.pipeline(commands));
      const refusal = replies.find((reply) => reply instanceof RespError);
      if (refusal !== undefined) throw new BenchError(refusal.text);
    }
  } finally {
    client.close();
  }
}

function untilIndexed(port: number, count: number): Promise<void> {
  const isIndexed = async (): Promise<boolean> => (await answersMetric(port, "indexed")) === count;
  return waitUntil(`an index of ${count}`, STEP_TIMEOUT_MS, isIndexed, 500);
}

async function step(node: Peer, name: string, work: () => Promise<string | void>): Promise<void> {
  await node.takeLoopDelays!();
  const sinceMs = performance.now();
  const stolen = watchStolenTime();
  const served = (await work()) ?? " | ";
  const seconds = (performance.now() - sinceMs) / 1000;
  const { own, all } = await node.takeLoopDelays!();
  const times = [seconds, own.p999Ms, own.maxMs, all.maxMs].map((time) => time.toFixed(1));
  console.log(`| ${[name, ...times, served, (stolen() * 100).toFixed(0)].join(" | ")} |`);
}

/** The longest pause of a program that only allocates as much memory, with the same page size as a node. */
function bareGapMs(): string {
  const program = join(import.meta.dirname, "bare-growth.ts");
  const words = [program, String(entries * ENTRY_BYTES), String(entries / ENTRIES_PER_MS)];
  const env = withHugePages(process.env) ?? process.env;
  return execFileSync(process.execPath, words, { env, encoding: "utf8" }).trim();
}

console.log(`The longest gap of a program that only takes as much memory: ${bareGapMs()} ms\n`);
const folder = mkdtempSync(join(tmpdir(), "ferrite-answers-"));
let node = await startSingleFerrite(folder);
try {
  let [port] = node.ports;
  await fillForGets(port);
  // The first query starts the index.
  await askAnswers(httpPortOf(port), embeddings, [0]);
  await gets(port);
  console.log(
    "| | s | own, p99.9, ms | own, longest | loop, longest | GET/s | other threads, % | taken by the host, % |",
  );
  console.log(`|---|${"---:|".repeat(7)}`);
  await step(node, "no answers", () => gets(port));
  await step(node, "written", () =>
    forAll(port, insertion).then(() => untilIndexed(port, entries)),
  );
  await step(node, "being put in order", () => gets(port));
  const toEmpty = await compareGets(port, mkdtempSync(join(folder, "other-")), 0);
  const toFull = await compareGets(port, mkdtempSync(join(folder, "other-")), entries);
  await node.stop();
  node = await startSingleFerrite(folder);
  [port] = node.ports;
  await step(node, "read after a start", () => untilIndexed(port, entries));
  await step(node, "their vectors too", () => delay(INDEXING_MS));
  const atMs = String(Date.now() + entries / ENTRIES_PER_MS);
  await forAll(port, (index) => ["PEXPIREAT", keyOf(index), atMs]);
  await delay(Number(atMs) - Date.now());
  await step(node, "all expire at once", () => untilIndexed(port, 0));
  await step(node, "no answers again", () => gets(port));
  console.log(`\nGETs while answers are put in order, to those of a node without any: ${toEmpty}`);
  console.log(`The same to those of a node with as many plain keys: ${toFull}`);
} finally {
  await node.stop();
  rmSync(folder, { recursive: true, force: true });
}
