/** The sinks that post records over HTTP: a webhook and an OpenTelemetry collector. */
import { postJson } from "../../../platform/os/http-client.ts";
import { AuditError } from "../errors.ts";
import { BatchRefused, type Receiver } from "./sink.ts";
import type { SealedRecord } from "../chain.ts";
import { otlpRequest } from "./otlp-message.ts";

/** Posts batches of records to an OpenTelemetry collector. */
export class OtlpSink implements Receiver {
  readonly name = "otlp";
  readonly #target: HttpTarget;
  readonly #serviceVersion: string;

  /** @throws AuditError badSink */
  constructor(target: HttpTarget, serviceVersion: string) {
    checkTarget("audit-otlp-url", target);
    this.#target = target;
    this.#serviceVersion = serviceVersion;
  }

  /** OTLP forbids resending a partially accepted batch, so its rejected records are counted as dropped. */
  async deliver(batch: readonly SealedRecord[]): Promise<number> {
    const answer = await post(this.#target, otlpRequest(batch, this.#serviceVersion));
    return Math.min(rejectedRecords(answer), batch.length);
  }
}

/** A 200 response can still reject records: `{"partialSuccess":{"rejectedLogRecords":"1"}}`. */
function rejectedRecords(answer: string): number {
  if (!answer.includes("rejectedLogRecords")) return 0;
  let count: number;
  try {
    type Reply = { readonly partialSuccess?: { readonly rejectedLogRecords?: unknown } } | null;
    count = Number((JSON.parse(answer) as Reply)?.partialSuccess?.rejectedLogRecords ?? 0);
  } catch {
    // Status 200 means that the records were accepted, even if the body is not JSON.
    return 0;
  }
  return Number.isSafeInteger(count) && count > 0 ? count : 0;
}

/** Posts batches of records as `{"records":[...]}`, each exactly as it stands in the file. */
export class WebhookSink implements Receiver {
  readonly name = "webhook";
  readonly #target: HttpTarget;

  /** @throws AuditError badSink */
  constructor(target: HttpTarget) {
    checkTarget("audit-webhook-url", target);
    this.#target = target;
  }

  async deliver(batch: readonly SealedRecord[]): Promise<number> {
    const lines = batch.map(({ line }) => line.toString("utf8", 0, line.length - 1));
    await post(this.#target, `{"records":[${lines.join(",")}]}`);
    return 0;
  }
}

export interface HttpTarget {
  readonly url: string;
  /** Value of the Authorization header; empty = none. */
  readonly authorization: string;
  readonly timeoutMs: number;
}

/** Statuses that reject a batch permanently. All other failures are retried. */
const REFUSALS: ReadonlySet<number> = new Set([400, 413, 422]);

/**
 * Checks a target before anything depends on it. Credentials belong in the header: those in an URL end up in logs.
 * @throws AuditError badSink
 */
function checkTarget(setting: string, target: HttpTarget): void {
  const refuse = (problem: string) => new AuditError("badSink", `${setting} ${problem}`);
  const url = URL.parse(target.url);
  if (url?.protocol !== "http:" && url?.protocol !== "https:")
    throw refuse("is an http or https URL");
  if (url.username !== "" || url.password !== "")
    throw refuse("must not hold a password; there is a setting for it");
  // This is only a precaution, because the sink requests certificate checks explicitly.
  if (url.protocol === "https:" && process.env["NODE_TLS_REJECT_UNAUTHORIZED"] === "0") {
    throw refuse("needs certificates to be checked, but NODE_TLS_REJECT_UNAUTHORIZED is 0");
  }
}

/** Resolves with the start of the response body. @throws BatchRefused, AuditError delivery */
export async function post(
  { url, authorization, timeoutMs }: HttpTarget,
  body: string,
): Promise<string> {
  const signal = AbortSignal.timeout(timeoutMs);
  const headers = authorization === "" ? {} : { authorization };
  const { status, text } = await postJson(url, body, { signal, headers }).catch((error: Error) => {
    const reason = signal.aborted ? "no response before the timeout" : error.message;
    throw new AuditError("delivery", reason, { cause: error });
  });
  if (status >= 200 && status < 300) return text;
  // Following a redirect could send records and credentials to another host.
  const isRedirect = status >= 300 && status < 400;
  const what =
    "the receiver responds with " +
    `${status}${isRedirect ? ", a redirect, which is not followed" : ""}`;
  if (REFUSALS.has(status)) throw new BatchRefused(what);
  throw new AuditError("delivery", what);
}
