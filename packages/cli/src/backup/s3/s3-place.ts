/** `s3://bucket/prefix/` and `s3://bucket/prefix/name`. */
import { CliError } from "../../errors.ts";
import type { World } from "../../world.ts";
import type { BackupStore } from "../backup-store.ts";
import { S3Bucket } from "./s3-bucket.ts";
import { readS3Settings } from "./s3-settings.ts";
import { S3Store } from "./s3-store.ts";

const ADDRESS = /^s3:\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(?:\/(.*))?$/;

/** What ends with a slash, or names no more than a bucket, is a folder. @throws CliError badArgument */
export async function s3Place(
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
  const settings = await readS3Settings(world);
  const store = new S3Store(bucket, new S3Bucket(bucket, settings), path.slice(0, end));
  return { store, name: path.slice(end) || null };
}
