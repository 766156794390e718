/** A client of the ferrocache-compatible API. It returns the status and raw body, for byte-exact comparison. */
import type { ApiFixture, AskOptions } from "../api/api-fixture.ts";

export type Fields = Readonly<Record<string, unknown>>;

export class SemanticCacheClient {
  readonly api: ApiFixture;
  readonly #token: string | undefined;

  constructor(api: ApiFixture, token?: string) {
    this.api = api;
    this.#token = token;
  }

  /** Returns a client with another token. */
  as(token: string): SemanticCacheClient {
    return new SemanticCacheClient(this.api, token);
  }

  /** Returns the status and body, as in "200 {...}". */
  async send(
    request: string,
    body?: unknown,
    headers: Readonly<Record<string, string>> = { "content-type": "application/json" },
  ): Promise<string> {
    const [method, path] = request.split(" ");
    const answer = await this.api.fetch(path, {
      method: method as NonNullable<AskOptions["method"]>,
      ...(this.#token === undefined ? {} : { token: this.#token }),
      headers,
      ...(body === undefined
        ? {}
        : {
            body: typeof body === "string" || Buffer.isBuffer(body) ? body : JSON.stringify(body),
          }),
    });
    return `${answer.status} ${await answer.text()}`;
  }

  /** Inserts an entry and returns its id. */
  async insert(fields: Fields = {}): Promise<string> {
    const answer = await this.send("POST /insert", newEntry(fields));
    const id = /^200 \{"id":"([\da-f-]{36})","status":"ok"\}$/.exec(answer)?.[1];
    if (id === undefined) throw new Error(answer);
    return id;
  }

  query(fields: Fields = {}): Promise<string> {
    return this.send("POST /query", question(fields));
  }
}

export function newEntry(fields: Fields = {}): Fields {
  return {
    embedding: [1, 0],
    response: "Within 30 days.",
    query_text: "How do I return it?",
    model_id: "m",
    ...fields,
  };
}

export function question(fields: Fields = {}): Fields {
  return { embedding: [1, 0], threshold: 0.9, model_id: "m", ...fields };
}

/** The response of /admin/threshold-report. */
export interface ThresholdReport {
  readonly suggestion: { readonly threshold: number | null; readonly reason: string };
  readonly queries: number;
  readonly hits: Distribution;
  readonly misses: Distribution;
  readonly same_text: Distribution;
  readonly stored_answers: Distribution;
  readonly thresholds: readonly { threshold: number; hits: number; near_answers: number }[];
  readonly places: readonly Fields[];
}

interface Distribution {
  readonly count: number;
  readonly by_similarity: readonly { readonly from: number; readonly count: number }[];
}
