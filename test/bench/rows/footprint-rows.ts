/** The memory of one server process. Resident memory includes the pages of its executable, which private memory leaves out. */
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";

import { runLoad } from "../load/run-load.ts";
import { infoField } from "../peers/peer.ts";
import type { PeerName } from "../peers/peer-set.ts";
import type { Measurement, Round, Row, Side } from "./row.ts";

const FILL_BOUND_MS = 300_000;
/**
 * How many settling periods an idle Ferrite node gets: two minutes in a full run, because V8 may take that long to shrink its heap.
 * Redis needs only one period.
 */
const NODE_SETTLE_PERIODS = 30;
const UNIT_BYTES = { MiB: 1024 * 1024, MB: 1_000_000 } as const;

type Unit = keyof typeof UNIT_BYTES;

function statusBytes(processId: string, field: string): number {
  const status = readFileSync(`/proc/${processId}/status`, "utf8");
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(status)?.[1]) * 1024;
}

/** Starts the servers afresh, optionally loads keys, and measures the leader after it has been idle. */
function residentSide(label: string, name: PeerName, unit: Unit, hasKeys: boolean): Side {
  return {
    label,
    peer: name,
    measure: async ({ peers, settings }: Round): Promise<Measurement> => {
      await peers.stopAllBut([]);
      const [port] = (await peers.get(name)).ports;
      const processId = await infoField(port, "server", "process_id");
      if (hasKeys) {
        await runLoad({
          kind: "fill",
          ports: [port],
          connections: 50,
          pipeline: 16,
          keyCount: settings.memoryKeyCount,
          valueBytes: settings.valueBytes,
          warmupMs: 0,
          durationMs: FILL_BOUND_MS,
          seed: 1,
        });
      }
      await delay((name === "ferrite" ? NODE_SETTLE_PERIODS : 1) * settings.settleMs);
      const read = (field: string): number => statusBytes(processId, field) / UNIT_BYTES[unit];
      return {
        value: read(hasKeys ? "VmRSS" : "RssAnon"),
        details: {
          resident: read("VmRSS"),
          peak: read("VmHWM"),
          anonymous: read("RssAnon"),
          fileBacked: read("RssFile"),
        },
      };
    },
  };
}

function residentRow(id: string, title: string, unit: Unit, hasKeys: boolean, goal: number): Row {
  return {
    id,
    title,
    unit,
    ours: residentSide("ferrite", "ferrite", unit, hasKeys),
    theirs: residentSide("redis", "replicatedRedis", unit, hasKeys),
    floor: goal,
    goal,
    moreIsBetter: false,
    once: true,
  };
}

/** The target ratios to Redis correspond to 75 MiB against 3 MiB when empty, and 280 MB against 217 MB with keys. */
export const footprintRows: readonly Row[] = [
  residentRow("resident-idle", "private memory (RssAnon), idle and empty", "MiB", false, 25),
  residentRow("resident-keys", "resident memory, idle after loading small keys", "MB", true, 1.3),
];
