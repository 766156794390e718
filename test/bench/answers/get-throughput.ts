/** Measures the GET throughput of 50 clients on a node that also maintains a semantic cache. */
import { setTimeout as delay } from "node:timers/promises";
import { threadTimes, timesSince } from "../budget/thread-times.ts";
import { runLoad } from "../load/run-load.ts";
import { infoField } from "../peers/peer.ts";
import { startSingleFerrite } from "../peers/single-ferrite.ts";
import { fill } from "../scale/sizes.ts";
import { median } from "../statistics.ts";

const GETS = { connections: 50, pipeline: 1, keyCount: 1000, valueBytes: 64, seed: 1 } as const;
const WARMUP_MS = 1000;
const GETS_MS = 5000;
/** The number of rounds. Several are needed, because a single round deviates from the median by up to a fifth. */
const ROUNDS = 25;
const ROUND_MS = 2000;

/** `moreKeys` are written in addition to the keys that the GETs read. */
export function fillForGets(port: number, moreKeys = 0): Promise<void> {
  return fill(port, { keyCount: GETS.keyCount + moreKeys, valueBytes: GETS.valueBytes });
}

/**
 * Returns the GETs per second, and the percentage of a core that background threads use meanwhile. The latter is stable
 * on a noisy machine.
 */
export async function gets(port: number): Promise<string> {
  const processId = await processIdOf(port);
  const rate = perSecond(port, GETS_MS);
  await delay(WARMUP_MS);
  const before = threadTimes(processId);
  await delay(GETS_MS);
  const othersMs = timesSince(before, threadTimes(processId)).get("others")! / 1000;
  return `${(await rate).toFixed(0)} | ${((othersMs / GETS_MS) * 100).toFixed(0)}`;
}

/**
 * The throughput ratio to a node without cache entries, which is started in `folder`: the median and range of the
 * rounds. The node with entries is paused while the other is measured, or its background work would slow down both.
 * The other node holds `plainKeys` extra keys instead, because lookups are slower in a large keyspace.
 */
export async function compareGets(
  port: number,
  folder: string,
  plainKeys: number,
): Promise<string> {
  const processId = await processIdOf(port);
  const whilePaused = async <Result>(work: () => Promise<Result>): Promise<Result> => {
    process.kill(processId, "SIGSTOP");
    try {
      return await work();
    } finally {
      process.kill(processId, "SIGCONT");
    }
  };
  const other = await startSingleFerrite(folder);
  try {
    const [otherPort] = other.ports;
    await whilePaused(() =>
      fillForGets(otherPort, plainKeys).then(() => perSecond(otherPort, GETS_MS)),
    );
    const ours = (): Promise<number> => perSecond(port, ROUND_MS);
    const theirs = (): Promise<number> => whilePaused(() => perSecond(otherPort, ROUND_MS));
    const ratios: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      if (round % 2 === 0) ratios.push((await ours()) / (await theirs()));
      else ratios.push((1 / (await theirs())) * (await ours()));
    }
    const range = [Math.min(...ratios), Math.max(...ratios)].map((ratio) => ratio.toFixed(2));
    return `${median(ratios).toFixed(2)} (${range.join(" to ")})`;
  } finally {
    await other.stop();
  }
}

async function perSecond(port: number, durationMs: number): Promise<number> {
  const load = { ...GETS, kind: "get", ports: [port], warmupMs: WARMUP_MS, durationMs } as const;
  return (await runLoad(load)).operationsPerSecond;
}

async function processIdOf(port: number): Promise<number> {
  return Number(await infoField(port, "server", "process_id"));
}
