/** Tests that the S3 client meets the requirements of S3 and compatible stores, and how it handles their failures. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import type { BackupStore } from "../../src/backup/backup-store.ts";
import { PART_BYTES_MIN } from "../../src/backup/s3/s3-store.ts";
import { createAuthority, issueNodeCertificate } from "../../src/certs/index.ts";
import { KEYS, piecesOf, setVariables, startS3 } from "./s3-fixture.ts";
import { errorXml } from "./mock-s3.ts";

const THREE_PARTS = randomBytes(2 * PART_BYTES_MIN + 123);
const TWO_PARTS = THREE_PARTS.subarray(0, PART_BYTES_MIN + 1);
const SMALL = THREE_PARTS.subarray(0, 1000);
const COMPLETE = /^POST .*uploadId/;
const DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n';
const INVALID_PART = "<Error><Code>InvalidPart</Code><UploadId>1</UploadId><ETag>1</ETag></Error>";
/** Response bodies that indicate a failure even when the HTTP status is 200. */
const FAILURES = [
  errorXml("InternalError"),
  `${DECLARATION}${errorXml("InternalError")}\n`,
  "<!DOCTYPE html>\n<html><body>Please log in</body></html>",
];

function write(store: BackupStore, bytes: Buffer): Promise<number> {
  return store.write("file", piecesOf(bytes), bytes.length);
}

it.each([
  [THREE_PARTS.length, [PART_BYTES_MIN, PART_BYTES_MIN, 123]],
  [10_000 * PART_BYTES_MIN, [2 * PART_BYTES_MIN, 123]],
])(
  "a multipart upload uses equal parts, except for the last, whose size is chosen for an expected total of %i bytes",
  async (expectedBytes, sizes) => {
    const { s3, open } = await startS3();
    const store = await open();
    expect(await store.write("file", piecesOf(THREE_PARTS), expectedBytes)).toBe(
      THREE_PARTS.length,
    );
    expect(s3.puts.map(({ sizeBytes }) => sizeBytes)).toEqual(sizes);
    expect((await buffer(store.read("file"))).equals(THREE_PARTS)).toBe(true);
  },
);

it("every uploaded object and part carries the checksum that S3 Object Lock requires", async () => {
  const { s3, open } = await startS3();
  for (const bytes of [SMALL, TWO_PARTS]) await write(await open(), bytes);
  expect(s3.puts.map(({ hasChecksum }) => hasChecksum)).toEqual([true, true, true]);
});

it.each([
  ["an empty 200 reply to CompleteMultipartUpload", COMPLETE, 200, ""],
  ["a 200 reply with only padding", COMPLETE, 200, "   "],
  ["a 200 reply that ends after the XML declaration", COMPLETE, 200, `${DECLARATION}  `],
  ["a 200 reply with InternalError", COMPLETE, 200, errorXml("InternalError")],
  ["a 200 reply with InternalError and a newline", COMPLETE, 200, `${errorXml("InternalError")}\n`],
  ["a 200 reply with an error that contains an ETag", COMPLETE, 200, `${INVALID_PART}\n`],
  [
    "a 200 reply that ends after the ETag",
    COMPLETE,
    200,
    "<CompleteMultipartUploadResult><ETag>1</ETag>",
  ],
  [
    "a 200 reply with an error that contains an upload ID",
    /^POST .*uploads/,
    200,
    `${INVALID_PART}\n`,
  ],
  ["400 RequestTimeout", /^PUT .*partNumber=2/, 400, errorXml("RequestTimeout")],
  ["a reply without an upload ID", /^POST .*uploads/, 200, ""],
  ["503 SlowDown", /^POST .*uploads/, 503, errorXml("SlowDown")],
  ["a proxy's error page", /^POST .*uploads/, 520, "<html><hr>Unknown error</html>"],
])(
  "a multipart upload retries after %s, and fails if the fault persists",
  async (_, request, status, body) => {
    const { s3, open } = await startS3();
    const store = await open();
    s3.fault = { request, status, body, count: 3 };
    await expect(write(store, TWO_PARTS)).rejects.toMatchObject({ name: "CliError" });
    expect([s3.objects.size, s3.openUploads, s3.fault.count]).toEqual([0, 0, 1]);
    await write(store, TWO_PARTS);
    expect((await buffer(store.read("file"))).equals(TWO_PARTS)).toBe(true);
  },
);

it.each([
  ["<html></html>", "S3 replied with a web page"],
  [errorXml("InternalError"), "S3 replied with the error InternalError"],
  ["", "S3 did not confirm the upload"],
])(
  "a single-request upload fails if S3 replies with status 200 and the body %j",
  async (body, message) => {
    const { s3, open } = await startS3();
    s3.fault = { request: /^PUT/, status: 200, body, count: Infinity };
    await expect(write(await open(), SMALL)).rejects.toThrow(message);
  },
);

async function* failingSource(): AsyncGenerator<Buffer> {
  yield* piecesOf(TWO_PARTS);
  throw new Error("the node is gone");
}

it("an upload whose data source fails deletes the uploaded parts, and reports both errors if the deletion fails too", async () => {
  const { s3, open } = await startS3();
  const store = await open();
  await expect(store.write("file", failingSource(), 0)).rejects.toThrow(/^the node is gone$/);
  expect([s3.puts.length, s3.objects.size, s3.openUploads]).toEqual([1, 0, 0]);
  s3.fault = { request: /^DELETE/, status: 403, body: errorXml("AccessDenied"), count: 1 };
  await expect(store.write("file", failingSource(), 0)).rejects.toThrow(
    "the node is gone; the uploaded parts could not be deleted: AccessDenied",
  );
});

function listing(truncated: string, token: string): string {
  const flag = truncated === "" ? "" : `<IsTruncated>${truncated}</IsTruncated>`;
  return `<ListBucketResult>${flag}<NextContinuationToken>${token}</NextContinuationToken></ListBucketResult>`;
}

it.each(["false", ""])(
  "a bucket listing ends at an empty continuation token when IsTruncated is %j",
  async (truncated) => {
    const { s3, open } = await startS3();
    s3.fault = { request: /^GET/, status: 200, body: listing(truncated, ""), count: 10 };
    expect(await (await open()).list()).toEqual([]);
    expect(s3.fault.count).toBe(9);
  },
);

it.each(["", "same"])(
  "a bucket listing fails as incomplete if every reply is truncated and has the continuation token %j",
  async (token) => {
    const { s3, open } = await startS3();
    s3.fault = { request: /^GET/, status: 200, body: listing("true", token), count: 10 };
    await expect((await open()).list()).rejects.toThrow("incomplete listing");
  },
);

const NOT_LISTINGS = [
  ...FAILURES,
  "",
  " \n",
  DECLARATION,
  "upstream connect error",
  "<ListBucketResult><Name>backups</Name>",
  "<ListBucketResult><Contents><Key>a</Key><Size>1</Size></Contents>",
];

describe.each([
  ["first", /^GET (?!.*continuation-token)/],
  ["second", /^GET .*continuation-token=2/],
  ["last", /^GET .*continuation-token=4/],
])("the %s page of a paginated bucket listing", (_, request) => {
  it.each(NOT_LISTINGS)(
    "is requested again after the invalid reply %j, and the listing fails if the fault persists",
    async (body) => {
      const { s3, open } = await startS3();
      const store = await open();
      const names = ["a", "b", "c", "d", "newest"];
      for (const name of names) await store.write(name, piecesOf(SMALL), SMALL.length);
      s3.fault = { request, status: 200, body, count: 3 };
      await expect(store.list()).rejects.toMatchObject({ name: "CliError", code: "unreachable" });
      expect((await store.list()).map(({ name }) => name)).toEqual(names);
    },
  );
});

it.each([
  '<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"/>',
  `${DECLARATION}<!-- empty -->\n<ListObjectsV2Output><KeyCount>0</KeyCount></ListObjectsV2Output>\n`,
])("the reply %j is accepted as an empty bucket listing", async (body) => {
  const { s3, open } = await startS3();
  s3.fault = { request: /^GET/, status: 200, body, count: Infinity };
  expect(await (await open()).list()).toEqual([]);
});

it.each(["", "2"])(
  "a bucket listing fails as incomplete if its second page is truncated and has the empty or repeated continuation token %j",
  async (token) => {
    const { s3, open } = await startS3();
    const store = await open();
    for (const name of ["a", "b", "c"]) await store.write(name, piecesOf(SMALL), SMALL.length);
    s3.fault = { request: /token=2/, status: 200, body: listing("true", token), count: 10 };
    await expect(store.list()).rejects.toThrow("incomplete listing");
  },
);

it.each(FAILURES)(
  "a deletion fails if S3 replies with status 200 and the body %j",
  async (body) => {
    const { s3, open } = await startS3();
    const store = await open();
    await write(store, SMALL);
    s3.fault = { request: /^DELETE/, status: 200, body, count: 5 };
    await expect(store.remove("file")).rejects.toMatchObject({ code: "unreachable" });
    await expect(store.write("other", failingSource(), 0)).rejects.toThrow("could not be deleted");
    await store.remove("file");
    expect(s3.objects.size).toBe(0);
  },
);

it("a deletion succeeds without a retry if S3 replies with status 200 and an empty body", async () => {
  const { s3, open } = await startS3();
  s3.fault = { request: /^DELETE/, status: 200, body: "", count: 2 };
  await (await open()).remove("file");
  expect(s3.fault.count).toBe(1);
});

it.each([...FAILURES, ""])(
  "a download fails if S3 replies with status 200 and the body %j instead of the object",
  async (body) => {
    const { s3, open } = await startS3();
    s3.fault = { request: /^GET/, status: 200, body, count: Infinity };
    await expect(buffer((await open()).read("file"))).rejects.toMatchObject({
      code: "unreachable",
    });
  },
);

it.each([200, 503])(
  "a bucket listing is retried when the connection breaks in the middle of a reply with status %i",
  async (status) => {
    const { s3, open } = await startS3();
    const store = await open();
    await write(store, SMALL);
    s3.fault = { request: /^GET/, status, body: listing("", ""), count: 3, breaksOff: true };
    // The code must be "unreachable": any other kind of error would make `ferrite backup --every` and `--archive` exit.
    await expect(store.list()).rejects.toMatchObject({ name: "CliError", code: "unreachable" });
    expect(await store.list()).toEqual([{ name: "file", sizeBytes: SMALL.length }]);
  },
);

it("a download that keeps breaking off is reported as an interrupted transfer, not as a corrupt backup", async () => {
  const { s3, open } = await startS3();
  s3.fault = { request: /^GET/, status: 200, body: "contents", count: Infinity, breaksOff: true };
  await expect(buffer((await open()).read("file"))).rejects.toThrow(
    "file: the transfer from S3 was interrupted",
  );
});

it("a download that makes progress resumes with Range requests, even after more interruptions than the retry limit", async () => {
  const { s3, open } = await startS3();
  const store = await open();
  await write(store, TWO_PARTS);
  s3.downloadBytesMax = 1_000_000;
  expect((await buffer(store.read("file"))).equals(TWO_PARTS)).toBe(true);
  expect(s3.lastHeaders.range).toMatch(/^bytes=\d+-$/);
});

it("an interrupted download fails instead of resuming if the object has been overwritten in the meantime", async () => {
  const { s3, open } = await startS3();
  const store = await open();
  await write(store, SMALL);
  s3.downloadBytesMax = 100;
  const pieces = store.read("file")[Symbol.asyncIterator]();
  await pieces.next();
  await write(store, THREE_PARTS.subarray(1, 1001));
  await expect(pieces.next()).rejects.toThrow("PreconditionFailed");
});

it.each([301, 307, 400])(
  "the S3 client follows a redirect with status %i to the bucket's region, and sends later requests there directly",
  async (status) => {
    const { s3, open } = await startS3();
    s3.redirect = { region: "eu-north-1", status, count: 0 };
    const store = await open();
    await write(store, TWO_PARTS);
    expect(await store.list()).toEqual([{ name: "file", sizeBytes: TWO_PARTS.length }]);
    expect(s3.redirect.count).toBe(1);
  },
);

it("the S3 client reports a missing object as notFound, and passes on S3's error message for a wrong signature", async () => {
  const { open } = await startS3();
  await expect(buffer((await open()).read("nothing"))).rejects.toMatchObject({ code: "notFound" });
  setVariables({ AWS_SECRET_ACCESS_KEY: "wrong" });
  await expect((await open()).list()).rejects.toThrow("SignatureDoesNotMatch: no & no");
});

it("the S3 client sends no request to a server with an untrusted certificate, even with NODE_TLS_REJECT_UNAUTHORIZED=0", async () => {
  const issued = await issueNodeCertificate(await createAuthority(), { name: "store" });
  let requestCount = 0;
  const impostor = createServer(
    { cert: issued.certificatePem, key: issued.privateKeyPem },
    (_, response) => {
      requestCount++;
      response.end();
    },
  );
  await once(impostor.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void impostor.close());
  const { open } = await startS3({
    ...KEYS,
    NODE_TLS_REJECT_UNAUTHORIZED: "0",
    AWS_ENDPOINT_URL: `https://127.0.0.1:${(impostor.address() as AddressInfo).port}`,
  });
  await expect(write(await open(), SMALL)).rejects.toThrow("certificate");
  expect(requestCount).toBe(0);
});
