/**
 * Backups in S3. Against a real server, such as MinIO with a bucket "backups":
 * FERRITE_S3_ENDPOINT=http://127.0.0.1:9000 AWS_ACCESS_KEY_ID=... AWS_SECRET_ACCESS_KEY=... pnpm vitest run packages/cli/test/backup/s3.test.ts
 */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { firstText } from "../../src/backup/s3/s3-answer.ts";
import { S3Bucket } from "../../src/backup/s3/s3-bucket.ts";
import { sectionOf } from "../../src/backup/s3/s3-settings.ts";
import { PART_BYTES, S3Store } from "../../src/backup/s3/s3-store.ts";
import { createAuthority, issueNodeCertificate } from "../../src/certs/index.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";
import { ACCESS_KEY, BUCKET, S3StandIn, SECRET_KEY } from "./s3-stand-in.ts";

const PREFIX = `test-${randomBytes(4).toString("hex")}/a b+c/`;
const { FERRITE_S3_ENDPOINT: realEndpoint } = process.env;

let standIn: S3StandIn;
let node: OneNode;
let environment: Record<string, string> = {};

function storeWith(secretAccessKey: string, endpoint?: string): S3Store {
  const settings = {
    accessKeyId: environment["AWS_ACCESS_KEY_ID"] ?? "",
    secretAccessKey,
    sessionToken: null,
    region: "us-east-1",
    endpoint: endpoint ?? environment["AWS_ENDPOINT_URL"] ?? null,
  };
  return new S3Store(BUCKET, new S3Bucket(BUCKET, settings, 1), PREFIX);
}

beforeAll(async () => {
  standIn = await S3StandIn.start();
  const isReal = realEndpoint !== undefined;
  environment = {
    AWS_ENDPOINT_URL: realEndpoint ?? standIn.endpoint,
    AWS_ACCESS_KEY_ID: (isReal ? process.env["AWS_ACCESS_KEY_ID"] : undefined) ?? ACCESS_KEY,
    AWS_SECRET_ACCESS_KEY:
      (isReal ? process.env["AWS_SECRET_ACCESS_KEY"] : undefined) ?? SECRET_KEY,
  };
  node = await OneNode.start();
});

afterAll(async () => {
  const store = storeWith(environment["AWS_SECRET_ACCESS_KEY"] ?? "");
  for (const { name } of await store.list()) await store.remove(name);
  await node.stop();
  await standIn.close();
});

async function read(store: S3Store, name: string): Promise<Buffer> {
  const pieces: Buffer[] = [];
  for await (const piece of store.read(name)) pieces.push(piece);
  return Buffer.concat(pieces);
}

async function* piecesOf(bytes: Buffer, length = 1_000_003): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += length)
    yield await Promise.resolve(bytes.subarray(at, at + length));
}

it("keeps the newest backups in a bucket, and verifies one from there", async () => {
  const place = `s3://${BUCKET}/${PREFIX}`;
  for (let count = 0; count < 4; count++) {
    await node.run(["user", "set", `user${count}`, "on", "--port", node.port]);
    const args = ["backup", place, "--keep", "3", "--json", "--port", node.port];
    const { errors, printed } = await node.run(args, { environment });
    expect(errors).toBe("");
    const { path, removed } = JSON.parse(printed[0] ?? "") as { path: string; removed: string[] };
    expect(removed).toHaveLength(count < 3 ? 0 : 1);
    const verified = await node.run(["backup", "verify", path], { environment });
    expect(verified.printed).toContain("intact: the backup can be restored");
  }
});

it("writes large ones in parts, and none that is not complete", async () => {
  const store = storeWith(environment["AWS_SECRET_ACCESS_KEY"] ?? "");
  const bytes = randomBytes(2 * PART_BYTES + 12_345);
  expect(await store.write("large", piecesOf(bytes))).toBe(bytes.length);
  expect((await read(store, "large")).equals(bytes)).toBe(true);

  const broken = async function* (): AsyncGenerator<Buffer> {
    yield* piecesOf(bytes.subarray(0, PART_BYTES + 1));
    throw new Error("the node is gone");
  };
  await expect(store.write("half", broken())).rejects.toThrow("the node is gone");
  expect((await store.list()).map(({ name }) => name)).not.toContain("half");
  expect(standIn.openUploads).toBe(0);
});

it("tells refusals in the words of the store", async () => {
  await expect(storeWith("wrong").list()).rejects.toThrow("SignatureDoesNotMatch");
  const store = storeWith(environment["AWS_SECRET_ACCESS_KEY"] ?? "");
  await expect(read(store, "nothing")).rejects.toThrow("NoSuchKey");
  const { errors } = await node.run(["backup", `s3://${BUCKET}/`, "--port", node.port]);
  expect(errors).toContain("no credentials for S3: set AWS_ACCESS_KEY_ID");
});

it("sends nothing to a store whose certificate is not trusted, whatever the environment says", async () => {
  const issued = await issueNodeCertificate(await createAuthority(), { name: "store" });
  let requestCount = 0;
  const impostor = createServer(
    { cert: issued.certificatePem, key: issued.privateKeyPem },
    (_, answer) => {
      requestCount++;
      answer.end();
    },
  );
  await once(impostor.listen(0, "127.0.0.1"), "listening");
  vi.stubEnv("NODE_TLS_REJECT_UNAUTHORIZED", "0");
  onTestFinished(() => {
    vi.unstubAllEnvs();
    impostor.close();
  });
  const store = storeWith(
    SECRET_KEY,
    `https://127.0.0.1:${(impostor.address() as AddressInfo).port}`,
  );
  await expect(store.write("all", piecesOf(Buffer.from("x")))).rejects.toThrow("certificate");
  expect(requestCount).toBe(0);
});

it.skipIf(realEndpoint !== undefined)("tries again when the store is busy", async () => {
  const store = storeWith(SECRET_KEY);
  standIn.failures = 3;
  expect(await store.write("late", piecesOf(Buffer.from("x")))).toBe(1);
  standIn.failures = 100;
  await expect(store.write("never", piecesOf(Buffer.from("x")))).rejects.toThrow("SlowDown");
  standIn.failures = 0;
});

it.skipIf(realEndpoint !== undefined).each([200, 503])(
  "tries again when an answer of %i ends in its middle",
  async (status) => {
    const store = storeWith(SECRET_KEY);
    standIn.cut = { count: 2, status };
    expect(await store.write("cut", piecesOf(Buffer.alloc(PART_BYTES + 1)))).toBe(PART_BYTES + 1);
    standIn.cut = { count: 2, status };
    expect(await store.list()).toContainEqual({ name: "cut", sizeBytes: PART_BYTES + 1 });
    standIn.cut = { count: 100, status };
    // Any other error would end `--every` and `--archive`.
    await expect(store.list()).rejects.toMatchObject({ name: "CliError", code: "unreachable" });
    standIn.cut.count = 0;
  },
);

it.skipIf(realEndpoint !== undefined)(
  "says that the store broke off, and not that a backup is damaged",
  async () => {
    const store = storeWith(SECRET_KEY);
    await store.write("whole", piecesOf(randomBytes(100_000)));
    standIn.breaksOff = true;
    await expect(read(store, "whole")).rejects.toThrow(
      "whole: the transfer from S3 was interrupted",
    );
    standIn.breaksOff = false;
  },
);

it.skipIf(realEndpoint !== undefined)(
  "archives the log with credentials that were renewed",
  async () => {
    const file = join(node.directory, "credentials");
    const renew = (secret: string): void => {
      writeFileSync(
        `${file}.new`,
        `[default]\naws_access_key_id=${ACCESS_KEY}\naws_secret_access_key=${secret}\n`,
      );
      renameSync(`${file}.new`, file);
    };
    renew("expired");
    const world = new FakeWorld();
    world.environment = { AWS_ENDPOINT_URL: standIn.endpoint, AWS_SHARED_CREDENTIALS_FILE: file };
    const ended = run(
      ["backup", `s3://${BUCKET}/renewed/`, "--archive", "1s", "--port", node.port],
      world,
    );
    await expect.poll(() => world.errors).toContain("SignatureDoesNotMatch");
    renew(SECRET_KEY);
    const namesAfterWrite = async (): Promise<string> => {
      await askNode(node.port, ["INCR", "count"]);
      return [...standIn.objects.keys()].join(" ");
    };
    await expect.poll(namesAfterWrite).toMatch(/renewed\/\S+\.part/);
    world.fakeProcess.emit("SIGTERM");
    expect(await ended).toBe(0);
  },
);

it("leaves entities as they are that XML does not have", () => {
  expect(firstText("<Key>a&amp;&constructor;</Key>", "Key")).toBe("a&&constructor;");
});

it("reads profiles as people write them", () => {
  const text =
    "[default]\r\naws_access_key_id = A\r\n[profile  b]\r\nregion=eu\r\n s3 =\r\n   x = 1\r\n";
  expect(Object.fromEntries(sectionOf(text, "default"))).toEqual({ aws_access_key_id: "A" });
  expect(Object.fromEntries(sectionOf(text, "profile  b"))).toEqual({ region: "eu" });
});
