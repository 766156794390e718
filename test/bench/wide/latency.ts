/** The latency of SET and GET at a fixed rate, while the server writes one snapshot after another. */
import { setTimeout as delay } from "node:timers/promises";
import { LatencyHistogram } from "../load/latency-histogram.ts";
import { infoField } from "../peers/peer.ts";
import { respCall } from "../peers/resp-call.ts";
import { fill, strings, KEYS, type JobRun } from "./jobs.ts";
import { Connection, pipelineOf } from "./pipelined.ts";

/** Half are SET and half GET. Each connection sends one request per period. */
const CONNECTIONS = 40;
const PERIOD_MS = 20;
const DURATION_MS = 15_000;
const SAVE_POLL_MS = 250;

export async function measureLatency({ port, isFerrite, scale }: JobRun): Promise<string> {
  const keyCount = KEYS * scale;
  await fill(port, strings(keyCount));
  const histograms = { SET: new LatencyHistogram(), GET: new LatencyHistogram() };
  const startMs = performance.now() + PERIOD_MS;
  const endMs = startMs + DURATION_MS * scale;
  const lane = async (index: number): Promise<void> => {
    using connection = await Connection.open(port);
    const name = index % 2 === 0 ? "SET" : "GET";
    let readyMs = 0;
    for (
      let dueMs = startMs + (index * PERIOD_MS) / CONNECTIONS;
      dueMs < endMs;
      dueMs += PERIOD_MS
    ) {
      const key = `key:${Math.floor(dueMs * 7919) % keyCount}`;
      const write = [["SET", key, "y".repeat(64)], ...(isFerrite ? [] : [["WAIT", 1, 0]])];
      const request = pipelineOf(name === "SET" ? write : [["GET", key]]);
      if (dueMs > performance.now()) await delay(dueMs - performance.now());
      // A request that had to wait for the previous reply counts from the time at which it was due.
      const sentMs = readyMs > dueMs ? dueMs : performance.now();
      await connection.send(request);
      readyMs = performance.now();
      histograms[name].record(readyMs - sentMs);
    }
  };
  let saves = 0;
  const save = async (): Promise<void> => {
    for (; performance.now() < endMs; await delay(SAVE_POLL_MS)) {
      if ((await infoField(port, "persistence", "rdb_bgsave_in_progress")) === "1") continue;
      await respCall(port, "BGSAVE", "SCHEDULE");
      saves++;
    }
  };
  await Promise.all([save(), ...Array.from({ length: CONNECTIONS }, (_, index) => lane(index))]);
  const figures = Object.entries(histograms).map(([name, histogram]) => {
    const [p99, p999] = [0.99, 0.999].map((share) => histogram.percentileMs(share).toFixed(1));
    return `${name} p99 ${p99} ms, p99.9 ${p999} ms`;
  });
  return `${(CONNECTIONS * 1000) / PERIOD_MS} requests/s, ${saves} snapshots: ${figures.join("; ")}`;
}
