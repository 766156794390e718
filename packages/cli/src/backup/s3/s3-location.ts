/** Opens the locations `s3://bucket/prefix/` and `s3://bucket/prefix/name`. */
import { CliError } from "../../errors.ts";
import type { World } from "../../world.ts";
import type { BackupStore } from "../backup-store.ts";
import { createS3Client, describeSdkError } from "./s3-client.ts";
import { readS3Settings } from "./s3-settings.ts";
import { S3Store } from "./s3-store.ts";

/** Accepts the same bucket names as the AWS CLI, except "." and "..", which a URL's path cannot hold. Each store has its own rules. */
const ADDRESS = /^s3:\/\/(?!\.\.?(?:\/|$))([\w.-]{1,255})(?:\/(.*))?$/;

/** Missing credentials end a command at its start. Once it has had some, they are an outage that a schedule retries. */
const hadCredentials = new WeakSet<World>();

/** A bare bucket, or a path that ends with a slash, is a folder. @throws CliError badArgument, unreachable */
export async function s3Location(
  world: World,
  text: string,
): Promise<{ readonly store: BackupStore; readonly name: string | null }> {
  const match = ADDRESS.exec(text);
  if (match === null) {
    throw new CliError(
      "badArgument",
      `${text} is not a valid S3 location: it must be s3://bucket/prefix/`,
    );
  }
  const [, bucket = "", path = ""] = match;
  const end = path.lastIndexOf("/") + 1;
  const settings = await readS3Settings();
  const { advice, hasFixedKeys, assumesRole, maxAttempts } = settings;
  const client = createS3Client(settings);
  try {
    const { expiration } = await client.config.credentials();
    // The SDK falls back on the profile's keys if it cannot read the lines about the role.
    if (assumesRole && expiration === undefined) throw new Error("its role was not assumed");
  } catch (error) {
    const code = hadCredentials.has(world) ? "unreachable" : "badArgument";
    throw new CliError(code, `no credentials for S3: ${advice} (${describeSdkError(error)})`);
  }
  hadCredentials.add(world);
  const prefix = path.slice(0, end);
  const store = new S3Store(client, { bucket, prefix, hasFixedKeys, maxAttempts });
  return { store, name: path.slice(end) || null };
}
