/**
 * Runs the fault injection tool (`pnpm chaos`) briefly. The tool must report no violation in a correct cluster, and must detect
 * every violation that is deliberately injected.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, describe, expect, it } from "vitest";
import { pause, report, until } from "../e2e/harness/cluster.ts";
import { isPossible } from "./own-namespaces.ts";

const MAIN = fileURLToPath(new URL("main.ts", import.meta.url));
const CONDITIONS = ["--conditions=@ferrite/source", "--disable-warning=ExperimentalWarning"];
const MINUTES = process.env["FERRITE_CHAOS_MINUTES"] ?? "1.2";
const CANARY_MINUTES = "0.1";
/** A run counts as stuck once it exceeds its requested duration by this much. The test then prints diagnostics and kills it. */
const STUCK_AFTER_MS = 150_000;
const DUMP_MS = 5000;
const SUMMARY_LINE_CHARACTERS_MAX = 200;

interface Run {
  readonly child: ChildProcess;
  readonly output: () => string;
  readonly ended: Promise<number | null>;
}

const running = new Set<ChildProcess>();
const kept: string[] = [];
afterEach(() => {
  for (const child of running) child.kill("SIGKILL");
  for (const directory of kept.splice(0)) rmSync(directory, { recursive: true, force: true });
});

function chaos(...words: readonly string[]): Run {
  const dumps = mkdtempSync(join(tmpdir(), "ferrite-chaos-dump-"));
  kept.push(dumps);
  const onSignal = ["--report-on-signal", "--report-signal=SIGUSR2", `--report-directory=${dumps}`];
  const child = spawn(process.execPath, [...CONDITIONS, ...onSignal, MAIN, ...words], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  running.add(child);
  const limitMs = minutesOf(words) * 60_000 + STUCK_AFTER_MS;
  let output = "";
  const watch = setTimeout(() => void diagnoseAndKill(child, dumps, output), limitMs);
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (bytes: Buffer) => (output += bytes.toString()));
  const ended = new Promise<number | null>((resolve) => {
    child.once("close", (code) => {
      clearTimeout(watch);
      running.delete(child);
      resolve(code);
    });
  });
  return { child, output: () => output, ended };
}

/** Returns the value of the `--minutes` argument, or 0 if it is missing or not a number. */
function minutesOf(words: readonly string[]): number {
  const at = words.indexOf("--minutes");
  return (at < 0 ? 0 : Number(words[at + 1])) || 0;
}

/** Prints a stuck run's last output, CPU time, stack and open handles, and then kills it. */
async function diagnoseAndKill(
  child: ChildProcess,
  dumps: string,
  lastOutput: string,
): Promise<void> {
  report(`chaos: ${child.spawnargs.slice(-4).join(" ")} did not exit\n${lastOutput.slice(-2000)}`);
  const scheduling = `/proc/${child.pid}/schedstat`;
  if (existsSync(scheduling)) {
    const [computedNs] = readFileSync(scheduling, "utf8").split(" ");
    report(`its main thread has used ${Math.round(Number(computedNs) / 1e6)} ms of CPU time`);
  } else report("it has exited, but one of its child processes holds its output open");
  child.kill("SIGUSR2");
  await pause(DUMP_MS);
  // The directory may be empty, because a process that is already shutting down is killed by SIGUSR2 without writing a report.
  for (const name of existsSync(dumps) ? readdirSync(dumps) : []) {
    const dump = JSON.parse(readFileSync(join(dumps, name), "utf8"));
    report(JSON.stringify({ stack: dump.javascriptStack, handles: dump.libuv }));
  }
  child.kill("SIGKILL");
  // Another process may still hold the pipes. Destroy them, so that `close` is emitted.
  child.stdout?.destroy();
  child.stderr?.destroy();
}

/** Returns the directory in which a failed run has kept its logs and data, and registers that directory for cleanup. */
function keptDirectory(output: string): string {
  const directory = /logs and data are kept in (\S+)/.exec(output)?.[1] ?? "";
  if (directory.startsWith(tmpdir())) kept.push(directory);
  return directory;
}

/** Condenses the run's seed, faults and violations into one line, because the CI summary shows only a few lines of a failure. */
function summaryOf(output: string): string {
  const lines = output.split("\n").filter((line) => line !== "" && !line.startsWith("|"));
  return lines.map((line) => line.trim().slice(0, SUMMARY_LINE_CHARACTERS_MAX)).join(" / ");
}

it(`a chaos run finds no violation in ${MINUTES} minutes of all kinds of faults on three nodes`, async () => {
  const { output, ended } = chaos("--minutes", MINUTES);
  const code = await ended;
  const text = output();
  for (const line of text.split("\n")) report(line);
  keptDirectory(text);
  expect(text, summaryOf(text)).toContain("chaos: nothing found");
  expect(code).toBe(0);
});

it("reads without leases stay linearizable through partitions, pauses and crashes", async () => {
  const { output, ended } = chaos(
    "--minutes",
    "0.5",
    "--reads",
    "linearizable",
    "--faults",
    "partition,pause,kill",
  );
  const code = await ended;
  keptDirectory(output());
  expect(output(), summaryOf(output())).toContain("chaos: nothing found");
  expect(code).toBe(0);
});

describe("a chaos run detects the deliberately injected violation", () => {
  it.each([
    ["lost-write", /lists? .*: /],
    ["doubled-write", /duplicate: list:/],
    ["lost-element", /set: set:\d+: lost/],
    ["lost-increment", /counters .*: counter:/],
    ["stale-read", /registers linearizable: register:/],
  ])("%s", async (canary, finding) => {
    const { output, ended } = chaos("--minutes", CANARY_MINUTES, "--canary", canary);
    const code = await ended;
    expect(output(), summaryOf(output())).toMatch(finding);
    expect(code).toBe(1);
    const directory = keptDirectory(output());
    expect(readdirSync(directory)).toEqual(expect.arrayContaining(["node1", "node1.log"]));
  });
});

describe("a chaos run leaves no process or mount behind", () => {
  it.each(["SIGINT", "SIGTERM"] as const)("after %s", async (signal) => {
    const { child, output, ended } = chaos("--minutes", "1", "--faults", "disk-full,pause");
    await until("a fault was injected", () => / s {2}(disk|pause)/.test(output()));
    const nodes = nodesOf(child.pid!);
    expect(nodes).toHaveLength(3);
    child.kill(signal);
    expect(await ended).toBe(1);
    expect(output()).toContain("the run was interrupted");
    await until("its nodes are gone", () => nodes.every((pid) => !existsSync(`/proc/${pid}`)));
    expect(readFileSync("/proc/mounts", "utf8")).not.toContain("ferrite-small-disk");
    keptDirectory(output());
  });

  it("after SIGKILL", async () => {
    const { child, output, ended } = chaos("--minutes", "1", "--faults", "pause,disk");
    await until("a fault was injected", () => / s {2}(disk|pause)/.test(output()));
    const nodes = nodesOf(child.pid!);
    const directories = nodes.flatMap(workingDirectory);
    child.kill("SIGKILL");
    await ended;
    // A paused node exits only once it is resumed.
    for (const pid of nodes) resumeIfAlive(pid);
    await until("its nodes are gone", () => nodes.every((pid) => !existsSync(`/proc/${pid}`)));
    expect(readFileSync("/proc/mounts", "utf8")).not.toContain("ferrite-small-disk");
    kept.push(...directories);
  });
});

it("the chaos tool exits with code 2 for an invalid argument, and names the invalid value", async () => {
  for (const words of [
    ["--faults", "earthquake"],
    ["--nodes", "4"],
    ["--minutes", "soon"],
  ]) {
    const { output, ended } = chaos(...words);
    expect(await ended).toBe(2);
    expect(output()).toContain(words[1]);
  }
});

const canUseNamespaces = isPossible({ network: true });
if (!canUseNamespaces) report("no network namespaces here: the run in them is skipped");
it.skipIf(!canUseNamespaces)(
  "a chaos run finds no violation when the nodes run in network namespaces",
  async () => {
    const { output, ended } = chaos(
      "--network",
      "namespaces",
      "--minutes",
      "0.3",
      "--faults",
      "partition,kill",
    );
    const code = await ended;
    keptDirectory(output());
    expect(output(), summaryOf(output())).toContain("chaos: nothing found");
    expect(code).toBe(0);
  },
);

/** Returns the process IDs of a chaos run's child processes, which are its nodes. */
function nodesOf(pid: number): number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8");
  return children.split(" ").filter(Boolean).map(Number);
}

/**
 * Returns a process's HOME directory as a one-element list. The list is empty if the process has already exited, for example
 * because a fault killed it.
 */
function workingDirectory(pid: number): string[] {
  try {
    const words = readFileSync(`/proc/${pid}/environ`, "utf8").split("\0");
    return words.filter((word) => word.startsWith("HOME=")).map((word) => word.slice(5));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ESRCH" || code === "ENOENT") return [];
    throw error;
  }
}

/** Sends SIGCONT. A missing process is ignored, because nodes that were not paused may have exited already. */
function resumeIfAlive(pid: number): void {
  try {
    process.kill(pid, "SIGCONT");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
