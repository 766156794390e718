/**
 * What a backup needs of S3, in memory. It checks each signature by the published rules (Signature Version 4), worked out here
 * anew, and the digest of each body. Against a real server: FERRITE_S3_ENDPOINT.
 */
import { createHash, createHmac } from "node:crypto";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

export const BUCKET = "backups";
export const ACCESS_KEY = "ferrite-test";
export const SECRET_KEY = "made-up-secret-key";
const PAGE = 2;

export class S3StandIn {
  readonly objects = new Map<string, Buffer>();
  readonly #uploads = new Map<string, Map<number, Buffer>>();
  readonly #server: Server;
  /** So many of the next requests are answered with 503. */
  failures = 0;
  /** So many of the next answers end in their middle, with this status. */
  cut = { count: 0, status: 200 };
  /** Half of an object comes, and then nothing. */
  breaksOff = false;

  private constructor() {
    this.#server = createServer((request, response) => {
      void this.#answer(request, response);
    });
  }

  static async start(): Promise<S3StandIn> {
    const standIn = new S3StandIn();
    await new Promise<void>((resolve) => standIn.#server.listen(0, "127.0.0.1", resolve));
    return standIn;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get openUploads(): number {
    return this.#uploads.size;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const pieces: Buffer[] = [];
    for await (const piece of request) pieces.push(piece as Buffer);
    const body = Buffer.concat(pieces);
    const refuse = (status: number, code: string): void => {
      response
        .writeHead(status)
        .end(`<Error><Code>${code}</Code><Message>no &amp; no</Message></Error>`);
    };
    if (this.failures > 0) {
      this.failures--;
      return refuse(503, "SlowDown");
    }
    if (this.cut.count > 0) {
      this.cut.count--;
      return breakOff(response, Buffer.from("<Answer></Answer>\n"), this.cut.status);
    }
    const url = new URL(request.url ?? "", this.endpoint);
    if (!isSigned(request, url, body)) return refuse(403, "SignatureDoesNotMatch");
    const [, bucket, ...path] = decodeURIComponent(url.pathname).split("/");
    if (bucket !== BUCKET) return refuse(404, "NoSuchBucket");
    const key = path.join("/");
    const { searchParams: query } = url;
    const upload = query.get("uploadId");
    switch (request.method) {
      case "GET":
        if (key === "") return void response.end(this.#list(query));
        if (!this.objects.has(key)) return refuse(404, "NoSuchKey");
        if (this.breaksOff) return breakOff(response, this.objects.get(key) ?? Buffer.alloc(0));
        return void response.end(this.objects.get(key));
      case "PUT":
        if (upload === null) this.objects.set(key, body);
        else this.#uploads.get(upload)?.set(Number(query.get("partNumber")), body);
        return void response.writeHead(200, { etag: `"${body.length}"` }).end();
      case "POST":
        if (upload === null) {
          const id = `upload-${this.#uploads.size}`;
          this.#uploads.set(id, new Map());
          return void response.end(`<X><UploadId>${id}</UploadId></X>`);
        }
        this.objects.set(key, Buffer.concat([...(this.#uploads.get(upload)?.values() ?? [])]));
        this.#uploads.delete(upload);
        return void response.end("<CompleteMultipartUploadResult/>");
      default:
        if (upload === null) this.objects.delete(key);
        else this.#uploads.delete(upload);
        return void response.writeHead(204).end();
    }
  }

  /** A page at a time, as a bucket with thousands does. */
  #list(query: URLSearchParams): string {
    const keys = [...this.objects.keys()].filter((key) =>
      key.startsWith(query.get("prefix") ?? ""),
    );
    const from = Number(query.get("continuation-token") ?? 0);
    const contents = keys
      .slice(from, from + PAGE)
      .map(
        (key) =>
          `<Contents><Key>${key}</Key><Size>${this.objects.get(key)?.length}</Size></Contents>`,
      );
    const more =
      from + PAGE < keys.length
        ? `<NextContinuationToken>${from + PAGE}</NextContinuationToken>`
        : "";
    return `<ListBucketResult>${contents.join("")}${more}</ListBucketResult>`;
  }
}

function breakOff(response: ServerResponse, bytes: Buffer, status = 200): void {
  response.writeHead(status, { "content-length": bytes.length });
  response.write(bytes.subarray(0, bytes.length / 2), () => response.destroy());
}

function isSigned(request: IncomingMessage, url: URL, body: Buffer): boolean {
  const authorization = request.headers.authorization ?? "";
  const [, scope = "", names = "", signature = ""] =
    /^AWS4-HMAC-SHA256 Credential=[^/]+\/([^,]+), SignedHeaders=([^,]+), Signature=(\w+)$/.exec(
      authorization,
    ) ?? [];
  const digest = createHash("sha256").update(body).digest("hex");
  if (request.headers["x-amz-content-sha256"] !== digest) return false;
  const headers = names.split(";").map((name) => `${name}:${String(request.headers[name])}\n`);
  const query = [...url.searchParams]
    .map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(value)}`)
    .toSorted();
  const canonical = [
    request.method,
    url.pathname,
    query.join("&"),
    headers.join(""),
    names,
    digest,
  ].join("\n");
  const time = String(request.headers["x-amz-date"]);
  const toSign = [
    "AWS4-HMAC-SHA256",
    time,
    scope,
    createHash("sha256").update(canonical).digest("hex"),
  ].join("\n");
  const key = scope
    .split("/")
    .reduce<string | Buffer>(
      (from, part) => createHmac("sha256", from).update(part).digest(),
      `AWS4${SECRET_KEY}`,
    );
  return createHmac("sha256", key).update(toSign).digest("hex") === signature;
}
