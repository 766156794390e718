/** Posts JSON for a sink, with a deadline, no redirects and a bounded response size. */
import type { IncomingMessage } from "node:http";
import { request as requestTls } from "node:https";
import { plainHttp } from "../../../platform/os/plain-http.ts";
import { AuditError } from "../errors.ts";
import { BatchRefused } from "./sink.ts";

export interface HttpTarget {
  readonly url: string;
  /** Value of the Authorization header; empty = none. */
  readonly authorization: string;
  readonly timeoutMs: number;
}

/** Statuses that reject a batch permanently. All other failures are retried. */
const REFUSALS: ReadonlySet<number> = new Set([400, 413, 422]);
const REPLY_BYTES_MAX: number = 64 * 1024;

/**
 * Checks a target before anything depends on it. Credentials belong in the header: those in an URL end up in logs.
 * @throws AuditError badSink
 */
export function checkTarget(setting: string, target: HttpTarget): void {
  const url = URL.parse(target.url);
  if (url === null || (url.protocol !== "http:" && url.protocol !== "https:")) {
    throw new AuditError("badSink", `${setting} is an http or https URL`);
  }
  if (url.username !== "" || url.password !== "") {
    throw new AuditError(
      "badSink",
      `${setting} must not hold a password; there is a setting for it`,
    );
  }
  // This is only a precaution, because the sink requests certificate checks explicitly.
  if (url.protocol === "https:" && process.env["NODE_TLS_REJECT_UNAUTHORIZED"] === "0") {
    throw new AuditError(
      "badSink",
      `${setting} needs certificates to be checked, but NODE_TLS_REJECT_UNAUTHORIZED is 0`,
    );
  }
}

/** Resolves with the start of the response body. @throws BatchRefused, AuditError delivery */
export async function postJson(target: HttpTarget, body: string | Buffer): Promise<string> {
  const signal = AbortSignal.timeout(target.timeoutMs);
  let status: number;
  let text: string;
  try {
    const answer = await send(target, Buffer.from(body), signal);
    status = answer.statusCode ?? 0;
    text = await beginningOf(answer);
  } catch (error) {
    const isLate = signal.aborted;
    const reason = isLate ? "no response before the timeout" : (error as Error).message;
    throw new AuditError("delivery", reason, { cause: error });
  }
  if (status >= 200 && status < 300) return text;
  // Following a redirect could send records and credentials to another host.
  const isRedirect = status >= 300 && status < 400;
  const what =
    "the receiver responds with " +
    `${status}${isRedirect ? ", a redirect, which is not followed" : ""}`;
  if (REFUSALS.has(status)) throw new BatchRefused(what);
  throw new AuditError("delivery", what);
}

function send(target: HttpTarget, body: Buffer, signal: AbortSignal): Promise<IncomingMessage> {
  const { authorization } = target;
  const url = new URL(target.url);
  const options = {
    method: "POST",
    signal,
    headers: {
      "content-type": "application/json",
      "content-length": body.length,
      ...(authorization === "" ? {} : { authorization }),
    },
  };
  return new Promise((resolve, reject) => {
    const request =
      url.protocol === "https:"
        ? // Trust the CAs in NODE_EXTRA_CA_CERTS even if they are intermediates.
          requestTls(url, { ...options, rejectUnauthorized: true, allowPartialTrustChain: true })
        : plainHttp().request(url, options);
    request.on("response", resolve);
    request.on("error", reject);
    request.end(body);
  });
}

async function beginningOf(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > REPLY_BYTES_MAX) break;
  }
  return Buffer.concat(chunks).toString("utf8");
}
