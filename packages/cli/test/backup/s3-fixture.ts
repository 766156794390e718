/** A mock of S3 and an environment that points only at it, for the duration of one test. */
import { mkdtempSync, rmSync } from "node:fs";
import { globalAgent } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import type { BackupStore } from "../../src/backup/backup-store.ts";
import { s3Location } from "../../src/backup/s3/s3-store.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { ACCESS_KEY, BUCKET, MockS3, SECRET_KEY } from "./mock-s3.ts";

type Variables = Readonly<Record<string, string>>;

export const KEYS: Variables = { AWS_ACCESS_KEY_ID: ACCESS_KEY, AWS_SECRET_ACCESS_KEY: SECRET_KEY };
export const LOCATION: string = `s3://${BUCKET}/shop/a b+c/`;

export interface S3Fixture {
  readonly s3: MockS3;
  readonly world: FakeWorld;
  /** The directory in which a test may write the files `credentials` and `config`. */
  readonly home: string;
  readonly open: () => Promise<BackupStore>;
}

/** The SDK reads the real environment of the process. */
export function setVariables(variables: Variables): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

export async function startS3(variables: Variables = KEYS): Promise<S3Fixture> {
  const s3 = await MockS3.start();
  const home = mkdtempSync(join(tmpdir(), "ferrite-s3-"));
  // A request for AWS itself fails before it leaves the process.
  globalAgent.options.lookup = (name, _, done) => done(new Error(`${name} is not the mock`), "");
  onTestFinished(async () => {
    delete globalAgent.options.lookup;
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true });
    await s3.close();
  });
  for (const name of Object.keys(process.env)) {
    if (/^(?:FERRITE_|AWS_(?!EC2_METADATA_DISABLED))/.test(name)) vi.stubEnv(name, undefined);
  }
  setVariables({
    AWS_SHARED_CREDENTIALS_FILE: join(home, "credentials"),
    AWS_CONFIG_FILE: join(home, "config"),
    AWS_ENDPOINT_URL: s3.endpoint,
    AWS_EC2_METADATA_SERVICE_ENDPOINT: s3.endpoint,
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_MAX_ATTEMPTS: "2",
    // Ferrite may set this variable. Stubbing it restores it after the test.
    AWS_PROFILE: "",
    ...variables,
  });
  const world = new FakeWorld();
  world.environment = process.env;
  return { s3, world, home, open: async () => (await s3Location(world, LOCATION)).store };
}

/** The chunk length deliberately does not divide the part size. */
export async function* piecesOf(bytes: Buffer): AsyncGenerator<Buffer> {
  const length = 1_000_003;
  for (let at = 0; at < bytes.length; at += length) {
    yield await Promise.resolve(bytes.subarray(at, at + length));
  }
}
