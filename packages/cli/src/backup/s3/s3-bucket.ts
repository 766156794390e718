/** Requests to one bucket: signed, tried again when the store or the network fails for a moment, refused in its own words. */
import { createHash } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { AwsClient } from "aws4fetch";
import { CliError } from "../../errors.ts";
import { printable } from "../../terminal/table.ts";
import type { S3Settings } from "./s3-settings.ts";
import { firstText } from "./s3-answer.ts";

/** With the pauses between them half a minute. */
const TRIES = 6;
const FIRST_PAUSE_MS = 1000;

export interface S3Request {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** Empty: the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
}

export interface S3Answer {
  readonly headers: Headers;
  readonly text: string;
}

type Outcome<Value> =
  | { readonly value: Value }
  | { readonly error: CliError; readonly isFinal: boolean };

export class S3Bucket {
  readonly #client: AwsClient;
  readonly #base: string;
  readonly #firstPauseMs: number;

  constructor(bucket: string, settings: S3Settings, firstPauseMs: number = FIRST_PAUSE_MS) {
    const { accessKeyId, secretAccessKey, sessionToken, region, endpoint } = settings;
    this.#client = new AwsClient({
      accessKeyId,
      secretAccessKey,
      ...(sessionToken === null ? {} : { sessionToken }),
      region,
      service: "s3",
      retries: 0,
    });
    this.#firstPauseMs = firstPauseMs;
    // Who answers gets all the data, and `fetch` can be told to check certificates in no other way.
    delete process.env["NODE_TLS_REJECT_UNAUTHORIZED"];
    // A name with dots has no certificate in front of the host.
    const isHostName = endpoint === null && !bucket.includes(".");
    const host = endpoint?.replace(/(?<!\/)\/+$/, "") ?? `https://s3.${region}.amazonaws.com`;
    this.#base = isHostName ? host.replace("://", `://${bucket}.`) : `${host}/${bucket}`;
  }

  /** The whole answer, when it is a good one. @throws CliError unreachable, refused, notFound */
  ask(request: S3Request): Promise<S3Answer> {
    return this.#persist(request, async (response) => ({
      headers: response.headers,
      text: await response.text(),
    }));
  }

  /** The same for a body that is read as it comes. */
  open(request: S3Request): Promise<Response> {
    return this.#persist(request, (response) => Promise.resolve(response));
  }

  async #persist<Value>(
    request: S3Request,
    read: (response: Response) => Promise<Value>,
  ): Promise<Value> {
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.#try(request, read);
      if ("value" in outcome) return outcome.value;
      if (outcome.isFinal || attempt === TRIES) throw outcome.error;
      await pause(this.#firstPauseMs * 2 ** (attempt - 1));
    }
  }

  async #try<Value>(
    { method, key, query = {}, body }: S3Request,
    read: (response: Response) => Promise<Value>,
  ): Promise<Outcome<Value>> {
    const path = key === "" ? "" : `/${key.split("/").map(encodeURIComponent).join("/")}`;
    const url = `${this.#base}${path}?${new URLSearchParams(query).toString()}`;
    // The store compares it with what has arrived.
    const digest = createHash("sha256")
      .update(body ?? "")
      .digest("hex");
    let response: Response;
    let answer: string;
    try {
      response = await this.#client.fetch(url, {
        method,
        headers: { "x-amz-content-sha256": digest },
        ...(body === undefined ? {} : { body }),
      });
      if (response.ok) return { value: await read(response) };
      answer = await response.text();
    } catch (error) {
      const { message, cause } = error as Error;
      const reason = cause instanceof Error ? cause.message || cause.name : message;
      const text = `${this.#base}: ${reason}`;
      return { error: new CliError("unreachable", text, { cause: error }), isFinal: false };
    }
    const reason = [firstText(answer, "Code"), firstText(answer, "Message")]
      .filter((text) => text !== null)
      .join(": ");
    const code = response.status === 404 ? "notFound" : "refused";
    const text = `${this.#base}${path}: ${printable(reason) || `status ${response.status}`}`;
    const isFinal = response.status < 500 && response.status !== 429;
    return { error: new CliError(code, text), isFinal };
  }
}
