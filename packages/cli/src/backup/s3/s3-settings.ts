/** The endpoint, region and credentials for S3, from the standard AWS variables and files. None of them is ever an argument. */
import type { S3ClientConfig } from "@aws-sdk/client-s3";
import { fromIni } from "@aws-sdk/credential-provider-ini";
import { defaultProvider } from "@aws-sdk/credential-provider-node";
import { decodeAsciiForm, isThere, readFileBytes, TextFileError } from "@ferrite/node/text-files";
import { CliError } from "../../errors.ts";
import type { World } from "../../world.ts";

interface CredentialSource {
  readonly credentials: NonNullable<S3ClientConfig["credentials"]>;
  /** What to do if the source provides no credentials. */
  readonly advice: string;
}

export interface S3Settings extends CredentialSource {
  /** Keys in variables cannot be renewed while the process runs. */
  readonly hasFixedKeys: boolean;
  readonly profile: string;
  readonly region: string;
  /** Null for AWS itself. */
  readonly endpoint: string | null;
  readonly maxAttempts: number;
}

const REGION_DEFAULT = "us-east-1";
/** The SDK's default of three would abandon a long upload after an outage of less than a second. */
const ATTEMPTS_DEFAULT = "10";
const PROVIDER_KEYS = [
  "role_arn",
  "credential_process",
  "sso_session",
  "sso_start_url",
  "login_session",
];

type Lookup = (name: string) => string | undefined;

/** @throws CliError badArgument */
export async function readS3Settings({ environment }: World): Promise<S3Settings> {
  const variable = (...names: readonly string[]): string | undefined =>
    names
      .map((name) => environment[name]?.trim())
      .find((text) => text !== undefined && text !== "");
  const home = `${environment["HOME"] ?? ""}/.aws`;
  const profile = variable("AWS_PROFILE", "AWS_DEFAULT_PROFILE") ?? "default";
  const filepath = variable("AWS_SHARED_CREDENTIALS_FILE") ?? `${home}/credentials`;
  const configFilepath = variable("AWS_CONFIG_FILE") ?? `${home}/config`;
  const isDefault = profile === "default";
  const config = await readProfile(configFilepath, [
    `profile ${profile}`,
    ...(isDefault ? [profile] : []),
  ]);
  const login = await readProfile(filepath, [profile]);
  const stored: Lookup = (name) => login?.get(name) ?? config?.get(name);
  const hasFixedKeys = variable("AWS_ACCESS_KEY_ID") !== undefined;

  const chooseSource = (): CredentialSource => {
    const advice =
      `set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, write them into ${filepath} (profile ${profile}), ` +
      "or check the role of this pod or machine";
    // A key from one source never goes with a secret from another.
    const keys = hasFixedKeys
      ? staticKeys(variable, "the environment")
      : staticKeys((name) => stored(name.toLowerCase()), `the profile ${profile}`);
    if (keys !== null) return { credentials: keys, advice };
    // With a missing or failing profile, the SDK's chain would silently use the machine's role instead.
    if (!isDefault && config === null && login === null) {
      throw new CliError(
        "badArgument",
        `no credentials for S3: the profile ${profile} is in neither ${filepath} nor ${configFilepath}`,
      );
    }
    const options = { profile, filepath, configFilepath, ignoreCache: true };
    if (PROVIDER_KEYS.every((key) => stored(key) === undefined)) {
      return { credentials: defaultProvider(options), advice };
    }
    return {
      credentials: fromIni(options),
      advice: `check the profile ${profile}; it and any source profile need "key = value" lines`,
    };
  };

  return {
    ...chooseSource(),
    hasFixedKeys,
    profile,
    region: variable("AWS_REGION", "AWS_DEFAULT_REGION") ?? stored("region") ?? REGION_DEFAULT,
    endpoint: readEndpoint(
      variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") ?? stored("endpoint_url"),
    ),
    maxAttempts: readAttempts(variable("AWS_MAX_ATTEMPTS") ?? stored("max_attempts")),
  };
}

function staticKeys(lookup: Lookup, source: string): CredentialSource["credentials"] | null {
  const accessKeyId = lookup("AWS_ACCESS_KEY_ID");
  const secretAccessKey = lookup("AWS_SECRET_ACCESS_KEY");
  const sessionToken = lookup("AWS_SESSION_TOKEN");
  if (accessKeyId === undefined) return null;
  if (secretAccessKey === undefined) {
    throw new CliError(
      "badArgument",
      `no credentials for S3: ${source} has AWS_ACCESS_KEY_ID but no AWS_SECRET_ACCESS_KEY`,
    );
  }
  return { accessKeyId, secretAccessKey, ...(sessionToken === undefined ? {} : { sessionToken }) };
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

function readAttempts(text: string = ATTEMPTS_DEFAULT): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new CliError("badArgument", "AWS_MAX_ATTEMPTS or max_attempts must be a positive integer");
}

const FILE_BYTES_MAX: number = 1024 * 1024;

type Profile = ReadonlyMap<string, string>;

/**
 * Reads a profile from `~/.aws/credentials` or `~/.aws/config`, or returns null if there is none. The SDK's own reader
 * ignores `key: value` lines, which the AWS CLI accepts, and treats an unreadable file as an empty one.
 * @throws CliError badArgument
 */
async function readProfile(path: string, sections: readonly string[]): Promise<Profile | null> {
  try {
    if (!isThere(path)) return null;
    const { bytes } = await readFileBytes(path, { bytesMax: FILE_BYTES_MAX });
    return parseProfile(decodeAsciiForm(bytes, path), sections);
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    throw new CliError("badArgument", error.message, { cause: error });
  }
}

function parseProfile(text: string, sections: readonly string[]): Profile | null {
  const values = new Map<string, string>();
  let exists = false;
  let isWanted = false;
  // A key without a value opens a block of further indented settings for a single service.
  let blockIndent = Infinity;
  for (const line of text.split("\n")) {
    const title = /^\s*\[([^\]]*)\]/.exec(line)?.[1];
    if (title !== undefined) {
      isWanted = sections.includes(title.trim().replace(/^profile\s+/, "profile "));
      exists ||= isWanted;
      blockIndent = Infinity;
    }
    const setting = /^(\s*)([\w-]+)\s*[=:](.*)/.exec(line);
    if (!isWanted || setting === null || setting[1].length > blockIndent) continue;
    const [, indent, name, rest] = setting;
    const value = rest.trim();
    blockIndent = value === "" ? indent.length : Infinity;
    if (value !== "") values.set(name.toLowerCase(), value);
  }
  return exists ? values : null;
}
