/** When log output cannot be written, a node or cluster keeps running, counts the lost lines, and reports them later. */
import { spawn, type ChildProcess, type StdioOptions } from "node:child_process";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { CHILD_ENVIRONMENT } from "../child-environment.ts";
import { FERRITE, until } from "./harness/cluster.ts";
import { FreezableDisk } from "./harness/freezable-disk.ts";
import { freePorts } from "./harness/free-ports.ts";
import { RawClient } from "./harness/raw-client.ts";
import { RespClient } from "./harness/resp-client.ts";
import { SmallDisk } from "./harness/small-disk.ts";

const VOLUME_BYTES = 256 * 1024;

const directory = mkdtempSync(join(tmpdir(), "ferrite-log-output-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

interface Program {
  readonly process: ChildProcess;
  readonly port: number;
  readonly lostLines: () => Promise<number>;
}

/** Runs `ferrite` until the end of the test, and waits until its node is ready. */
async function run(
  words: (ports: { readonly port: number; readonly httpPort: number }) => readonly string[],
  output: StdioOptions,
): Promise<Program> {
  const [port, httpPort] = await freePorts(2);
  const child = spawn(process.execPath, [FERRITE, ...words({ port, httpPort })], {
    stdio: output,
    cwd: directory,
    env: { ...CHILD_ENVIRONMENT, HOME: directory },
  });
  const exited = new Promise((resolve) => child.once("exit", resolve));
  onTestFinished(async () => {
    child.kill("SIGTERM");
    await exited;
  });
  const url = `http://127.0.0.1:${httpPort}`;
  await until("the node is ready", async () => {
    if (child.exitCode !== null) throw new Error(`it ended with status ${child.exitCode}`);
    return (await fetch(`${url}/readyz`).catch(() => null))?.status === 200;
  });
  const lostLines = async (): Promise<number> => {
    const metrics = await (await fetch(`${url}/metrics`)).text();
    return Number(/^ferrite_log_lost_lines_total (\d+)/m.exec(metrics)?.[1]);
  };
  return { process: child, port, lostLines };
}

function startWords(
  name: string,
  format: string,
): (ports: { readonly port: number; readonly httpPort: number }) => readonly string[] {
  return ({ port, httpPort }) => {
    const settings = { port, "http-port": httpPort, dir: join(directory, name) };
    const flags = Object.entries({ ...settings, "log-format": format });
    return ["start", ...flags.flatMap(([key, value]) => ["--set", `${key}=${value}`])];
  };
}

async function call(port: number, ...words: string[]): Promise<unknown> {
  const client = await RespClient.connect(port, "127.0.0.1");
  try {
    return await client.call(...words);
  } finally {
    client.close();
  }
}

it.skipIf(!SmallDisk.isPossible())(
  "a node keeps serving while its log file's volume is full, and logs the number of lost lines once space is freed",
  async () => {
    const volume = SmallDisk.mount(VOLUME_BYTES)!;
    onTestFinished(() => volume.unmount());
    const logFile = join(volume.directory, "node.log");
    const log = openSync(logFile, "a");
    const node = await run(startWords("full", "json"), ["ignore", log, log]);
    closeSync(log);
    volume.fill();
    await until("a line is lost", async () => {
      // SIGHUP makes the node write a log line.
      node.process.kill("SIGHUP");
      return (await node.lostLines()) > 0;
    });
    expect(await call(node.port, "SET", "k", "v")).toBe("OK");
    volume.freeSpace();
    await until("the log reports the lost lines", () =>
      /"lines":[1-9]\d*,"reason":"ENOSPC[^\n]*log lines are missing/.test(
        readFileSync(logFile, "utf8"),
      ),
    );
    const lost = await node.lostLines();
    node.process.kill("SIGHUP");
    await until("logging has resumed", () =>
      /missing before[^]*SIGHUP/.test(readFileSync(logFile, "utf8")),
    );
    expect(await node.lostLines()).toBe(lost);
  },
);

it.skipIf(!FreezableDisk.isPossible())(
  "a node keeps serving while its log file's disk is frozen, and loses no line in a short freeze",
  async () => {
    const volume = FreezableDisk.mount()!;
    onTestFinished(() => volume.unmount());
    const logFile = join(volume.directory, "node.log");
    const log = openSync(logFile, "a");
    const node = await run(startWords("frozen", "json"), ["ignore", log, log]);
    closeSync(log);
    volume.freeze();
    onTestFinished(() => volume.thaw());
    node.process.kill("SIGHUP");
    // The node tries to log the SIGHUP before or between these writes, so they would hang if logging blocked.
    for (const value of ["1", "2", "3"])
      expect(await call(node.port, "SET", "k", value)).toBe("OK");
    volume.thaw();
    await until("the signal is logged", () => readFileSync(logFile, "utf8").includes("SIGHUP"));
    expect(await node.lostLines()).toBe(0);
  },
);

it("a node keeps serving after the reader of its log output closes the pipe", async () => {
  const node = await run(startWords("gone", "json"), ["ignore", "pipe", "inherit"]);
  node.process.stdout!.destroy();
  await until("a line is lost", async () => {
    node.process.kill("SIGHUP");
    return (await node.lostLines()) > 0;
  });
  expect(await call(node.port, "SET", "k", "v")).toBe("OK");
});

it("`ferrite dev` keeps running after its stdout and stderr are closed", async () => {
  const data = join(directory, "dev");
  const dev = await run(
    ({ port, httpPort }) => {
      const node = ["--base-port", String(port), "--set", `http-port=${httpPort}`];
      return ["dev", "--nodes", "1", "--data-dir", data, ...node];
    },
    ["ignore", "pipe", "pipe"],
  );
  // After its startup banner, `ferrite dev` prints only its node's warnings. The HTTP request below provokes one after the pipes
  // are closed.
  let printed = "";
  dev.process.stdout!.on("data", (bytes: Buffer) => (printed += bytes.toString()));
  await until("the cluster is announced", () => printed.includes("Ctrl-C stops it"));
  dev.process.stdout!.destroy();
  dev.process.stderr!.destroy();
  const browser = await RawClient.connect(dev.port);
  await browser.send("POST / HTTP/1.1\r\n\r\n");
  await browser.isClosedByServer();
  await until("the node warns", () =>
    readFileSync(join(data, "node1.log"), "utf8").includes("possible attack"),
  );
  expect(await call(dev.port, "SET", "k", "v")).toBe("OK");
  const ended = new Promise((resolve) => dev.process.once("exit", resolve));
  dev.process.kill("SIGTERM");
  expect(await ended).toBe(0);
});
