/** Backups in a bucket of S3, or of what speaks its protocol. */
import { CliError } from "../../errors.ts";
import type { BackupStore, StoredFile } from "../backup-store.ts";
import { elementsOf, firstText } from "./s3-answer.ts";
import type { S3Bucket } from "./s3-bucket.ts";

/** The smallest part that all stores take is 5 MiB. */
export const PART_BYTES: number = 8 * 1024 * 1024;
/** S3 takes 10,000 parts: they double in size after each thousand, which makes 8 TB. */
const PARTS_OF_ONE_SIZE = 1000;

export class S3Store implements BackupStore {
  readonly #bucket: S3Bucket;
  readonly #name: string;
  /** Empty, or with a slash at its end. */
  readonly #prefix: string;

  constructor(name: string, bucket: S3Bucket, prefix: string) {
    this.#name = name;
    this.#bucket = bucket;
    this.#prefix = prefix;
  }

  pathOf(name: string): string {
    return `s3://${this.#name}/${this.#prefix}${name}`;
  }

  async list(): Promise<readonly StoredFile[]> {
    const files: StoredFile[] = [];
    let token: string | null = null;
    do {
      const { text } = await this.#bucket.ask({
        method: "GET",
        key: "",
        query: {
          "list-type": "2",
          prefix: this.#prefix,
          delimiter: "/",
          ...(token === null ? {} : { "continuation-token": token }),
        },
      });
      for (const contents of elementsOf(text, "Contents")) {
        const name = (firstText(contents, "Key") ?? "").slice(this.#prefix.length);
        files.push({ name, sizeBytes: Number(firstText(contents, "Size")) });
      }
      token = firstText(text, "NextContinuationToken");
    } while (token !== null);
    return files;
  }

  /** An object is there when it is complete, and not before. */
  async write(name: string, pieces: AsyncIterable<Buffer>): Promise<number> {
    const key = `${this.#prefix}${name}`;
    const upload = new Upload(this.#bucket, key);
    try {
      let waiting: Buffer[] = [];
      let waitingBytes = 0;
      for await (const piece of pieces) {
        waiting.push(piece);
        waitingBytes += piece.length;
        if (waitingBytes < upload.nextPartBytes) continue;
        await upload.add(Buffer.concat(waiting));
        waiting = [];
        waitingBytes = 0;
      }
      return await upload.finish(Buffer.concat(waiting));
    } catch (error) {
      await upload.abort();
      throw error;
    }
  }

  async *read(name: string): AsyncGenerator<Buffer> {
    const answer = await this.#bucket.open({ method: "GET", key: `${this.#prefix}${name}` });
    try {
      for await (const piece of answer.body ?? []) yield Buffer.from(piece);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new CliError(
        "unreachable",
        `${this.pathOf(name)}: the transfer from S3 was interrupted: ${why}`,
        {
          cause: error,
        },
      );
    }
  }

  async remove(name: string): Promise<void> {
    await this.#bucket.ask({ method: "DELETE", key: `${this.#prefix}${name}` });
  }
}

/** One object, in one request when it is small, else in parts. */
class Upload {
  readonly #bucket: S3Bucket;
  readonly #key: string;
  readonly #tags: string[] = [];
  #id: string | null = null;
  #sizeBytes = 0;

  constructor(bucket: S3Bucket, key: string) {
    this.#bucket = bucket;
    this.#key = key;
  }

  get nextPartBytes(): number {
    return PART_BYTES * 2 ** Math.floor(this.#tags.length / PARTS_OF_ONE_SIZE);
  }

  async add(body: Buffer): Promise<void> {
    this.#id ??= await this.#begin();
    const query = { partNumber: String(this.#tags.length + 1), uploadId: this.#id };
    const answer = await this.#bucket.ask({ method: "PUT", key: this.#key, query, body });
    this.#tags.push(answer.headers.get("etag") ?? "");
    this.#sizeBytes += body.length;
  }

  async finish(rest: Buffer): Promise<number> {
    if (this.#id === null) {
      await this.#bucket.ask({ method: "PUT", key: this.#key, body: rest });
      return rest.length;
    }
    if (rest.length > 0) await this.add(rest);
    const parts = this.#tags.map(
      (tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${tag}</ETag></Part>`,
    );
    const body = Buffer.from(
      `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`,
    );
    const query = { uploadId: this.#id };
    const { text } = await this.#bucket.ask({ method: "POST", key: this.#key, query, body });
    // It may say 200 before it knows, and tell a failure behind that.
    if (!text.includes("<Error>")) return this.#sizeBytes;
    throw new CliError("refused", `${this.#key}: ${firstText(text, "Message") ?? "not stored"}`);
  }

  /** What is there of it would be paid for. */
  async abort(): Promise<void> {
    if (this.#id === null) return;
    const query = { uploadId: this.#id };
    await this.#bucket.ask({ method: "DELETE", key: this.#key, query }).catch((error: unknown) => {
      // What made the upload fail is told; buckets have rules for parts that stay.
      if (!(error instanceof CliError)) throw error;
    });
  }

  async #begin(): Promise<string> {
    const answer = await this.#bucket.ask({
      method: "POST",
      key: this.#key,
      query: { uploads: "" },
    });
    const id = firstText(answer.text, "UploadId");
    if (id !== null) return id;
    throw new CliError("refused", `${this.#key}: S3 did not start a multipart upload`);
  }
}
