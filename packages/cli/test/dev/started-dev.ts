/** Runs `ferrite dev` as a process with fake nodes, for one test. */
import { spawn, type ChildProcess } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";
import { freePortBase } from "../../../../test/bench/peers/free-ports.ts";
import { clusterOffsets } from "../../../../test/e2e/harness/dev-ports.ts";

const FERRITE = fileURLToPath(new URL("../fixtures/fake-ferrite.ts", import.meta.url));

export interface Dev {
  readonly process: ChildProcess;
  readonly dataDirectory: string;
  readonly basePort: number;
  /** Returns the standard output and standard error so far. */
  output(): string;
  /** Resolves when the text has been printed. Rejects if the program exits without printing it. */
  printed(text: string): Promise<void>;
  readonly exited: Promise<number | null>;
}

/** The difference between a base port that is in use and the base port that `ferrite dev` suggests instead. */
const OFFER_STEP = 1000;

/** Reserves the ports of a cluster, and those of the cluster that would be suggested instead. */
export function freeBasePort(): Promise<number> {
  const offsets = clusterOffsets(3);
  return freePortBase([...offsets, ...offsets.map((offset) => offset + OFFER_STEP)]);
}

export async function startDev(
  environment: Record<string, string> = {},
  args: readonly string[] = [],
): Promise<Dev> {
  const dataDirectory = mkdtempSync(join(tmpdir(), "ferrite-cluster-"));
  const basePort = await freeBasePort();
  const child = spawn(
    process.execPath,
    [
      "--conditions=@ferrite/source",
      "--disable-warning=ExperimentalWarning",
      FERRITE,
      "dev",
      "--data-dir",
      dataDirectory,
      "--base-port",
      String(basePort),
      ...args,
    ],
    { stdio: ["ignore", "pipe", "pipe"], env: { ...process.env, ...environment } },
  );
  let text = "";
  const onText = new Set<() => void>();
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (bytes: Buffer) => {
      text += bytes.toString();
      for (const listener of onText) listener();
    });
  }
  const exited = new Promise<number | null>((resolve) =>
    child.once("close", (code) => resolve(code)),
  );
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
    await Promise.all(nodePids(dataDirectory).map(gone));
    rmSync(dataDirectory, { recursive: true, force: true });
  });
  return {
    process: child,
    dataDirectory,
    basePort,
    exited,
    output: () => text,
    printed: (wanted) =>
      new Promise((resolve, reject) => {
        const check = (): void => {
          if (text.includes(wanted)) resolve();
        };
        onText.add(check);
        check();
        void exited.then(() => reject(new Error(`ended without "${wanted}":\n${text}`)));
      }),
  };
}

export function nodePids(dataDirectory: string): number[] {
  return ["node1", "node2", "node3"]
    .map((name) => join(dataDirectory, `${name}.pid`))
    .filter((path) => existsSync(path))
    .flatMap((path) =>
      readFileSync(path, "utf8")
        .split("\n")
        .filter((line) => line !== "")
        .map(Number),
    );
}

/** Polls until the process has exited, because only a child process reports its exit with an event. */
export async function gone(pid: number): Promise<void> {
  while (isAlive(pid)) await new Promise((resolve) => setTimeout(resolve, 20));
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    // A zombie process counts as exited.
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
  } catch {
    return false;
  }
}
