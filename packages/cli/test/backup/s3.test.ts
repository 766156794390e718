/** Tests the backup commands against a mock S3 server. test/e2e/backup-s3.test.ts runs them against a real S3-compatible server. */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { run } from "../../src/program.ts";
import { OneNode } from "../user/one-node.ts";
import { askNode } from "./ask-node.ts";
import { KEYS, LOCATION, setVariables, startS3 } from "./s3-fixture.ts";
import { ACCESS_KEY, errorXml, SECRET_KEY } from "./mock-s3.ts";

let node: OneNode;
beforeAll(async () => {
  node = await OneNode.start();
});
afterAll(() => node.stop());

it("backup --keep 3 leaves three backups in an S3 bucket, and backup verify accepts each new backup from the bucket", async () => {
  const { s3 } = await startS3();
  setVariables({ AWS_ENDPOINT_URL: `${s3.endpoint}/` });
  for (let count = 0; count < 4; count++) {
    await askNode(node.port, ["INCR", "count"]);
    const args = ["backup", LOCATION, "--keep", "3", "--json", "--port", node.port];
    const { errors, printed } = await node.run(args);
    expect(errors).toBe("");
    const { path, removed } = JSON.parse(printed[0] ?? "") as { path: string; removed: string[] };
    expect(removed).toHaveLength(count < 3 ? 0 : 1);
    const verified = await node.run(["backup", "verify", path]);
    expect(verified.printed).toContain("intact: the backup can be restored");
  }
  expect(s3.objects.size).toBe(3);
});

it.each(["--every", "--archive"])(
  "backup %s exits with an error when the S3 credentials in environment variables have expired",
  async (flag) => {
    const { s3, world } = await startS3({ ...KEYS, AWS_SESSION_TOKEN: "old" });
    s3.fault = { request: /^/, count: Infinity, status: 400, body: errorXml("ExpiredToken") };
    expect(await run(["backup", LOCATION, flag, "1s", "--port", node.port], world)).not.toBe(0);
    expect(world.errors).toMatch(/ExpiredToken.*use a role or a profile/);
  },
);

it("backup --archive picks up renewed S3 credentials from the credentials file without a restart", async () => {
  const { s3, world, home } = await startS3({});
  const file = join(home, "credentials");
  const renew = (secret: string): void => {
    writeFileSync(
      `${file}.new`,
      `[default]\naws_access_key_id=${ACCESS_KEY}\naws_secret_access_key=${secret}\n`,
    );
    renameSync(`${file}.new`, file);
  };
  renew("expired");
  const exited = run(["backup", LOCATION, "--archive", "1s", "--port", node.port], world);
  try {
    await expect.poll(() => world.errors).toContain("SignatureDoesNotMatch");
    renew(SECRET_KEY);
    const namesAfterWrite = async (): Promise<string> => {
      await askNode(node.port, ["INCR", "count"]);
      return [...s3.objects.keys()].join(" ");
    };
    await expect.poll(namesAfterWrite).toContain(".part");
  } finally {
    world.fakeProcess.emit("SIGTERM");
    expect(await exited).toBe(0);
  }
});
