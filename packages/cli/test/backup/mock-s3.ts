/** The S3 requests that backups use, served from memory. It verifies signatures (Signature Version 4) and body digests. */
import { createHash, createHmac } from "node:crypto";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

export const BUCKET = "backups";
export const ACCESS_KEY = "ferrite-test";
export const SECRET_KEY = "made-up-secret-key";
/** A request to a subdomain of this name has its bucket in the host name. */
export const DOMAIN = "s3.localhost";
const PAGE = 2;

/** A reply that replaces the real one for the next `count` matching requests. */
interface Fault {
  /** Matched against the method, a space and the URL. */
  readonly request: RegExp;
  count: number;
  readonly status: number;
  readonly body: string;
  /** The connection closes in the middle of the body. */
  readonly breaksOff?: boolean;
}

export function errorXml(code: string): string {
  return `<Error><Code>${code}</Code><Message>no &amp; no</Message></Error>`;
}

export class MockS3 {
  readonly objects = new Map<string, Buffer>();
  /** The keys that a lifecycle rule has moved to a storage class that cannot be read. */
  readonly archived = new Set<string>();
  readonly #uploads = new Map<string, Map<number, Buffer>>();
  readonly #server: Server;
  readonly puts: { readonly sizeBytes: number; readonly hasChecksum: boolean }[] = [];
  lastHeaders: IncomingMessage["headers"] = {};
  fault: Fault | null = null;
  bucket: string = BUCKET;
  /** If set, a request that is signed for another region gets this status. */
  redirect: { readonly region: string; readonly status: number; count: number } | null = null;
  /** The connection of a download closes after this many bytes. */
  downloadBytesMax: number = Infinity;

  private constructor() {
    this.#server = createServer((request, response) => {
      void this.#respond(request, response);
    });
  }

  static async start(): Promise<MockS3> {
    const standIn = new MockS3();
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

  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const pieces: Buffer[] = [];
    for await (const piece of request) pieces.push(piece as Buffer);
    const body = Buffer.concat(pieces);
    const refuse = (status: number, code: string): void => {
      response.writeHead(status).end(errorXml(code));
    };
    this.lastHeaders = request.headers;
    if (this.#injectFault(request, response)) return;
    const url = new URL(request.url ?? "", this.endpoint);
    if (!isSigned(request, url, body)) return refuse(403, "SignatureDoesNotMatch");
    const { redirect } = this;
    if (redirect !== null && !request.headers.authorization!.includes(`/${redirect.region}/`)) {
      redirect.count++;
      response.setHeader("x-amz-bucket-region", redirect.region);
      return refuse(redirect.status, "PermanentRedirect");
    }
    const [subdomain, port] = (request.headers.host ?? "").split(`.${DOMAIN}:`);
    const fullPath = port === undefined ? url.pathname : `/${subdomain}${url.pathname}`;
    const [, bucket, ...path] = decodeURIComponent(fullPath).split("/");
    if (bucket !== this.bucket) return refuse(404, "NoSuchBucket");
    const key = path.join("/");
    const { searchParams: query } = url;
    const upload = query.get("uploadId");
    switch (request.method) {
      case "GET":
        if (key === "") return void response.end(this.#list(query));
        if (!this.objects.has(key)) return refuse(404, "NoSuchKey");
        if (this.archived.has(key)) return refuse(403, "InvalidObjectState");
        return this.#download(this.objects.get(key)!, request, response);
      case "PUT":
        this.puts.push({
          sizeBytes: body.length,
          hasChecksum:
            request.headers["content-md5"] === createHash("md5").update(body).digest("base64"),
        });
        this.archived.delete(key);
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
        return void response.end(
          "<CompleteMultipartUploadResult><ETag>1</ETag></CompleteMultipartUploadResult>",
        );
      default:
        if (upload === null) this.objects.delete(key);
        else this.#uploads.delete(upload);
        return void response.writeHead(204).end();
    }
  }

  #download(object: Buffer, { headers }: IncomingMessage, response: ServerResponse): void {
    const etag = `"${createHash("md5").update(object).digest("hex")}"`;
    if ((headers["if-match"] ?? etag) !== etag)
      return void response.writeHead(412).end(errorXml("PreconditionFailed"));
    const start = Number(/\d+/.exec(headers.range ?? "0")![0]);
    const body = object.subarray(start);
    if (start > 0)
      response.setHeader("content-range", `bytes ${start}-${object.length - 1}/${object.length}`);
    response.writeHead(start > 0 ? 206 : 200, { etag, "content-length": body.length });
    if (body.length <= this.downloadBytesMax) response.end(body);
    else response.write(body.subarray(0, this.downloadBytesMax), () => response.destroy());
  }

  #injectFault({ method, url }: IncomingMessage, response: ServerResponse): boolean {
    const { fault } = this;
    if (fault === null || fault.count === 0 || !fault.request.test(`${method} ${url}`))
      return false;
    fault.count--;
    const { status, body, breaksOff = false } = fault;
    response.writeHead(status, { "content-length": body.length });
    if (breaksOff) response.write(body.slice(0, body.length / 2), () => response.destroy());
    else response.end(body);
    return true;
  }

  /** Paginates, as a large bucket would. */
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
