/** Runs `ferrite drill`, which injects a failure and checks how clients fare, against a cluster started by `ferrite dev`. */
import { execFile, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { freePortBase } from "../bench/peers/free-ports.ts";
import { FERRITE } from "./harness/cluster.ts";
import { clusterOffsets } from "./harness/dev-ports.ts";
import { RespClient } from "./harness/resp-client.ts";

interface Report {
  readonly passed: boolean;
  readonly acknowledged: number;
  readonly lost: readonly unknown[];
  readonly clients: readonly { readonly isHit: boolean; readonly refused: number }[];
}

let folder: string;
let port: number;
let end: () => Promise<void>;

const ATTEMPTS_MAX = 5;
const TOKEN = "a-token-from-the-environment";

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "ferrite-drills-"));
  for (let attempt = 1; !(await startDev(await freePortBase(clusterOffsets(3)))); attempt++) {
    if (attempt === ATTEMPTS_MAX) throw new Error("the cluster did not come up");
  }
});
afterAll(async () => {
  await end();
  rmSync(folder, { recursive: true, force: true });
});

/**
 * Starts `ferrite dev`. Returns false if it exits instead of becoming ready, which happens when a port derived from `basePort` is
 * in use.
 */
async function startDev(basePort: number): Promise<boolean> {
  port = basePort;
  const words = ["dev", "--base-port", String(basePort), "--set", "log-segment-bytes=1mb"];
  const dev = spawn(process.execPath, [FERRITE, ...words], {
    cwd: folder,
    env: { ...process.env, FERRITE_AUTH_TOKEN: TOKEN },
    // Ignores stderr: warnings about unreachable nodes are expected here.
    stdio: ["ignore", "pipe", "ignore"],
  });
  const exited = new Promise<void>((resolve) => dev.once("exit", () => resolve()));
  end = async () => {
    dev.kill("SIGINT");
    await exited;
  };
  return await new Promise<boolean>((resolve) => {
    void exited.then(() => resolve(false));
    let printed = "";
    dev.stdout.on("data", (bytes: Buffer) => {
      printed += bytes.toString();
      if (printed.includes("Ctrl-C stops")) resolve(true);
    });
  });
}

async function drill(name: string): Promise<Report> {
  const words = [FERRITE, "drill", name, "--seconds", "1", "--json"];
  const printed = await new Promise<string>((resolve, reject) => {
    execFile(process.execPath, words, { cwd: folder }, (error, stdout, stderr) => {
      if (stdout === "") reject(new Error(stderr, { cause: error }));
      else resolve(stdout);
    });
  });
  return JSON.parse(printed) as Report;
}

it("`ferrite dev` protects every node with FERRITE_AUTH_TOKEN, and writes the token to no configuration file", async () => {
  for (const name of ["node1", "node2", "node3"]) {
    const config = readFileSync(join(folder, ".ferrite", `${name}.conf`), "utf8");
    expect(config).not.toContain(TOKEN);
    const url = `http://127.0.0.1:${/^http-port (.+)$/m.exec(config)![1]}/cluster/status`;
    expect((await fetch(url)).status).toBe(401);
    expect((await fetch(url, { headers: { authorization: `Bearer ${TOKEN}` } })).status).toBe(200);
  }
});

it("the drill command that `ferrite doctor` suggests includes the doctor's login options, and passes when it is run", async () => {
  const run = (words: string): Promise<string> =>
    new Promise((resolve) => {
      const all = [FERRITE, ...words.split(" "), "--json"];
      execFile(process.execPath, all, { cwd: folder }, (_, out, errors) => resolve(out || errors));
    });
  writeFileSync(join(folder, "password"), "any-password", { mode: 0o600 });
  const login = "--user default --login-password-file password";
  const { results } = JSON.parse(await run(`doctor --security --port ${port} ${login}`)) as {
    results: { check: string; command: string }[];
  };
  const { command } = results.find(({ check }) => check === "drills")!;
  expect(command).toBe(`ferrite drill rotate-certs ${login}`);
  expect(JSON.parse(await run(command.replace("ferrite ", "")))).toMatchObject({ passed: true });
});

it.each(["partition", "wipe-node"])(
  "the drill %s hits the clients of one node, causes no errors for other clients, and loses no acknowledged write",
  async (name) => {
    const report = await drill(name);
    expect(report).toMatchObject({ passed: true, lost: [] });
    expect(report.acknowledged).toBeGreaterThan(0);
    expect(report.clients.filter(({ isHit }) => isHit)).toHaveLength(1);
    const others = report.clients.filter(({ isHit }) => !isHit);
    expect(others.every(({ refused }) => refused === 0)).toBe(true);
  },
);

it("a drill fails without injecting a fault if writes are denied from the start", async () => {
  const client = await RespClient.connect(port);
  onTestFinished(async () => {
    await client.call("ACL", "SETUSER", "default", "+set");
    client.close();
  });
  await client.call("ACL", "SETUSER", "default", "-set");
  await expect(drill("kill-leader")).rejects.toThrow(
    /writes through .* fail, so no failure was injected: .*NOPERM/,
  );
});
