/** The endpoint, region and credentials for S3, from the standard AWS variables and files. None of them is ever an argument. */
import { existsSync, realpathSync } from "node:fs";
import { devNull } from "node:os";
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
const ROLE_SOURCE_KEYS = ["source_profile", "credential_source", "web_identity_token_file"];
const PROVIDER_KEYS = ["credential_process", "sso_session", "sso_start_url", "login_session"];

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
  const assumesRole = !hasFixedKeys && stored("role_arn") !== undefined;
  const options = { profile, filepath, configFilepath, ignoreCache: true };
  const providerAdvice = `check the profile ${profile}; it and any source profile need "key = value" lines`;

  const chooseSource = (): CredentialSource => {
    if (assumesRole) {
      return { credentials: roleProvider(stored, options), advice: providerAdvice };
    }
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
    if (PROVIDER_KEYS.every((key) => stored(key) === undefined)) {
      return { credentials: defaultProvider(options), advice };
    }
    return { credentials: fromIni(options), advice: providerAdvice };
  };
  const endpoint = readEndpoint(
    variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") ?? stored("endpoint_url"),
  );
  const style = readStyle(variable("AWS_S3_ADDRESSING_STYLE") ?? stored("s3.addressing_style"));

  return {
    ...chooseSource(),
    hasFixedKeys,
    assumesRole,
    profile,
    region: variable("AWS_REGION", "AWS_DEFAULT_REGION") ?? stored("region") ?? REGION_DEFAULT,
    endpoint,
    forcesPathStyle: style === "path" || (style === "auto" && endpoint !== null),
    maxAttempts: readAttempts(variable("AWS_MAX_ATTEMPTS") ?? stored("max_attempts")),
  };
}

/**
 * Assumes the role of a profile. As in the AWS CLI, the profile's own keys are used only if it is its own `source_profile`.
 * The SDK would use them instead of a role that has no source, two sources or a web identity.
 * @throws CliError badArgument
 */
function roleProvider(
  stored: Lookup,
  options: NonNullable<Parameters<typeof fromIni>[0]>,
): CredentialSource["credentials"] {
  const webIdentityTokenFile = stored("web_identity_token_file");
  if (webIdentityTokenFile !== undefined) {
    const roleSessionName = stored("role_session_name");
    // Without the files, the SDK's chain begins with the web identity.
    return defaultProvider({
      ...options,
      filepath: devNull,
      configFilepath: devNull,
      webIdentityTokenFile,
      roleArn: stored("role_arn")!,
      ...(roleSessionName === undefined ? {} : { roleSessionName }),
    });
  }
  if (ROLE_SOURCE_KEYS.filter((key) => stored(key) !== undefined).length !== 1) {
    throw new CliError(
      "badArgument",
      `no credentials for S3: the profile ${options.profile} has role_arn, so it needs exactly one of ` +
        `${ROLE_SOURCE_KEYS.join(", ")}; to assume the role with its own keys, add "source_profile = ${options.profile}"`,
    );
  }
  return fromIni(options);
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

const FILE_BYTES_MAX: number = 1024 * 1024;

type Profile = ReadonlyMap<string, string>;

/**
 * Reads a profile from `~/.aws/credentials` or `~/.aws/config`, or returns null if there is none. The SDK's own reader
 * ignores `key: value` lines, which the AWS CLI accepts, and treats an unreadable file as an empty one.
 * @throws CliError badArgument
 */
async function readProfile(path: string, sections: readonly string[]): Promise<Profile | null> {
  try {
    if (!isThere(path) || isNullDevice(path)) return null;
    const { bytes } = await readFileBytes(path, { bytesMax: FILE_BYTES_MAX });
    return parseProfile(decodeAsciiForm(bytes, path), sections);
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    throw new CliError("badArgument", error.message, { cause: error });
  }
}

/** Scripts name the null device, or a link to it, to keep the AWS tools from reading the user's files. */
function isNullDevice(path: string): boolean {
  return existsSync(path) && realpathSync(path) === devNull;
}

/** A nested setting is stored under a name such as `s3.addressing_style`. */
function parseProfile(text: string, sections: readonly string[]): Profile | null {
  const values = new Map<string, string>();
  let exists = false;
  let isWanted = false;
  // A key without a value opens a block of further indented settings for a single service.
  let blockIndent = Infinity;
  let block = "";
  for (const line of text.split("\n")) {
    const title = /^\s*\[([^\]]*)\]/.exec(line)?.[1];
    if (title !== undefined) {
      isWanted = sections.includes(title.trim().replace(/^profile\s+/, "profile "));
      exists ||= isWanted;
      blockIndent = Infinity;
    }
    const setting = /^(\s*)([\w-]+)\s*[=:](.*)/.exec(line);
    if (!isWanted || setting === null) continue;
    const [, indent, key, rest] = setting;
    const [name, value] = [key.toLowerCase(), rest.trim()];
    const isNested = indent.length > blockIndent;
    if (value !== "") values.set(isNested ? `${block}.${name}` : name, value);
    if (isNested) continue;
    block = name;
    blockIndent = value === "" ? indent.length : Infinity;
  }
  return exists ? values : null;
}
