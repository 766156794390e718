/** What clients of the semantic cache do: 50 keep answers, one asks. */
import { LatencyHistogram } from "../load/latency-histogram.ts";
import { HttpLine, postRequest } from "./http-line.ts";
import { embeddingAt, type Embeddings } from "./made-embeddings.ts";

const INSERTING_CLIENTS = 50;
/** Requests that are written down before they are sent: to write numbers takes longer than to send them. */
const PREPARED_MAX = 10_000;
export const MODEL = "bench";
/** Before queries are timed: V8 compiles what runs often. */
const WARM_QUERIES = 3000;

export interface Hits {
  readonly medianMs: number;
  readonly p99Ms: number;
  /** Share of queries that were given the nearest answer. */
  readonly recall: number;
}

/** Keeps the answers from `first` to `end`, and returns how many it were in a second, until the last can be found. */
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
    // Not before: the node closes a connection that is silent for long.
    const lines = await Promise.all(
      Array.from({ length: INSERTING_CLIENTS }, () => HttpLine.open(port)),
    );
    const sinceMs = performance.now();
    await Promise.all(
      lines.map(async (line) => {
        for (let next = requests.pop(); next !== undefined; next = requests.pop()) {
          await line.ask(next);
        }
      }),
    );
    await lines[0].ask(last);
    ms += performance.now() - sinceMs;
    for (const line of lines) line.close();
  }
  return ((end - first) * 1000) / ms;
}

/** @param nearest for each query the number of the answer that is the nearest */
export async function askAnswers(
  port: number,
  queries: Embeddings,
  nearest: readonly number[],
): Promise<Hits> {
  const requests = nearest.map((_, place) => query(embeddingAt(queries, place)));
  const line = await HttpLine.open(port);
  const histogram = new LatencyHistogram();
  for (let count = 0; count < WARM_QUERIES; count++) {
    await line.ask(requests[count % requests.length]);
  }
  let found = 0;
  for (const [place, request] of requests.entries()) {
    const sinceMs = performance.now();
    const answer = await line.ask(request);
    histogram.record(performance.now() - sinceMs);
    if (answer.includes(`"response":"${responseOf(nearest[place])}"`)) found++;
  }
  line.close();
  return {
    medianMs: histogram.percentileMs(0.5),
    p99Ms: histogram.percentileMs(0.99),
    recall: found / requests.length,
  };
}

function insertion(embeddings: Embeddings, place: number): Buffer {
  return postRequest("/insert", {
    embedding: [...embeddingAt(embeddings, place)],
    model_id: MODEL,
    query_text: `What is said about number ${place}?`,
    response: responseOf(place),
  });
}

/** Whatever is the nearest is a hit. */
function query(embedding: Float32Array): Buffer {
  return postRequest("/query", { embedding: [...embedding], model_id: MODEL, threshold: 0 });
}

function responseOf(place: number): string {
  return `This is what is said about number ${place}.`;
}
