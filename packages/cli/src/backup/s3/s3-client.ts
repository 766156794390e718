/** The AWS SDK's client, configured to work with other providers too and to accept only confirmed results. */
import { createHash } from "node:crypto";
import { globalAgent as httpAgent } from "node:http";
import { globalAgent as httpsAgent } from "node:https";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { S3Client, type S3ServiceException, type S3ClientConfig } from "@aws-sdk/client-s3";
import { printable } from "../../terminal/table.ts";
import { readFile } from "node:fs/promises";
import { homedir } from "node:os";
import { fromIni } from "@aws-sdk/credential-provider-ini";
import { defaultProvider } from "@aws-sdk/credential-provider-node";
import { systemProblem } from "@ferrite/node/text-files";
import { parseKnownFiles } from "@smithy/core/config";
import type { CliError } from "../../errors.ts";
import { badArgument } from "../../errors.ts";

interface CredentialSource {
  readonly credentials: NonNullable<S3ClientConfig["credentials"]>;
  /** What to do if the source provides no credentials. */
  readonly advice: string;
}

export interface S3Settings extends CredentialSource {
  /** Keys in variables cannot be renewed while the process runs. */
  readonly hasFixedKeys: boolean;
  /** The profile names a role, so its credentials must be temporary ones. */
  readonly assumesRole: boolean;
  readonly profile: string;
  readonly region: string;
  /** Null for AWS itself. */
  readonly endpoint: string | null;
  /** Whether the bucket is always in the path of a URL, and never in its host name. */
  readonly forcesPathStyle: boolean;
  readonly maxAttempts: number;
}

const REGION_DEFAULT = "us-east-1";
/** The SDK's default of three would abandon a long upload after an outage of less than a second. */
const ATTEMPTS_DEFAULT = "10";
const CREDENTIAL_KEYS = [
  "aws_access_key_id",
  "role_arn",
  "credential_process",
  "sso_session",
  "sso_start_url",
  "login_session",
];

/**
 * The endpoint, region and credentials for S3, which the AWS SDK resolves from its standard variables and files. The SDK ignores
 * what it cannot read and then falls back on AWS itself or on the machine's role. These cases are errors here. @throws CliError
 * badArgument
 */
export async function readS3Settings(): Promise<S3Settings> {
  const profile = variable("AWS_PROFILE") ?? variable("AWS_DEFAULT_PROFILE") ?? "default";
  // The SDK looks the endpoint up only in the profile that this variable names.
  if (variable("AWS_DEFAULT_PROFILE") !== undefined) process.env["AWS_PROFILE"] = profile;
  const filepath = variable("AWS_SHARED_CREDENTIALS_FILE") ?? `${homedir()}/.aws/credentials`;
  const configFilepath = variable("AWS_CONFIG_FILE") ?? `${homedir()}/.aws/config`;
  for (const path of [filepath, configFilepath]) await checkFile(path, profile);
  const options = { profile, ignoreCache: true };
  const sections = await parseKnownFiles(options);
  const stored = sections[profile] ?? {};
  const hasFixedKeys = variable("AWS_ACCESS_KEY_ID") !== undefined;
  const { services } = stored;
  if (services !== undefined && !(`services.${services}` in sections))
    throw badArgument(
      `${configFilepath} has no section [services ${services}], which the profile ${profile} names`,
    );
  if (hasFixedKeys && variable("AWS_SECRET_ACCESS_KEY") === undefined)
    throw noCredentials("the environment has AWS_ACCESS_KEY_ID but no AWS_SECRET_ACCESS_KEY");
  if (!hasFixedKeys && profile !== "default" && !(profile in sections))
    throw noCredentials(`the profile ${profile} is in neither ${filepath} nor ${configFilepath}`);

  const source: CredentialSource =
    !hasFixedKeys && CREDENTIAL_KEYS.some((key) => key in stored)
      ? {
          credentials: fromIni(options),
          advice: `check the profile ${profile}; a role_arn needs exactly one of source_profile, credential_source and web_identity_token_file`,
        }
      : {
          // Without a profile, the SDK prefers the keys in variables, as the AWS CLI always does.
          credentials: defaultProvider(hasFixedKeys ? { profile: "" } : options),
          advice:
            `set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, write them into ${filepath} (profile ${profile}), ` +
            "or check the role of this pod or machine",
        };
  const endpoint = readEndpoint(await new S3Client().config.serviceConfiguredEndpoint!());
  const style = readStyle(variable("AWS_S3_ADDRESSING_STYLE") ?? stored["s3.addressing_style"]);
  return {
    ...source,
    hasFixedKeys,
    assumesRole: !hasFixedKeys && "role_arn" in stored,
    profile,
    region:
      variable("AWS_REGION") ??
      variable("AWS_DEFAULT_REGION") ??
      stored["region"] ??
      REGION_DEFAULT,
    endpoint,
    forcesPathStyle: style === "path" || (style === "auto" && endpoint !== null),
    maxAttempts: readAttempts(variable("AWS_MAX_ATTEMPTS") ?? stored["max_attempts"]),
  };
}

/** The SDK reads the environment of the process, so Ferrite's checks must read the same one. */
function variable(name: string): string | undefined {
  return process.env[name]?.trim() || undefined;
}

function noCredentials(reason: string): CliError {
  return badArgument(`no credentials for S3: ${reason}`);
}

function readEndpoint(text: string | undefined): string | null {
  if (text === undefined) return null;
  if (/^https?:\/\/[^@]+$/i.test(text) && URL.canParse(text))
    return text.replace(/(?<!\/)\/+$/, "");
  // The value is not quoted, because it may contain a password.
  throw badArgument(
    "the S3 endpoint (AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL or endpoint_url) must be an http:// or https:// URL " +
      "without a user name or password",
  );
}

function readStyle(text: string = "auto"): string {
  if (["auto", "virtual", "path"].includes(text)) return text;
  throw badArgument("AWS_S3_ADDRESSING_STYLE or addressing_style must be auto, virtual or path");
}

function readAttempts(text: string = ATTEMPTS_DEFAULT): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw badArgument("AWS_MAX_ATTEMPTS or max_attempts must be a positive integer");
}

/** A `key: value` line, a key with capitals, or a title with several spaces. The AWS CLI accepts them, but not the SDK. */
const IGNORED_LINE = /^\s*(?:[\w-]+\s*:|[a-z\d_-]*[A-Z][\w-]*\s*=|\[\w+\s\s)/;

/** Checks that the SDK can read the file, the profile in it and its services. @throws CliError badArgument */
async function checkFile(path: string, profile: string): Promise<void> {
  const text = await readFile(path, "utf8").catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return "";
    const { reason, fix } = systemProblem(path, error);
    throw badArgument(`${path} ${reason}; ${fix}`);
  });
  if (text.includes("\0")) throw badArgument(`${path} must be saved as UTF-8`);
  let isUsed = false;
  for (const [at, line] of text.split("\n").entries()) {
    const title = /^\s*\[([^\]]*)\]/.exec(line)?.[1].trim().split(/\s+/);
    if (title !== undefined) isUsed = title[0] === "services" || title.at(-1) === profile;
    if (!isUsed || !IGNORED_LINE.test(line)) continue;
    const fix = 'write "key = value" in lower case, and "[profile name]" with one space';
    throw badArgument(`${path}, line ${at + 1}: the AWS SDK ignores this line; ${fix}`);
  }
}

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
      // The directory buckets of S3 Express refuse MD5. The signature of each request covers its body there.
      if ("Bucket" in input && input.Bucket?.endsWith("--x-s3") === true) return next(args);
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
