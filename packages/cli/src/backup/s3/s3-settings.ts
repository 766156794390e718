/**
 * The endpoint, region and credentials for S3, which the AWS SDK resolves from its standard variables and files. The SDK
 * ignores what it cannot read and then falls back on AWS itself or on the machine's role. These cases are errors here.
 */
import { readFile } from "node:fs/promises";
import { homedir } from "node:os";
import { S3Client, type S3ClientConfig } from "@aws-sdk/client-s3";
import { fromIni } from "@aws-sdk/credential-provider-ini";
import { defaultProvider } from "@aws-sdk/credential-provider-node";
import { systemProblem } from "@ferrite/node/text-files";
import { parseKnownFiles } from "@smithy/core/config";
import { CliError } from "../../errors.ts";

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

/** @throws CliError badArgument */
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
    throw new CliError(
      "badArgument",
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
  return new CliError("badArgument", `no credentials for S3: ${reason}`);
}

function readEndpoint(text: string | undefined): string | null {
  if (text === undefined) return null;
  if (/^https?:\/\/[^@]+$/i.test(text) && URL.canParse(text))
    return text.replace(/(?<!\/)\/+$/, "");
  // The value is not quoted, because it may contain a password.
  throw new CliError(
    "badArgument",
    "the S3 endpoint (AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL or endpoint_url) must be an http:// or https:// URL " +
      "without a user name or password",
  );
}

function readStyle(text: string = "auto"): string {
  if (["auto", "virtual", "path"].includes(text)) return text;
  throw new CliError(
    "badArgument",
    "AWS_S3_ADDRESSING_STYLE or addressing_style must be auto, virtual or path",
  );
}

function readAttempts(text: string = ATTEMPTS_DEFAULT): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new CliError("badArgument", "AWS_MAX_ATTEMPTS or max_attempts must be a positive integer");
}

/** A `key: value` line, a key with capitals, or a title with several spaces. The AWS CLI accepts them, but not the SDK. */
const IGNORED_LINE = /^\s*(?:[\w-]+\s*:|[a-z\d_-]*[A-Z][\w-]*\s*=|\[\w+\s\s)/;

/** Checks that the SDK can read the file, the profile in it and its services. @throws CliError badArgument */
async function checkFile(path: string, profile: string): Promise<void> {
  const text = await readFile(path, "utf8").catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return "";
    const { reason, fix } = systemProblem(path, error);
    throw new CliError("badArgument", `${path} ${reason}; ${fix}`);
  });
  if (text.includes("\0")) throw new CliError("badArgument", `${path} must be saved as UTF-8`);
  let isUsed = false;
  for (const [at, line] of text.split("\n").entries()) {
    const title = /^\s*\[([^\]]*)\]/.exec(line)?.[1].trim().split(/\s+/);
    if (title !== undefined) isUsed = title[0] === "services" || title.at(-1) === profile;
    if (!isUsed || !IGNORED_LINE.test(line)) continue;
    const fix = 'write "key = value" in lower case, and "[profile name]" with one space';
    throw new CliError(
      "badArgument",
      `${path}, line ${at + 1}: the AWS SDK ignores this line; ${fix}`,
    );
  }
}
