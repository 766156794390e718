/**
 * `pnpm bench search`: FT.SEARCH on one node with one client. CPU times are those of the whole server process.
 *
 *   --vectors N        default 100000; 0 skips the vector queries
 *   --dimensions N     default 384
 *   --documents A,B    default 100000,1000000; the index sizes for tag, numeric and text queries
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { embeddingAt, makeEmbeddings } from "../answers/synthetic-embeddings.ts";
import { startSingleFerrite } from "../peers/single-ferrite.ts";
import { untilServersIdle } from "../peers/until-idle.ts";
import { bytesOf, SearchedSet, vsim, type Words } from "../vector-sets/searched-set.ts";
import { trueNearestTen } from "../vector-sets/true-nearest-ten.ts";
import { SearchedIndex } from "./searched-index.ts";

const VECTOR_QUERIES = 500;
/** The filter matches one in this many vectors. */
const GROUPS = 100;
const VOCABULARY = 50_000;
const RANKED_MATCHES = 100_000;
const MATCHES = [10, 100, 1000, 10_000, 100_000];

const { values } = parseArgs({
  options: {
    vectors: { type: "string", default: "100000" },
    dimensions: { type: "string", default: "384" },
    documents: { type: "string", default: "100000,1000000" },
  },
});

function printRow(...cells: readonly (string | number)[]): void {
  console.log(`| ${cells.join(" | ")} |`);
}

function printHead(...cells: readonly string[]): void {
  printRow(...cells);
  console.log(`|---${"|---:".repeat(cells.length - 1)}|`);
}

async function withNode(measure: (port: number) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-search-"));
  try {
    const node = await startSingleFerrite(folder);
    try {
      await measure(node.ports[0]);
    } finally {
      await node.stop();
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function knn(filter: string): (query: Float32Array) => Words {
  const words = ["FT.SEARCH", "index", `${filter}=>[KNN 10 @vector $query]`, "NOCONTENT"];
  return (query) => [...words, "PARAMS", "2", "query", bytesOf(query), "DIALECT", "2"];
}

async function measureVectors(port: number, count: number, dimensions: number): Promise<void> {
  const { numbers } = makeEmbeddings(dimensions, count + VECTOR_QUERIES);
  const stored = { dimensions, count, numbers: numbers.subarray(0, count * dimensions) };
  const queries = {
    dimensions,
    count: VECTOR_QUERIES,
    numbers: numbers.subarray(count * dimensions),
  };
  const nearest = trueNearestTen(stored, queries);
  const nearestInGroup = trueNearestTen(stored, queries, GROUPS);

  const index = await SearchedIndex.at(port);
  await index.load(count, (at) => {
    return ["group", `g${at % GROUPS}`, "vector", bytesOf(embeddingAt(stored, at))];
  });
  const vector = `VECTOR HNSW 6 TYPE FLOAT32 DIM ${dimensions} DISTANCE_METRIC COSINE`;
  await index.build(
    `${count} vectors`,
    `group TAG vector ${vector}`,
    knn("*")(embeddingAt(queries, 0)),
  );

  const set = await SearchedSet.at(port);
  await set.load(stored, (at) => ["SETATTR", `{"group":${at % GROUPS}}`]);
  // The first search of a vector set starts its index.
  await set.search({ ...queries, count: 1 }, nearest);
  await untilServersIdle(() => set.processorMs());

  const cases = [
    ["VSIM", nearest, vsim],
    ["FT.SEARCH", nearest, knn("*")],
    ["VSIM, 1 % filter", nearestInGroup, (query) => [...vsim(query), "FILTER", ".group == 0"]],
    ["FT.SEARCH, 1 % filter", nearestInGroup, knn("(@group:{g0})")],
  ] satisfies [string, unknown, typeof vsim][];
  printHead("Nearest 10", "Median ms", "p99 ms", "CPU ms", "Recall");
  for (const [name, wanted, requestOf] of cases) {
    // The first round lets the JIT compiler finish.
    await set.search(queries, wanted, requestOf);
    const { medianMs, p99Ms, processorMs, recall } = await set.search(queries, wanted, requestOf);
    printRow(name, ...[medianMs, p99Ms, processorMs, recall].map((value) => value.toFixed(3)));
  }
  set.close();
  index.close();
}

async function measureFilters(port: number, count: number): Promise<void> {
  const sizes = MATCHES.filter((matches) => matches <= count);
  const index = await SearchedIndex.at(port);
  await index.load(count, (at) => {
    // Multiplying by a prime scatters the matches of a query over the documents.
    const rank = (at * 7919) % count;
    const tags = sizes.filter((matches) => rank < matches).map((matches) => `top${matches}`);
    return ["rank", String(rank), "tags", [`g${at % GROUPS}`, ...tags].join(",")];
  });
  const request = (query: string): Words => [
    "FT.SEARCH",
    "index",
    query,
    "NOCONTENT",
    "DIALECT",
    "2",
  ];
  await index.build(`${count} documents`, "tags TAG rank NUMERIC", request("@tags:{top10}"));
  printHead("Matches", "Tag query, CPU ms", "Numeric query, CPU ms");
  for (const matches of sizes) {
    const tagMs = await index.cpuMsPerQuery(request(`@tags:{top${matches}}`), matches);
    const numericMs = await index.cpuMsPerQuery(request(`@rank:[0 (${matches}]`), matches);
    printRow(matches, tagMs.toFixed(3), numericMs.toFixed(3));
  }
  index.close();
}

/** Each document has 10 to 29 words of a vocabulary with Zipf's distribution, and those that match also have "shoes" and "running". */
async function measureRanking(port: number, count: number): Promise<void> {
  const matches = Math.min(count, RANKED_MATCHES);
  let seed = 1;
  const random = (): number => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
  const index = await SearchedIndex.at(port);
  await index.load(count, (at) => {
    const length = 10 + Math.floor(20 * random());
    const words = Array.from({ length }, () => `w${Math.floor(VOCABULARY ** random())}`);
    if ((at * 7919) % count < matches)
      words.push("running", ..."shoes ".repeat(1 + (at % 3)).split(" "));
    return ["text", words.join(" ")];
  });
  const request = (query: string): Words => [
    "FT.SEARCH",
    "index",
    query,
    "NOCONTENT",
    "DIALECT",
    "2",
  ];
  await index.build(`${count} texts`, "text TEXT", request("shoes"));
  printHead(`Best 10 of ${matches} matches`, "CPU ms");
  for (const query of ["shoes", "running shoes", "running | shoes"]) {
    printRow(
      query.replace("|", "\\|"),
      (await index.cpuMsPerQuery(request(query), matches)).toFixed(1),
    );
  }
  index.close();
}

if (values.vectors !== "0") {
  await withNode((port) => measureVectors(port, Number(values.vectors), Number(values.dimensions)));
}
for (const count of values.documents.split(",").filter(Boolean)) {
  await withNode((port) => measureFilters(port, Number(count)));
  await withNode((port) => measureRanking(port, Number(count)));
}
