import { setTimeout as delay } from "node:timers/promises";

import { runLoad } from "../load/run-load.ts";
import { infoField } from "../peers/peer.ts";
import type { PeerName } from "../peers/peer-set.ts";
import type { Measurement, Round, Row, Side } from "./row.ts";

const FILL_BOUND_MS = 300_000;
/** Both servers release the buffers and garbage from loading within this time. */
const SETTLE_MS_MAX = 20_000;
/** Memory has settled when it has not fallen by 0.1% in this many steps, which together take `settleMs`. */
const SETTLE_STEPS = 4;

interface MemoryUse {
  readonly used: number;
  readonly dataset: number;
  readonly resident: number;
}

async function memoryUse(port: number): Promise<MemoryUse> {
  const field = async (name: string): Promise<number> =>
    Number(await infoField(port, "memory", name));
  return {
    // Redis's `used_memory` covers its whole process, but Ferrite's covers only the data.
    used: (await field("used_memory_process")) || (await field("used_memory")),
    dataset: await field("used_memory_dataset"),
    resident: await field("used_memory_rss"),
  };
}

async function settledMemory(port: number, settleMs: number): Promise<MemoryUse> {
  const deadlineMs = Date.now() + SETTLE_MS_MAX;
  let least = await memoryUse(port);
  let steps = 0;
  while (steps < SETTLE_STEPS && Date.now() < deadlineMs) {
    await delay(settleMs / SETTLE_STEPS);
    const now = await memoryUse(port);
    steps = now.used < least.used * 0.999 ? 0 : steps + 1;
    least = now.used < least.used ? now : least;
  }
  return least;
}

const LOAD = { connections: 20, pipeline: 64, warmupMs: 0, seed: 1 } as const;
/** The number of keys that the warm-up writes to. */
const WARM_KEY_COUNT = 1000;

/**
 * The growth of the allocated memory per loaded key or element. Both servers first take writes to a few keys, so that
 * fixed-size buffers, such as Ferrite's 64 MiB log cache, are already full and are not counted.
 */
function memorySide(label: string, name: PeerName, command?: readonly string[]): Side {
  return {
    label,
    peer: name,
    measure: async (round: Round): Promise<Measurement> => {
      const { memoryKeyCount, memoryWarmupMs, settleMs, valueBytes } = round.settings;
      await round.peers.stopAllBut([]);
      const peer = await round.peers.get(name);
      const port = peer.ports[0];
      const load = { ...LOAD, ports: [port], valueBytes };
      const warm = { ...load, keyCount: WARM_KEY_COUNT, durationMs: memoryWarmupMs };
      await runLoad({ ...warm, kind: "set" });
      const before = await settledMemory(port, settleMs);
      const keys = {
        ...load,
        ...(command === undefined ? {} : { command }),
        keyCount: memoryKeyCount,
        durationMs: FILL_BOUND_MS,
      };
      const fill = await runLoad({ ...keys, kind: "fill" });
      const after = await settledMemory(port, settleMs);
      return {
        value: (after.used - before.used) / memoryKeyCount,
        details: {
          keyCount: memoryKeyCount,
          datasetBytesPerKey: (after.dataset - before.dataset) / memoryKeyCount,
          residentBytesPerKey: (after.resident - before.resident) / memoryKeyCount,
          loadedPerSecond: fill.operationsPerSecond,
        },
      };
    },
  };
}

function memoryRow(id: string, title: string, command?: readonly string[]): Row {
  return {
    id,
    title: `memory, ${title}`,
    unit: "B/key",
    ours: memorySide("ferrite", "ferrite", command),
    theirs: memorySide("redis used_memory", "memoryRedis", command),
    floor: 0.8,
    goal: 0.6,
    moreIsBetter: false,
    once: true,
  };
}

export const memoryRows: readonly Row[] = [
  memoryRow("memory", "keys of 16 B, values of 64 B"),
  memoryRow("memory-hashes", "hashes of 5 short fields", [
    "HSET",
    "hash:{n}",
    "name",
    "ferrite",
    "year",
    "2026",
    "size",
    "12",
    "color",
    "red",
    "on",
    "1",
  ]),
  memoryRow("memory-sets", "sets of 3 numbers", ["SADD", "set:{n}", "17", "1234", "567890"]),
  memoryRow("memory-hash", "fields of one hash", ["HSET", "hash", "field:{n}", "value:{n}"]),
  memoryRow("memory-list", "elements of one list", ["RPUSH", "list", "element:{n}"]),
  memoryRow("memory-zset", "members of one sorted set", ["ZADD", "zset", "{n}", "member:{n}"]),
  memoryRow("memory-stream", "entries of one stream", [
    "XADD",
    "stream",
    "*",
    "field",
    "value:{n}",
  ]),
];
