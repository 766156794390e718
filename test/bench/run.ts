/** `pnpm bench [NAME] [OPTIONS]` runs one benchmark, by default `compare`. `pnpm bench --list` names them. */
import { join } from "node:path";

/** Maps each name to its program, relative to this folder, and its description. */
const BENCHMARKS: ReadonlyMap<string, readonly [program: string, about: string]> = new Map([
  [
    "compare",
    [
      "main.ts",
      "Throughput, latency and memory against Redis and etcd; `compare --list` names the rows",
    ],
  ],
  ["cost", ["cost/main.ts", "Instructions per request of a leader, a follower and Redis"]],
  ["cpu-time", ["budget/main.ts", "CPU time per request, by stage and node"]],
  [
    "failover",
    ["../chaos/leader-gaps/main.ts", "The write pause after a leader fails, as a histogram"],
  ],
  [
    "gossip",
    [
      "../../packages/node/test/cluster/gossip/convergence/main.ts",
      "Convergence time and traffic for up to 100 simulated members",
    ],
  ],
  [
    "history",
    ["history/main.ts", "`ferrite history` and `undo` on an archive of ten million writes"],
  ],
  ["idle", ["../chaos/idle-nodes/main.ts", "The CPU time of idle nodes"]],
  [
    "leases",
    [
      "leases/main.ts",
      "Throughput and write pauses of the default read consistency against `session`",
    ],
  ],
  [
    "migration",
    ["migration/main.ts", "A cutover from a busy Redis, across a failover and a leader kill"],
  ],
  ["network-latency", ["distance/main.ts", "Writes with a high latency between the nodes"]],
  ["scale", ["scale/main.ts", "Ten times the usual keys, connections, value size and users"]],
  ["search", ["search/main.ts", "FT.SEARCH: query time, build time and index memory"]],
  ["semantic-cache", ["answers/main.ts", "The semantic cache against hnswlib and usearch"]],
  [
    "semantic-cache-pauses",
    ["answers/million.ts", "How a million semantic cache entries delay other clients"],
  ],
  [
    "shards",
    ["shards/main.ts", "Growing from one shard to three under load, and a move of large values"],
  ],
  [
    "standby",
    ["standby/main.ts", "A standby region 60 ms away: write latency, switch and promotion"],
  ],
  ["tenants", ["tenants/main.ts", "A BullMQ application beside a second user that misbehaves"]],
  ["tiering", ["tiering/main.ts", "Ten times `maxmemory` on disk, against memory and Kvrocks"]],
  ["vector-sets", ["vector-sets/main.ts", "Vector set searches against Redis 8"]],
  [
    "wide",
    [
      "wide/main.ts",
      "Every command family and whole jobs against Redis, from the worst ratio upwards",
    ],
  ],
]);
const NODE_OPTIONS = ["--conditions=@ferrite/source", "--disable-warning=ExperimentalWarning"];

const words = process.argv.slice(2);
const [name, ...options] =
  words.length === 0 || words[0].startsWith("-") ? ["compare", ...words] : words;
const benchmark = BENCHMARKS.get(name);
if (words[0] === "--list") {
  for (const [each, [, about]] of BENCHMARKS) console.log(`${each.padEnd(22)} ${about}`);
} else if (benchmark === undefined) {
  console.error(`bench: no benchmark is called ${name}; pnpm bench --list names them`);
  process.exitCode = 2;
} else {
  const args = [...NODE_OPTIONS, join(import.meta.dirname, benchmark[0]), ...options];
  process.execve?.(process.execPath, [process.execPath, ...args]);
}
