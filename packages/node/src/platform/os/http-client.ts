/**
 * Posts JSON to Vault and to audit sinks. It does not use `fetch`, which can neither trust an intermediate CA nor override
 * NODE_TLS_REJECT_UNAUTHORIZED without a further library. Redirects are not followed, because they could send credentials elsewhere.
 */
import type { IncomingMessage } from "node:http";
import { request as requestTls, type RequestOptions } from "node:https";

export const RESPONSE_BYTES_MAX: number = 64 * 1024;

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
  /** The body exceeds `RESPONSE_BYTES_MAX`, and `text` is only its start. */
  readonly isTruncated: boolean;
}

/** @throws the error of the connection, or of `options.signal` */
export async function postJson(
  url: string,
  body: string | Buffer,
  options: RequestOptions,
): Promise<HttpResponse> {
  // An `import` of node:http would load the WebSocket client, which adds 5% to a node's startup time.
  const request =
    new URL(url).protocol === "https:" ? requestTls : process.getBuiltinModule("node:http").request;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request(url, {
      ...options,
      method: "POST",
      rejectUnauthorized: true,
      allowPartialTrustChain: true,
    });
    sent.setHeader("content-type", "application/json");
    sent.on("response", resolve).on("error", reject).end(body);
  });
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > RESPONSE_BYTES_MAX) break;
  }
  const text = Buffer.concat(chunks).toString("utf8");
  return { status: response.statusCode ?? 0, text, isTruncated: bytes > RESPONSE_BYTES_MAX };
}
