/**
 * `pnpm bench history`: archives the writes of one node, and times the commands that replay them. A script deletes 3,000 keys after the
 * first tenth of the writes. It needs Linux, for the peak memory of each command.
 *
 *   --writes N   SETs of 100 bytes, in pipelines of 100; default 10000000
 *   --keys N     default 1000000
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { CHILD_ENVIRONMENT } from "../../child-environment.ts";
import { FERRITE, pause, TestCluster, until } from "../../e2e/harness/cluster.ts";
import { BenchError } from "../errors.ts";
import { folderBytes } from "../tiering/files.ts";

const PIPELINE = 100;
const CONNECTIONS = 4;
const DAMAGED = 3000;
const SAMPLE_MS = 50;

const { values } = parseArgs({
  options: {
    writes: { type: "string", default: "10000000" },
    keys: { type: "string", default: "1000000" },
  },
});
const [writes, keys] = [values.writes, values.keys].map(Number);
if (!(writes > 0 && keys > 0)) throw new BenchError("--writes and --keys must be positive numbers");

const cluster = await TestCluster.start({ nodes: 1 });
const folder = join(cluster.directory, "archive/");
const node = ["--port", String(cluster.nodes[0].port)];

function start(...words: readonly string[]) {
  const child = spawn(process.execPath, [FERRITE, ...words], {
    env: CHILD_ENVIRONMENT,
    cwd: cluster.directory,
  });
  const seen = { output: "" };
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (bytes: Buffer) => (seen.output += bytes.toString()));
  return { child, seen, closed: once(child, "close") };
}

const peakMebibytes = (pid: number): number =>
  Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0) / 1024;

/** Returns the command's output. */
async function time(name: string, ...words: readonly string[]): Promise<string> {
  const startMs = performance.now();
  const { child, seen, closed } = start(...words);
  let peak = 0;
  for (; child.exitCode === null && child.signalCode === null; await pause(SAMPLE_MS))
    peak = Math.max(peak, peakMebibytes(child.pid!));
  await closed;
  if (child.exitCode !== 0) throw new BenchError(`${name} failed: ${seen.output}`);
  console.log(
    `${name}: ${((performance.now() - startMs) / 1000).toFixed(1)} s, ${peak.toFixed(0)} MiB`,
  );
  return seen.output;
}

async function write(from: number, to: number): Promise<void> {
  let next = from;
  const run = async (): Promise<void> => {
    const client = await cluster.client(0);
    while (next < to) {
      const first = (next += PIPELINE) - PIPELINE;
      const requests = Array.from({ length: PIPELINE }, (_, at) => [
        "SET",
        `key:${(first + at) % keys}`,
        String(first + at).padEnd(100, "."),
      ]);
      const replies = await Promise.all(client.pipeline(requests));
      if (replies.some((reply) => reply !== "OK")) throw new BenchError("a write has failed");
    }
    client.close();
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, run));
}

await cluster.newestLevel();
const archiver = start("backup", folder, "--archive", ...node);
try {
  await until("the first backup is taken", () => archiver.seen.output.includes("keys and"));
  const script = (command: string) =>
    cluster.call(0, "EVAL", `for at = 1, ${DAMAGED} do redis.call(${command}) end`, "0");
  await script("'SET', 'cust:' .. at, at");
  await write(0, writes / 10);
  await script("'DEL', 'cust:' .. at");
  await write(writes / 10, writes);
  await pause(2000);
  archiver.child.kill("SIGTERM");
  await archiver.closed;
  if (archiver.seen.output.includes("ferrite:"))
    throw new BenchError(`the archiver has reported: ${archiver.seen.output}`);
  const size = (folderBytes(folder) / 2 ** 20).toFixed(0);
  console.log(
    `${writes} writes to ${keys} keys: an archive of ${size} MiB; the node peaked at ${peakMebibytes(cluster.pid(0)).toFixed(0)} MiB`,
  );
  const source = ["--archive", folder, ...node];
  const { requests } = JSON.parse(
    await time("history of one key", "history", "cust:42", "--json", ...source),
  );
  await time("history of all keys", "history", "--match", "*", ...source);
  const undone = await time(`undo of ${DAMAGED} keys`, "undo", requests.at(-1).request, ...source);
  if (!undone.includes(`${DAMAGED} restored`)) throw new BenchError(undone);
  await time(
    "restore of the whole archive",
    "restore",
    folder,
    "--dir",
    "restored",
    "--node-name",
    "n1",
  );
} finally {
  archiver.child.kill("SIGKILL");
  await cluster.close();
}
