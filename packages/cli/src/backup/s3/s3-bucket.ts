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
    // A name with dots has no certificate in front of the host.
    const isHostName = endpoint === null && !bucket.includes(".");
    const host = endpoint?.replace(/(?<!\/)\/+$/, "") ?? `https://s3.${region}.amazonaws.com`;
    this.#base = isHostName ? host.replace("://", `://${bucket}.`) : `${host}/${bucket}`;
  }

  /** The answer, when it is a good one. @throws CliError unreachable, refused, notFound */
  async ask(request: S3Request): Promise<Response> {
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.#try(request);
      if (outcome instanceof Response) return outcome;
      if (outcome.isFinal || attempt === TRIES) throw outcome.error;
      await pause(this.#firstPauseMs * 2 ** (attempt - 1));
    }
  }

  async #try({
    method,
    key,
    query = {},
    body,
  }: S3Request): Promise<Response | { readonly error: CliError; readonly isFinal: boolean }> {
    const path = key === "" ? "" : `/${key.split("/").map(encodeURIComponent).join("/")}`;
    const url = `${this.#base}${path}?${new URLSearchParams(query).toString()}`;
    // The store compares it with what has arrived.
    const digest = createHash("sha256")
      .update(body ?? "")
      .digest("hex");
    let response: Response;
    try {
      response = await this.#client.fetch(url, {
        method,
        headers: { "x-amz-content-sha256": digest },
        ...(body === undefined ? {} : { body }),
      });
    } catch (error) {
      const { message, cause } = error as Error;
      const reason = cause instanceof Error ? cause.message || cause.name : message;
      const text = `${this.#base}: ${reason}`;
      return { error: new CliError("unreachable", text, { cause: error }), isFinal: false };
    }
    if (response.ok) return response;
    const answer = await response.text();
    const reason = [firstText(answer, "Code"), firstText(answer, "Message")]
      .filter((text) => text !== null)
      .join(": ");
    const code = response.status === 404 ? "notFound" : "refused";
    const text = `${this.#base}${path}: ${printable(reason) || `status ${response.status}`}`;
    const isFinal = response.status < 500 && response.status !== 429;
    return { error: new CliError(code, text), isFinal };
  }
}
