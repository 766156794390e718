/** Runs the bundled `ferrite` executable against SeaweedFS, a real S3-compatible server. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { CHILD_ENVIRONMENT } from "../child-environment.ts";
import { FERRITE, TestCluster } from "./harness/cluster.ts";
import { freePorts } from "./harness/free-ports.ts";
import { findProgram, runProgram, type ProgramResult } from "./harness/program.ts";
import { expectValues, fill, onDisk, range, startTiered } from "./tiering/tiered-data.ts";

const maySkip = findProgram("weed") === null && process.env["CI"] !== "true";
const KEYS = { accessKey: "ferrite-test", secretKey: "made-up-secret-key" };
const LOCATION = "s3://backups/shop/a b+c/";
const SERVICES = ["s3", "master", "volume", "filer"];
const MIB = 1024 * 1024;

interface BackupReport {
  readonly path: string;
  readonly size_bytes: number;
  readonly removed: readonly string[];
  readonly segments: number;
  readonly new_segment_files: number;
}

/** Starts SeaweedFS, creates the bucket `backups` with Object Lock enabled, and returns the server's endpoint. */
async function startSeaweed(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-seaweed-"));
  const identities = [{ name: "test", credentials: [KEYS], actions: ["Admin"] }];
  writeFileSync(join(folder, "s3.json"), JSON.stringify({ identities }));
  const ports = await freePorts(8);
  const flags = [
    "-dir=. -ip=127.0.0.1 -master.telemetry=false -master.peers=none -volume.max=32".split(" "),
    "-s3 -s3.config=s3.json -s3.port.iceberg=0".split(" "),
    ["s3", "filer"].map((name) => `-${name}.localSocket=${folder}/${name}.sock`),
    SERVICES.flatMap((name, at) => [
      `-${name}.port=${ports[2 * at]}`,
      `-${name}.port.grpc=${ports[2 * at + 1]}`,
    ]),
  ].flat();
  const server = spawn("weed", ["server", ...flags], {
    cwd: folder,
    env: CHILD_ENVIRONMENT,
    stdio: "ignore",
  });
  await once(server, "spawn");
  const exited = once(server, "exit");
  onTestFinished(async () => {
    server.kill("SIGKILL");
    await exited;
    rmSync(folder, { recursive: true });
    // SeaweedFS always creates these sockets in the system's temporary directory, so they are removed separately.
    for (const [at, name] of SERVICES.entries()) {
      rmSync(join(tmpdir(), `seaweedfs-${name}-grpc-${ports[2 * at + 1]}.sock`), { force: true });
    }
  });
  const endpoint = `http://127.0.0.1:${ports[0]}`;
  const createBucket = [
    ["-sS", "--fail-with-body", "-X", "PUT", `${endpoint}/backups`],
    ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", `${KEYS.accessKey}:${KEYS.secretKey}`],
    ["-H", "x-amz-bucket-object-lock-enabled: true"],
  ].flat();
  await expect
    .poll(() => runProgram("curl", createBucket), { interval: 500 })
    .toMatchObject({ exitCode: 0, output: "", errorOutput: "" });
  return endpoint;
}

function commandsFor(cluster: TestCluster, endpoint: string) {
  const ferrite = (words: readonly string[], secret = KEYS.secretKey): Promise<ProgramResult> =>
    runProgram(process.execPath, [FERRITE, ...words], {
      directory: cluster.directory,
      environment: {
        HOME: cluster.directory,
        AWS_ENDPOINT_URL: endpoint,
        AWS_ACCESS_KEY_ID: KEYS.accessKey,
        AWS_SECRET_ACCESS_KEY: secret,
      },
    });
  const port = String(cluster.nodes[0].port);
  const backup = ["backup", LOCATION, "--keep", "1", "--json", "--port", port];
  const backUp = async (): Promise<BackupReport> => {
    const { output, errorOutput } = await ferrite(backup);
    expect(errorOutput).toBe("");
    return JSON.parse(output);
  };
  return { ferrite, backup, backUp };
}

it.skipIf(maySkip)("the CLI stores, prunes and restores backups in SeaweedFS", async () => {
  const endpoint = await startSeaweed();
  const cluster = await TestCluster.start({ nodes: 1 });
  onTestFinished(() => cluster.close());
  const { ferrite, backup, backUp } = commandsFor(cluster, endpoint);

  const small = await backUp();
  const client = await cluster.client(0);
  for (let key = 0; key < 40; key++) {
    await client.call("SET", `key:${key}`, randomBytes(MIB / 2).toString("base64"));
  }
  client.close();
  const large = await backUp();
  // The backup must be large enough to need a multipart upload of at least three parts.
  expect(large.size_bytes).toBeGreaterThan(16 * MIB);
  expect(large.removed).toEqual([small.path.slice(LOCATION.length)]);
  expect((await ferrite(["backup", "verify", small.path])).errorOutput).toContain("NoSuchKey");
  expect(
    await ferrite(["restore", LOCATION, "--dir", "restored", "--node-name", "n1"]),
  ).toMatchObject({ exitCode: 0, output: expect.stringContaining("40 keys") });
  expect((await ferrite(backup, "wrong")).errorOutput).toContain("SignatureDoesNotMatch");
});

it.skipIf(maySkip)(
  "successive backups upload each segment file of on-disk values to SeaweedFS only once, and a restore brings those values back",
  async () => {
    const endpoint = await startSeaweed();
    const cluster = await startTiered({ "debug-spill-bytes": "256" }, { nodes: 1 });
    onTestFinished(() => cluster.close());
    const { ferrite, backUp } = commandsFor(cluster, endpoint);
    const spillAndBackUp = async (keys: readonly number[]): Promise<BackupReport> => {
      await fill(cluster, 0, keys);
      await onDisk(cluster);
      return backUp();
    };

    const first = await spillAndBackUp(range(0, 200));
    const second = await spillAndBackUp(range(200, 400));
    expect(first.new_segment_files).toBeGreaterThan(0);
    expect(first.new_segment_files + second.new_segment_files).toBe(second.segments);
    expect(second.removed).toContain(first.path.slice(LOCATION.length));

    await cluster.end(0, "SIGKILL");
    rmSync(cluster.nodes[0].dataDir, { recursive: true });
    expect(await ferrite(["restore", LOCATION, ...cluster.flags(0)])).toMatchObject({
      exitCode: 0,
    });
    cluster.spawn(0);
    await cluster.ready(0);
    await expectValues(cluster, 0, range(0, 400));
  },
);
