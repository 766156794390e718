/**
 * Checks the table of similarity thresholds in docs/using/semantic-cache.md against embeddings from a real model. A language model
 * wrote and labelled the question pairs in pairs.tsv. In a pair labelled `reworded` or `retold`, both questions mean the same. In a
 * pair labelled `different`, they only look similar.
 */
import type { ThresholdReport } from "../cache-client.ts";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { parseConfig } from "../../../../../src/config/index.ts";
import { startNode, type NodeHandle } from "../../../../../src/app/startup/start-node.ts";

const MODEL = "all-MiniLM-L6-v2";
const DIMENSIONS = 384;
const AT_ONCE = 40;
const PAGE = new URL("../../../../../../../docs/using/semantic-cache.md", import.meta.url);
const ROW = /^\| (0\.\d\d) \|.*$/gm;

interface Question {
  readonly text: string;
  readonly embedding: readonly number[];
}

interface Pair {
  readonly kind: string;
  readonly stored: Question;
  readonly asked: Question;
}

interface Outcome {
  readonly kind: string;
  readonly isOwn: boolean;
  readonly similarity: number;
}

const pairs = readPairs();
let directory: string;
let node: NodeHandle;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-pairs-"));
  const given = { dir: join(directory, "data"), port: "auto", "http-port": "auto" };
  const flags = Object.entries(given).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  node = await startNode({ config: parseConfig({ flags }, host).config });
});

afterAll(async () => {
  await node?.stop();
  rmSync(directory, { recursive: true, force: true });
});

function readPairs(): readonly Pair[] {
  const read = (name: string): Buffer => readFileSync(new URL(name, import.meta.url));
  const [stored, asked] = ["stored.i8", "asked.i8"].map((name) => new Int8Array(read(name)));
  const lines = read("pairs.tsv").toString().trimEnd().split("\n");
  expect([stored.length, asked.length]).toEqual(Array(2).fill(lines.length * DIMENSIONS));
  const embeddingIn = (numbers: Int8Array, line: number): readonly number[] => [
    ...numbers.subarray(line * DIMENSIONS, (line + 1) * DIMENSIONS),
  ];
  return lines.map((text, line) => {
    const [kind, first, second] = text.split("\t");
    return {
      kind,
      stored: { text: first, embedding: embeddingIn(stored, line) },
      asked: { text: second, embedding: embeddingIn(asked, line) },
    };
  });
}

async function ask<Answer>(path: string, body?: object): Promise<Answer> {
  const answer = await fetch(`http://${node.addresses.http}${path}`, {
    ...(body === undefined ? {} : { method: "POST", body: JSON.stringify(body) }),
    headers: { "content-type": "application/json" },
  });
  expect(answer.status).toBe(200);
  return (await answer.json()) as Answer;
}

async function each<Item, Result>(
  items: readonly Item[],
  run: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += AT_ONCE) {
    results.push(...(await Promise.all(items.slice(at, at + AT_ONCE).map(run))));
  }
  return results;
}

async function store({ text, embedding }: Question): Promise<void> {
  const response = `the answer to ${text}`;
  await ask("/insert", { embedding, model_id: MODEL, query_text: text, response });
}

/**
 * Queries by embedding alone with threshold 0, which returns the nearest entry. That entry would be a hit at every threshold up to
 * its similarity, so one query covers all rows of the table.
 */
async function outcomeOf({ kind, stored, asked }: Pair): Promise<Outcome> {
  const { embedding } = asked;
  const found = await ask<{ response: string; similarity: number }>("/query", {
    embedding,
    model_id: MODEL,
    threshold: 0,
  });
  const isOwn = found.response === `the answer to ${stored.text}`;
  return { kind, isOwn, similarity: found.similarity };
}

function rowFor(threshold: string, outcomes: readonly Outcome[]) {
  const hits = outcomes.filter(({ similarity }) => similarity >= Number(threshold));
  const right = (kind: string): number =>
    hits.filter((hit) => hit.kind === kind && hit.isOwn).length;
  const same = outcomes.filter(({ kind }) => kind !== "different").length;
  const [reworded, retold] = [right("reworded"), right("retold")];
  const missed = same - hits.filter(({ kind }) => kind !== "different").length;
  const wrong = hits.length - reworded - retold;
  const text = `| ${[threshold, reworded, retold, missed, wrong].join(" | ")} |`;
  return { threshold: Number(threshold), hits: hits.length, text };
}

it("the documented counts of correct hits, misses and wrong hits match the measured counts, and the node's threshold report agrees", async () => {
  await each(pairs, ({ stored }) => store(stored));
  const outcomes = await each(pairs, outcomeOf);
  const shown = [...readFileSync(PAGE, "utf8").matchAll(ROW)];
  const rows = shown.map(([, threshold]) => rowFor(threshold, outcomes));
  expect(rows.length).toBeGreaterThan(4);
  expect(shown.map(([row]) => row)).toEqual(rows.map(({ text }) => text));

  const path = `/admin/threshold-report?model_id=${MODEL}`;
  const { thresholds } = await ask<ThresholdReport>(path);
  for (const { threshold, hits } of rows) {
    expect(thresholds).toContainEqual(expect.objectContaining({ threshold, hits }));
  }
  // The entries stored so far are all far apart. Storing the similar but different questions as well should raise the suggested
  // threshold.
  const different = pairs.filter(({ kind }) => kind === "different");
  await each(different, ({ asked }) => store(asked));
  // The test polls because a busy machine may compare too few entries in time, and then the report suggests no threshold.
  const suggested = async () => (await ask<ThresholdReport>(path)).suggestion.threshold;
  await expect.poll(suggested).toBeGreaterThan(0.85);
});
