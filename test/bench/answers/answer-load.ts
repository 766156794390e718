/** The semantic cache load: 50 clients insert entries, and one client queries. */
import { LatencyHistogram } from "../load/latency-histogram.ts";
import { HttpConnection, postRequest } from "./http-connection.ts";
import { embeddingAt, type Embeddings } from "./synthetic-embeddings.ts";

const INSERTING_CLIENTS = 50;
/**
 * Requests are encoded in batches before the timing starts, because formatting the numbers takes longer than sending
 * them.
 */
const PREPARED_MAX = 10_000;
export const MODEL = "bench";
/** Untimed queries that let V8 compile the hot code. */
const WARM_QUERIES = 3000;

export interface Hits {
  readonly medianMs: number;
  readonly p99Ms: number;
  /** The fraction of queries that returned the nearest entry. */
  readonly recall: number;
}

/** Inserts the entries `[first, end)`. Returns the inserts per second, timed until the last entry is searchable. */
export async function insertAnswers(
  port: number,
  embeddings: Embeddings,
  { first, end }: { readonly first: number; readonly end: number },
): Promise<number> {
  let ms = 0;
  for (let from = first; from < end; from += PREPARED_MAX) {
    const count = Math.min(PREPARED_MAX, end - from);
    const requests = Array.from({ length: count }, (_, at) => insertion(embeddings, from + at));
    const last = query(embeddingAt(embeddings, from + count - 1));
    // Connect only now, because the node closes idle connections.
    const connections = await Promise.all(
      Array.from({ length: INSERTING_CLIENTS }, () => HttpConnection.open(port)),
    );
    const sinceMs = performance.now();
    await Promise.all(
      connections.map(async (connection) => {
        for (let next = requests.pop(); next !== undefined; next = requests.pop()) {
          await connection.ask(next);
        }
      }),
    );
    await connections[0].ask(last);
    ms += performance.now() - sinceMs;
    for (const connection of connections) connection.close();
  }
  return ((end - first) * 1000) / ms;
}

/** @param nearest the index of the nearest entry for each query */
export async function askAnswers(
  port: number,
  queries: Embeddings,
  nearest: readonly number[],
): Promise<Hits> {
  const requests = nearest.map((_, index) => query(embeddingAt(queries, index)));
  const connection = await HttpConnection.open(port);
  const histogram = new LatencyHistogram();
  for (let count = 0; count < WARM_QUERIES; count++) {
    await connection.ask(requests[count % requests.length]);
  }
  let found = 0;
  for (const [index, request] of requests.entries()) {
    const sinceMs = performance.now();
    const response = await connection.ask(request);
    histogram.record(performance.now() - sinceMs);
    if (response.includes(`"response":"${responseOf(nearest[index])}"`)) found++;
  }
  connection.close();
  return {
    medianMs: histogram.percentileMs(0.5),
    p99Ms: histogram.percentileMs(0.99),
    recall: found / requests.length,
  };
}

function insertion(embeddings: Embeddings, index: number): Buffer {
  return postRequest("/insert", {
    embedding: [...embeddingAt(embeddings, index)],
    model_id: MODEL,
    query_text: `What is said about number ${index}?`,
    response: responseOf(index),
  });
}

/** With a threshold of 0, the nearest entry counts as a hit. */
function query(embedding: Float32Array): Buffer {
  return postRequest("/query", { embedding: [...embedding], model_id: MODEL, threshold: 0 });
}

function responseOf(index: number): string {
  return `This is what is said about number ${index}.`;
}
