/**
 * `pnpm bench scale [keys connections values users restart]`: three nodes at a usual size and at ten times that, beside three redis-server
 * with AOF always and WAIT 1. Each size gets new servers. Needs 12 GB of memory and 11,000 open files.
 *
 *   --seconds S   measured time of each load; default 8
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { BenchError } from "../errors.ts";
import type { LoadKind } from "../load/job.ts";
import { startFerrite } from "../peers/ferrite.ts";
import type { Peer } from "../peers/peer.ts";
import { startReplicatedRedis } from "../peers/redis.ts";
import { respCall } from "../peers/resp-call.ts";
import { measureRestarts } from "./restart.ts";
import { costOf, type Cost } from "./server-cost.ts";
import { fill, sizes, type Size } from "./sizes.ts";

const CLIENTS_MAX = "10100";
/** A warm-up for the JIT compiler. */
const WARMUP_MS = 8000;
const RESTART = { keyCount: 1_000_000, rounds: 5 };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seconds: { type: "string", default: "8" } },
});
const known = [...new Set(sizes.map(({ what }) => what)), "restart"];
const chosen = positionals.length === 0 ? known : positionals;
if (!chosen.every((what) => known.includes(what))) {
  throw new BenchError(`it measures ${known.join(", ")}; not ${chosen.join(", ")}`);
}

async function inFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-scale-"));
  try {
    return await work(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Returns the cost of writes and the cost of reads. */
function measure(
  { work, prepare }: Size,
  start: (folder: string) => Promise<Peer>,
  write: LoadKind,
): Promise<readonly Cost[]> {
  return inFolder(async (folder) => {
    const peer = await start(folder);
    try {
      await respCall(peer.ports[0], "CONFIG", "SET", "maxclients", CLIENTS_MAX);
      await prepare?.(peer.ports[0]);
      await fill(peer.ports[0], work);
      const job = {
        ...work,
        warmupMs: WARMUP_MS,
        durationMs: Number(values.seconds) * 1000,
        seed: 1,
      };
      return [
        await costOf(peer, { ...job, kind: write }),
        await costOf(peer, { ...job, kind: "get" }),
      ];
    } finally {
      await peer.stop();
    }
  });
}

function line(title: string, name: string, [write, read]: readonly Cost[]): string {
  const cells = [write, read].flatMap(({ load, requestUs }) => [
    Math.round(load.operationsPerSecond).toLocaleString("en-US"),
    requestUs.toFixed(1),
    load.latencyP99Ms.toFixed(0),
  ]);
  const megabytes = Math.max(write.residentBytes, read.residentBytes) / 1e6;
  return `| ${[title, name, ...cells, megabytes.toFixed(0)].join(" | ")} |`;
}

const measured = sizes.filter(({ what }) => chosen.includes(what));
if (measured.length > 0) {
  console.log("| | | SET/s | µs each | p99, ms | GET/s | µs each | p99, ms | resident, MB |");
  console.log(`|---|---|${"---:|".repeat(7)}`);
}
for (const size of measured) {
  console.log(line(size.title, "Ferrite", await measure(size, startFerrite, "set")));
  console.log(line("", "redis", await measure(size, startReplicatedRedis, "setWait")));
}
if (chosen.includes("restart")) {
  const { keyCount, rounds } = RESTART;
  const times = await inFolder((folder) => measureRestarts(folder, keyCount, rounds));
  console.log(`\nFrom a start after kill -9 to ${keyCount} keys, median of ${rounds}:`);
  for (const [name, ms] of times) console.log(`  ${name}: ${ms.toFixed(0)} ms`);
}
