/** Backups under one prefix of a bucket in S3 or a compatible store. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  AbortMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  S3ServiceException,
  type GetObjectCommandOutput,
  type S3Client,
} from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { CliError, badArgument } from "../../errors.ts";
import type { BackupStore, ReadBack, StoredFile } from "../backup-store.ts";
import {
  describeSdkError,
  reportedFailure,
  createS3Client,
  readS3Settings,
  type S3Settings,
} from "./s3-client.ts";
import type { World } from "../../world.ts";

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
    throw badArgument(`${text} is not a valid S3 location: it must be s3://bucket/prefix/`);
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

export const PART_BYTES_MIN: number = 8 * 1024 * 1024;
/** Half of the 10,000 parts that S3 allows, so a file may be twice as large as expected. */
const PARTS_PLANNED = 5000;
/** The start of a download that is checked for an error document. No backup file begins like one. */
const CHECKED_BYTES = 1024;
/** The pause before a download is resumed grows by this much with each attempt. */
const RESUME_DELAY_MS = 100;
const EXPECTED_BYTES_DEFAULT: number = 256 * 1024 ** 3;

export interface S3StoreOptions extends Pick<S3Settings, "hasFixedKeys" | "maxAttempts"> {
  readonly bucket: string;
  /** Empty, or ending with a slash. */
  readonly prefix: string;
}

export class S3Store implements BackupStore {
  readonly showsUnverified = true;
  readonly #client: S3Client;
  readonly #options: S3StoreOptions;

  constructor(client: S3Client, options: S3StoreOptions) {
    this.#client = client;
    this.#options = options;
  }

  pathOf(name: string): string {
    return `s3://${this.#options.bucket}/${this.#options.prefix}${name}`;
  }

  subfolder(name: string): BackupStore {
    const prefix = `${this.#options.prefix}${name}/`;
    return new S3Store(this.#client, { ...this.#options, prefix });
  }

  async list(): Promise<readonly StoredFile[]> {
    const { bucket, prefix } = this.#options;
    const files: StoredFile[] = [];
    const usedTokens = new Set<string>();
    let token: string | undefined;
    for (;;) {
      const command = new ListObjectsV2Command({
        Bucket: bucket,
        Prefix: prefix,
        Delimiter: "/",
        ContinuationToken: token,
      });
      const page = await this.#reply("", this.#client.send(command));
      for (const { Key = "", Size = 0 } of page.Contents ?? []) {
        files.push({ name: Key.slice(prefix.length), sizeBytes: Size });
      }
      token = page.NextContinuationToken ?? "";
      if (!(page.IsTruncated ?? token !== "")) return files;
      // With a partial listing, a restore would take an old backup for the newest.
      if (token === "" || usedTokens.has(token)) {
        throw new CliError(
          "unreachable",
          `${this.pathOf("")}: S3 returned an incomplete listing without a new continuation token`,
        );
      }
      usedTokens.add(token);
    }
  }

  async write(
    name: string,
    pieces: AsyncIterable<Buffer>,
    expectedBytes: number = EXPECTED_BYTES_DEFAULT,
    readBack?: ReadBack,
  ): Promise<number> {
    let sizeBytes = 0;
    let sourceError: unknown;
    const source = (async function* (): AsyncGenerator<Buffer, void> {
      try {
        for await (const piece of pieces) {
          sizeBytes += piece.length;
          yield piece;
        }
      } catch (error) {
        sourceError = error;
        throw error;
      }
    })();
    const upload = new Upload({
      client: this.#client,
      // Nothing reads ahead, so no request to the node is pending when an upload fails.
      params: { ...this.#object(name), Body: ReadableStream.from(source) },
      queueSize: 1,
      // Cloudflare R2 requires parts of one size.
      partSize: Math.max(PART_BYTES_MIN, Math.ceil(expectedBytes / PARTS_PLANNED)),
      // If the SDK's own cleanup failed, its error would replace the original one.
      leavePartsOnError: true,
    });
    try {
      await upload.done();
    } catch (error) {
      const failure = sourceError instanceof Error ? sourceError : this.#failure(name, error);
      failure.message += await this.#abort(name, upload.uploadId);
      throw failure;
    } finally {
      await source.return();
    }
    await readBack?.(this.read(name));
    return sizeBytes;
  }

  /** An interrupted download continues where it stopped, provided that the object is still the same. It ends when `maxAttempts` in a row add nothing. */
  async *read(name: string): AsyncGenerator<Buffer> {
    let first: GetObjectCommandOutput | undefined;
    let doneBytes = 0;
    for (let attempts = 1; ; attempts++) {
      const rest = doneBytes === 0 ? {} : { Range: `bytes=${doneBytes}-`, IfMatch: first!.ETag };
      const command = new GetObjectCommand({ ...this.#object(name), ...rest });
      const reply = await this.#reply(name, this.#client.send(command));
      if (doneBytes === 0) first = reply;
      try {
        for await (const piece of checkedBody(reply, doneBytes, first!.ETag)) {
          doneBytes += piece.length;
          attempts = 0;
          yield piece;
        }
        return;
      } catch (error) {
        if (doneBytes > 0 && doneBytes === first!.ContentLength) return;
        if (attempts >= this.#options.maxAttempts) {
          const text = `the transfer from S3 was interrupted: ${describeSdkError(error)}`;
          throw new CliError("unreachable", `${this.pathOf(name)}: ${text}`);
        }
      }
      await sleep(attempts * RESUME_DELAY_MS);
    }
  }

  async remove(name: string): Promise<void> {
    await this.#reply(name, this.#client.send(new DeleteObjectCommand(this.#object(name))));
  }

  #object(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#options.bucket, Key: `${this.#options.prefix}${name}` };
  }

  /** Deletes the parts of a failed upload, which would be billed. Returns a note for the error message if they may remain. */
  async #abort(name: string, uploadId: string | undefined): Promise<string> {
    if (uploadId === undefined) return "";
    try {
      await this.#client.send(
        new AbortMultipartUploadCommand({ ...this.#object(name), UploadId: uploadId }),
      );
      return "";
    } catch (error) {
      return `; the uploaded parts could not be deleted: ${describeSdkError(error)}`;
    }
  }

  #reply<Reply>(name: string, request: Promise<Reply>): Promise<Reply> {
    return request.catch((error: unknown) => Promise.reject(this.#failure(name, error)));
  }

  #failure(name: string, error: unknown): CliError {
    const text = `${this.pathOf(name)}: ${describeSdkError(error)}`;
    if (!(error instanceof S3ServiceException)) return new CliError("unreachable", text);
    if (error.name === "ExpiredToken" && this.#options.hasFixedKeys) {
      // This code ends `--every` and `--archive`, whose retries could never succeed.
      return badArgument(
        `${text}; credentials in environment variables cannot be renewed, so use a role or a profile`,
      );
    }
    if (error.name === "InvalidObjectState") {
      return new CliError("archived", `${text}; a lifecycle rule has archived this object`);
    }
    return new CliError(error.$metadata.httpStatusCode === 404 ? "notFound" : "refused", text);
  }
}

/** Yields the body of a reply that must continue the object with this ETag at `startBytes`. */
async function* checkedBody(
  { Body, ETag, ContentRange }: GetObjectCommandOutput,
  startBytes: number,
  expectedTag: string | undefined,
): AsyncGenerator<Buffer> {
  const continues =
    ETag === expectedTag && ContentRange?.startsWith(`bytes ${startBytes}-`) === true;
  let isEmpty = true;
  for await (const piece of Body as AsyncIterable<Buffer>) {
    if (startBytes > 0 && !continues) throw new Error("the store did not continue it");
    const failure =
      isEmpty && startBytes === 0
        ? reportedFailure(piece.toString("utf8", 0, CHECKED_BYTES))
        : null;
    if (failure !== null) throw new Error(failure);
    isEmpty = false;
    yield piece;
  }
  // An object that is really empty has an ETag.
  if (isEmpty && (ETag === undefined || startBytes > 0)) throw new Error("the reply is empty");
}
