/**
 * Runs redis-py (with client-side caching), valkey-glide and rueidis against a follower, with default options, while the leader is
 * killed. For each line of input, the programs in clients/ store the line, read it back and print it.
 */
import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { TestCluster } from "../../e2e/harness/cluster.ts";
import { findProgram } from "../../e2e/harness/program.ts";

const SOURCES = join(import.meta.dirname, "clients");
const INSTALL_TIMEOUT_MS = 600_000;
const ROUNDS = 20;
const canRun = ["python3", "go"].every((name) => findProgram(name) !== null);
if (!canRun) process.stderr.write("skipped: python3 or go is not installed\n");

function install(program: string, ...words: readonly string[]): void {
  const options = { cwd: SOURCES, encoding: "utf8", timeout: INSTALL_TIMEOUT_MS } as const;
  const { status, stderr } = spawnSync(program, words, options);
  if (status !== 0) throw new Error(`${program} could not install the clients: ${stderr}`);
}

describe.skipIf(!canRun && process.env["CI"] !== "true")(
  "Python and Go client libraries with default options",
  () => {
    let installed: string;
    beforeAll(() => {
      installed = mkdtempSync(join(tmpdir(), "ferrite-clients-"));
      const pip = ["-m", "pip", "install", "--no-compile", "--target", installed];
      install("python3", ...pip, "--requirement", "requirements.txt");
      install("go", "build", "-buildvcs=false", "-o", join(installed, "rounds"), ".");
    }, 2 * INSTALL_TIMEOUT_MS);
    afterAll(() => rmSync(installed, { recursive: true, force: true }));

    /**
     * Starts a client program. Returns a function that sends one value to the program and waits until the program has stored it and
     * printed it back.
     */
    function start(program: string, ...words: readonly string[]): (value: string) => Promise<void> {
      const env = { ...process.env, PYTHONPATH: installed };
      const child = spawn(program, words, { cwd: SOURCES, env });
      onTestFinished(() => void child.kill("SIGKILL"));
      let errors = "";
      child.stderr.on("data", (bytes: Buffer) => (errors += bytes.toString()));
      // Other output lines are skipped below, because valkey-glide logs its timeouts to standard output.
      const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
      return async (value) => {
        child.stdin.write(`${value}\n`);
        let line = await lines.next();
        while (line.done !== true && !line.value.startsWith("round-")) line = await lines.next();
        expect(line.value, `${words.join(" ")}: ${errors}`).toBe(value);
      };
    }

    it("keep working through a follower before, during and after a leader election", async () => {
      const cluster = await TestCluster.start();
      onTestFinished(() => cluster.close());
      await cluster.newestLevel();
      const leader = await cluster.leader();
      const port = String(cluster.nodes[(leader + 1) % cluster.nodes.length].port);
      const clients = [
        start("python3", "rounds.py", "redis-py", port),
        start("python3", "rounds.py", "valkey-glide", port),
        start(join(installed, "rounds"), port),
      ];
      for (let round = 0; round < 2 * ROUNDS; round++) {
        if (round === ROUNDS) await cluster.end(leader, "SIGKILL");
        await Promise.all(clients.map((run) => run(`round-${round}`)));
      }
    });
  },
);
