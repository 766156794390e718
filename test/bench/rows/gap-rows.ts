/**
 * Event loop delays while a collection of a million elements is written, saved, scanned, expired and deleted. It uses a
 * single node, because three nodes and their clients would mostly measure the contention for CPUs.
 */
import { setTimeout as delay } from "node:timers/promises";
import { Pinger } from "../load/pinger.ts";
import { runLoad } from "../load/run-load.ts";
import { infoField, waitUntil } from "../peers/peer.ts";
import type { PeerName } from "../peers/peer-set.ts";
import { respCall } from "../peers/resp-call.ts";
import type { Measurement, Round, Row, Side } from "./row.ts";

const KEY = "gap:collection";
const FILL = { connections: 10, pipeline: 32, warmupMs: 0, durationMs: 120_000, seed: 1 } as const;
/** The targets for event loop delays, excluding the time spent waiting for a CPU. */
const OWN_P999_MS = 5;
const OWN_MAX_MS = 20;

function side(
  label: string,
  peer: PeerName,
  command: readonly string[],
  /** A command that visits every element, as a snapshot does. */
  walk: readonly string[],
): Side {
  return {
    label,
    peer,
    measure: async (round: Round): Promise<Measurement> => {
      const { ports, takeLoopDelays } = await round.peers.get(peer);
      const [port] = ports;
      const { memoryKeyCount: keyCount, settleMs, valueBytes } = round.settings;
      const fill = (): Promise<unknown> =>
        runLoad({ ...FILL, kind: "fill", command, ports: [port], keyCount, valueBytes });
      const steps: readonly (readonly [string, () => Promise<unknown>])[] = [
        ["written", fill],
        ["saved", () => respCall(port, "BGSAVE")],
        ["walked", () => respCall(port, ...walk)],
        ["expired", () => respCall(port, "PEXPIRE", KEY, "1")],
        ["writtenAgain", fill],
        ["savedAgain", () => respCall(port, "BGSAVE")],
        ["deleted", () => respCall(port, "DEL", KEY)],
      ];
      const pinger = new Pinger(port);
      const details: Record<string, number> = {};
      let value = 0;
      await takeLoopDelays?.();
      try {
        for (const [name, step] of steps) {
          await step();
          await waitUntil("the end of a snapshot", FILL.durationMs, async () => {
            return (await infoField(port, "persistence", "rdb_bgsave_in_progress")) === "0";
          });
          if (!name.startsWith("written")) await delay(settleMs);
          const { p999Ms, maxMs } = pinger.take();
          details[`${name}P999Ms`] = p999Ms;
          details[`${name}MaxMs`] = maxMs;
          value = Math.max(value, p999Ms);
          const loop = await takeLoopDelays?.();
          if (loop === undefined) continue;
          details[`${name}LoopP999Ms`] = loop.all.p999Ms;
          details[`${name}LoopMaxMs`] = loop.all.maxMs;
          details[`${name}OwnP999Ms`] = loop.own.p999Ms;
          details[`${name}OwnMaxMs`] = loop.own.maxMs;
        }
      } finally {
        pinger.close();
      }
      return { value, details };
    },
  };
}

function gapRow(id: string, title: string, command: readonly string[]): Row {
  return {
    id,
    title: `longest p99.9 of PING beside a ${title} of a million`,
    unit: "ms",
    ours: side("ferrite, one node", "singleFerrite", command, ["FERRITE.STATE", "CHECK"]),
    theirs: side("redis, no persistence", "memoryRedis", command, ["BGSAVE"]),
    floor: 1,
    goal: 0.5,
    moreIsBetter: false,
    once: true,
    fault: ({ details }) => {
      const isLong = ([name, ms]: readonly [string, number]): boolean =>
        (name.endsWith("OwnP999Ms") && ms > OWN_P999_MS) ||
        (name.endsWith("OwnMaxMs") && ms > OWN_MAX_MS);
      const long = Object.entries(details).filter(isLong);
      return long.map(([name, ms]) => `${name}: ${ms.toFixed(1)}`).join(", ") || null;
    },
  };
}

export const gapRows: readonly Row[] = [
  gapRow("gap-hash", "hash", ["HSET", KEY, "field:{n}", "value:{n}"]),
  gapRow("gap-zset", "sorted set", ["ZADD", KEY, "{n}", "member:{n}"]),
  gapRow("gap-list", "list", ["RPUSH", KEY, "element:{n}"]),
  gapRow("gap-set", "set", ["SADD", KEY, "member:{n}"]),
  gapRow("gap-stream", "stream", ["XADD", KEY, "*", "field", "value:{n}"]),
];
