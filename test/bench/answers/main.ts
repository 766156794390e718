/**
 * `pnpm bench semantic-cache`: compares the semantic cache of three local nodes with PyPI libraries on the same
 * embeddings.
 *
 *   --dimensions N   default 384
 *   --entries N      default 100000
 *   --python PATH    an interpreter with hnswlib, usearch or both; default python3
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { threadTimes } from "../budget/thread-times.ts";
import { startFerrite } from "../peers/ferrite.ts";
import { infoField } from "../peers/peer.ts";
import { untilServersIdle } from "../peers/until-idle.ts";
import { askAnswers, insertAnswers, type Hits } from "./answer-load.ts";
import { answersMetric, httpPortOf } from "./http-port.ts";
import { makeEmbeddings, type Embeddings } from "./synthetic-embeddings.ts";
import { trueNearest } from "./true-nearest.ts";
import { measureLibraries, type LibraryResult } from "./vector-libraries.ts";

const QUERIES = 500;
const FEW = 1000;

const { values } = parseArgs({
  options: {
    dimensions: { type: "string", default: "384" },
    entries: { type: "string", default: "100000" },
    python: { type: "string", default: "python3" },
  },
});
const dimensions = Number(values.dimensions);
const entries = Number(values.entries);

function part(all: Embeddings, first: number, end: number): Embeddings {
  const numbers = all.numbers.subarray(first * dimensions, end * dimensions);
  return { dimensions, count: end - first, numbers };
}

/** The memory of the cache entries on one node, in its keyspace and its index. */
async function cacheBytes(port: number): Promise<number> {
  const keyspaceBytes = Number(await infoField(port, "memory", "used_memory_dataset"));
  const tableBytes = await answersMetric(port, "table_bytes");
  return keyspaceBytes + tableBytes + (await answersMetric(port, "vector_bytes"));
}

/** Measures right after the inserts, and again once the nodes have built the vector index. */
async function measureFerrite(
  folder: string,
  { stored, queries, nearest }: Measured,
): Promise<readonly LibraryResult[]> {
  const ferrite = await startFerrite(folder);
  try {
    const [port] = ferrite.ports;
    const processes = await Promise.all(
      ferrite.ports.map(async (each) => Number(await infoField(each, "server", "process_id"))),
    );
    const http = httpPortOf(port);
    const before = await cacheBytes(port);
    await insertAnswers(http, stored, { first: 0, end: FEW });
    const few = await askAnswers(http, queries, nearest.few);
    // Insert in two halves, because V8 is still compiling the hot code during the first.
    const half = Math.ceil((FEW + stored.count) / 2);
    const firstPerSecond = await insertAnswers(http, stored, { first: FEW, end: half });
    const laterPerSecond = await insertAnswers(http, stored, { first: half, end: stored.count });
    const addedPerSecond = 2 / (1 / firstPerSecond + 1 / laterPerSecond);
    const all = await askAnswers(http, queries, nearest.all);
    await untilServersIdle(async () => {
      const times = processes.flatMap((id) => [...threadTimes(id).values()]);
      return times.reduce((sum, timeUs) => sum + timeUs / 1000, 0);
    });
    const indexed = await askAnswers(http, queries, nearest.all);
    const bytesEach = ((await cacheBytes(port)) - before) / stored.count;
    const name = ferrite.version;
    return [
      { name: `${name}, at once`, few, all, addedPerSecond, bytesEach },
      {
        name: `${name}, at rest; the second half of the new ones`,
        few,
        all: indexed,
        addedPerSecond: laterPerSecond,
        bytesEach,
      },
    ];
  } finally {
    await ferrite.stop();
  }
}

interface Measured {
  readonly stored: Embeddings;
  readonly queries: Embeddings;
  readonly nearest: { readonly few: readonly number[]; readonly all: readonly number[] };
}

function line({ name, few, all, addedPerSecond, bytesEach }: LibraryResult): string {
  const cells = [
    name,
    ...shown(few),
    ...shown(all),
    addedPerSecond.toFixed(0),
    bytesEach.toFixed(0),
  ];
  return `| ${cells.join(" | ")} |`;
}

function shown({ medianMs, p99Ms, recall }: Hits): readonly string[] {
  return [medianMs.toFixed(2), p99Ms.toFixed(2), `${(recall * 100).toFixed(1)} %`];
}

const folder = mkdtempSync(join(tmpdir(), "ferrite-answers-"));
try {
  const embeddings = makeEmbeddings(dimensions, entries + QUERIES);
  const stored = part(embeddings, 0, entries);
  const queries = part(embeddings, entries, embeddings.count);
  const nearest = {
    few: trueNearest(part(embeddings, 0, FEW), queries),
    all: trueNearest(stored, queries),
  };
  const file = join(folder, "embeddings");
  writeFileSync(file, embeddings.numbers);
  const heads = [FEW, entries].flatMap((count) => [`${count}: median ms`, "p99 ms", "nearest"]);
  const head = [`${dimensions} dimensions`, ...heads, "new a second", "bytes each"];
  console.log(`| ${head.join(" | ")} |\n|${"---|".repeat(head.length)}`);
  const ferrite = await measureFerrite(folder, { stored, queries, nearest });
  for (const result of ferrite) console.log(line(result));
  const job = { file, dimensions, stored: entries, few: FEW, nearest };
  const { found, missing } = await measureLibraries(values.python, job);
  for (const result of found) console.log(line(result));
  for (const name of missing) console.log(`${name} is not installed, so that it is not measured.`);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
