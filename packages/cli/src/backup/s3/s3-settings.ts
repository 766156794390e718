/**
 * Where a bucket is, and who asks, as the tools of AWS are told it: variables, then the profile in `~/.aws/credentials` and
 * `~/.aws/config`. Nothing of it is ever an argument.
 */
import { isThere, readTextFile } from "@ferrite/node/text-files";
import { CliError } from "../../errors.ts";
import type { World } from "../../world.ts";

export interface S3Settings {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Of credentials that were lent for a time. */
  readonly sessionToken: string | null;
  readonly region: string;
  /** Null: that of AWS in the region. */
  readonly endpoint: string | null;
}

const REGION_DEFAULT = "us-east-1";
const FILE_BYTES_MAX: number = 1024 * 1024;

type Section = ReadonlyMap<string, string>;

/** @throws CliError badArgument when nobody says who asks */
export async function readS3Settings(world: World): Promise<S3Settings> {
  const { environment } = world;
  const variable = (...names: readonly string[]): string | undefined =>
    names
      .map((name) => environment[name]?.trim())
      .find((text) => text !== undefined && text !== "");
  const home = `${environment["HOME"] ?? ""}/.aws`;
  const profile = variable("AWS_PROFILE", "AWS_DEFAULT_PROFILE") ?? "default";
  const credentialsFile = variable("AWS_SHARED_CREDENTIALS_FILE") ?? `${home}/credentials`;
  const configFile = variable("AWS_CONFIG_FILE") ?? `${home}/config`;
  const config = await readSection(
    configFile,
    profile === "default" ? "default" : `profile ${profile}`,
  );
  const login = await readSection(credentialsFile, profile);
  const stored = (name: string): string | undefined => login.get(name) ?? config.get(name);
  // A key from one place never goes with a secret from another.
  const isGiven = variable("AWS_ACCESS_KEY_ID") !== undefined;
  const [accessKeyId, secretAccessKey, sessionToken] = isGiven
    ? [
        variable("AWS_ACCESS_KEY_ID"),
        variable("AWS_SECRET_ACCESS_KEY"),
        variable("AWS_SESSION_TOKEN"),
      ]
    : [stored("aws_access_key_id"), stored("aws_secret_access_key"), stored("aws_session_token")];
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    throw new CliError(
      "badArgument",
      `no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write them into ${credentialsFile} ` +
        `(profile ${profile})`,
    );
  }
  return {
    accessKeyId,
    secretAccessKey,
    sessionToken: sessionToken ?? null,
    region: variable("AWS_REGION", "AWS_DEFAULT_REGION") ?? stored("region") ?? REGION_DEFAULT,
    endpoint: variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") ?? stored("endpoint_url") ?? null,
  };
}

async function readSection(path: string, section: string): Promise<Section> {
  if (!isThere(path)) return new Map();
  return sectionOf(await readTextFile(path, { bytesMax: FILE_BYTES_MAX }), section);
}

/** Of a file with `[section]` lines and `name = value` below them. Nested values are indented, and no business of ours. */
export function sectionOf(text: string, section: string): Section {
  const values = new Map<string, string>();
  let isWanted = false;
  for (const line of text.split(/\r?\n/)) {
    const title = /^\s*\[([^\]]*)\]/.exec(line)?.[1].trim();
    if (title !== undefined) isWanted = title === section;
    const [, name = "", value = ""] = /^([\w-]+)\s*=(.*)/.exec(line) ?? [];
    if (isWanted && name !== "") values.set(name.toLowerCase(), value.trim());
  }
  return values;
}
