/** How long a restart takes, and how a cluster that has just started serves its first load. */
import { runLoad } from "../load/run-load.ts";
import type { PeerName } from "../peers/peer-set.ts";
import { fillAndKill, restartedFerrite, restartedRedis, timeRestart } from "../scale/restart.ts";
import type { Restarted } from "../scale/restart.ts";
import type { Measurement, Round, Row, Side } from "./row.ts";

/** The first load after a start is measured for this fraction of the usual duration. */
const FIRST_PART = 0.5;
/** A cluster counts as warm after this many times the usual warm-up. */
const WARM_FACTOR = 8;

/** `peer` only determines which program must be installed; the measurement starts its own server. */
function restartSide(
  label: string,
  peer: PeerName,
  create: (folder: string) => Promise<Restarted>,
): Side {
  let server: Restarted | null = null;
  return {
    label,
    peer,
    measure: async ({ peers, settings }: Round): Promise<Measurement> => {
      const keyCount = settings.memoryKeyCount;
      await peers.stopAllBut([]);
      if (server === null) {
        server = await create(peers.newFolder("restart"));
        await fillAndKill(server, keyCount);
      }
      return { value: await timeRestart(server, keyCount), details: { keyCount } };
    },
  };
}

function latencySide(label: string, isCold: boolean): Side {
  return {
    label,
    peer: "ferrite",
    measure: async ({ peers, settings, number }: Round): Promise<Measurement> => {
      if (isCold) await peers.stopAllBut([]);
      const { ports } = await peers.get("ferrite");
      const { latencyP50Ms, latencyP99Ms, latencyMaxMs, operationsPerSecond } = await runLoad({
        kind: "set",
        ports: [ports[0]],
        connections: 50,
        pipeline: 1,
        keyCount: settings.keyCount,
        valueBytes: settings.valueBytes,
        warmupMs: isCold ? 0 : WARM_FACTOR * settings.warmupMs,
        durationMs: FIRST_PART * settings.durationMs,
        seed: number + 1,
      });
      return { value: latencyP99Ms, details: { latencyP50Ms, latencyMaxMs, operationsPerSecond } };
    },
  };
}

export const startRows: readonly Row[] = [
  {
    id: "restart",
    title: "restart after kill -9, a million keys",
    unit: "ms",
    ours: restartSide("ferrite, 1 node", "singleFerrite", restartedFerrite),
    theirs: restartSide("redis, AOF", "memoryRedis", (folder) =>
      restartedRedis(folder, "redis", []),
    ),
    floor: 1,
    goal: 1,
    moreIsBetter: false,
    once: false,
  },
  {
    id: "first-seconds",
    title: "SET, 50 clients, p99 in the first seconds after a start",
    unit: "ms",
    ours: latencySide("ferrite, just started", true),
    theirs: latencySide("ferrite, warm", false),
    floor: 3,
    goal: 3,
    moreIsBetter: false,
    once: false,
  },
];
