/** The AWS SDK's client, configured to work with other providers too and to accept only confirmed results. */
import { createHash } from "node:crypto";
import { globalAgent as httpAgent } from "node:http";
import { globalAgent as httpsAgent } from "node:https";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { S3Client, type S3ServiceException } from "@aws-sdk/client-s3";
import { printable } from "../../terminal/table.ts";
import type { S3Settings } from "./s3-settings.ts";

/**
 * Recognizes failures in replies with status 200. S3 sends that status before it knows the outcome, and proxies send it with
 * their own pages. The SDK ignores a document's root element, so it would take an error for an empty listing or a confirmation.
 */
const ROOT_ELEMENT = /^\s*(?:<[?!][^>]*>\s*)*<([\w:.-]+)/;
const ERROR_CODE = /<Code>([\w.]{1,64})<\/Code>/;

/** Describes the error document or web page that begins with `text`. Returns null for any other body. */
export function reportedFailure(text: string): string | null {
  const root = ROOT_ELEMENT.exec(text)?.[1] ?? "";
  if (root.toLowerCase() === "html") return "S3 replied with a web page (status 200)";
  if (root !== "Error" && root !== "ErrorResponse") return null;
  return `S3 replied with the error ${ERROR_CODE.exec(text)?.[1] ?? "of an unknown kind"} (status 200)`;
}

/** Checks the whole body of a reply to the SDK's command `commandName`. Returns null if it is acceptable. */
export function replyFailure(commandName: string | undefined, text: string): string | null {
  const failure = reportedFailure(text);
  if (failure !== null || commandName !== "ListObjectsV2Command") return failure;
  // The root is `ListBucketResult` at AWS, and has similar names at some other stores.
  const isListing = /^(?:\w+:)?List/.test(ROOT_ELEMENT.exec(text)?.[1] ?? "");
  return isListing ? null : "S3 returned an incomplete listing: a reply has no list of objects";
}

/** A region becomes part of a host name. */
const REGION = /^[a-z\d][a-z\d-]{0,62}$/;
const CONNECT_TIMEOUT_MS = 10_000;
const SILENCE_TIMEOUT_MS = 300_000;

/** The field that proves the success of each request. */
const CONFIRMATIONS: ReadonlyMap<string | undefined, string> = new Map([
  ["PutObjectCommand", "ETag"],
  ["CreateMultipartUploadCommand", "UploadId"],
  ["UploadPartCommand", "ETag"],
  ["CompleteMultipartUploadCommand", "ETag"],
]);

type SdkError = Error & Partial<S3ServiceException> & { readonly code?: string };

export function createS3Client(settings: S3Settings): S3Client {
  const { credentials, profile, endpoint, forcesPathStyle, maxAttempts } = settings;
  let { region } = settings;
  // The store receives all data, and the credential providers open connections whose options we cannot set.
  delete process.env["NODE_TLS_REJECT_UNAUTHORIZED"];
  const client = new S3Client({
    credentials,
    profile,
    region: () => Promise.resolve(region),
    maxAttempts,
    ...(endpoint === null ? {} : { endpoint }),
    // Otherwise the SDK uses the path only for an IP address, or for a bucket name that is not valid in a host name.
    forcePathStyle: forcesPathStyle,
    // Not every provider knows the SDK's CRC headers. Content-MD5, added below, also satisfies Object Lock.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    expectContinueHeader: false,
    requestHandler: {
      // Every scheduled backup creates a client. With shared agents, none leaves connections open.
      httpAgent,
      httpsAgent,
      connectionTimeout: CONNECT_TIMEOUT_MS,
      socketTimeout: SILENCE_TIMEOUT_MS,
    },
  });
  client.middlewareStack.add(
    (next) => (args) => {
      const { input } = args;
      if (!("Body" in input && input.Body instanceof Uint8Array)) return next(args);
      const digest = createHash("md5").update(input.Body).digest("base64");
      return next({ ...args, input: { ...input, ContentMD5: digest } });
    },
    { step: "initialize" },
  );
  // The SDK's `followRegionRedirects` forgets the region after each request, and so would send every part twice.
  client.middlewareStack.add(
    (next) => async (args) => {
      const tried = region;
      try {
        return await next(args);
      } catch (error) {
        const actual = (error as SdkError).$response?.headers["x-amz-bucket-region"] ?? tried;
        if (actual === tried || !REGION.test(actual)) throw error;
        region = actual;
        return next(args);
      }
    },
    { step: "initialize" },
  );
  // The next two steps run inside the SDK's retry loop. This one sees a reply before the SDK parses it.
  client.middlewareStack.add(
    (next, { commandName }) =>
      async (args) => {
        const result = await next(args);
        const response = result.response as { readonly statusCode: number; body: Readable };
        // A download is streamed, so `S3Store.read` checks it.
        if (response.statusCode >= 300 || commandName === "GetObjectCommand") return result;
        const bytes = await buffer(response.body).catch((error: unknown) => {
          throw retryable(error as Error);
        });
        const failure = replyFailure(commandName, bytes.toString());
        if (failure !== null) throw retryable(new Error(failure));
        response.body = Readable.from([bytes], { objectMode: false });
        return result;
      },
    { step: "deserialize", priority: "low" },
  );
  client.middlewareStack.add(
    (next, context) => async (args) => {
      const result = await next(args).catch((error: unknown) => {
        throw isTemporary(error as SdkError) ? retryable(error as SdkError) : error;
      });
      const field = CONFIRMATIONS.get(context.commandName);
      if (field === undefined || Reflect.get(result.output, field) !== undefined) return result;
      throw retryable(new Error(`S3 did not confirm the upload: its reply has no ${field}`));
    },
    { step: "finalizeRequest", priority: "low" },
  );
  return client;
}

/** An error with status 200 is a truncated reply. The SDK retries neither that nor statuses such as Cloudflare's 520. */
function isTemporary({ $metadata }: SdkError): boolean {
  const status = $metadata?.httpStatusCode ?? 0;
  return status === 200 || status >= 500;
}

function retryable(error: Error): Error {
  return Object.assign(error, { $retryable: {} });
}

/** One line that is safe to print. The SDK's error itself holds the request and the reply, so it is never kept as a cause. */
export function describeSdkError(error: unknown): string {
  const { name, message, code, $metadata } = error as SdkError;
  // These two messages quote a reply or a command line, which may contain a secret.
  if (message.includes("JSON")) return "the credential source returned invalid JSON";
  if (message.startsWith("Command failed")) return "credential_process failed";
  const text = message.split("\n")[0] || (code ?? name);
  const status = $metadata?.httpStatusCode;
  if (status === undefined) return printable(text);
  return printable(`${name === "Error" ? "" : `${name}: `}${text} (status ${status})`);
}
