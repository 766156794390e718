/** What is left for 50 clients that send GETs to a node which has answers to care for. */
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
/** Single rounds lie a fifth below and above the median. */
const ROUNDS = 25;
const ROUND_MS = 2000;

/** `moreKeys`: besides those that are asked for. */
export function fillForGets(port: number, moreKeys = 0): Promise<void> {
  return fill(port, { keyCount: GETS.keyCount + moreKeys, valueBytes: GETS.valueBytes });
}

/** How many a second, and which share of a core the threads that do not serve take meanwhile: that says the same on a noisy machine. */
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
 * The ratio to a node without answers, which is started in `folder`: median and range of the rounds. The one with answers is held still
 * while it is the other's turn, or its work would slow down both. `plainKeys`: what the other has in their place; a key is found more slowly among many.
 */
export async function getsByTurns(
  port: number,
  folder: string,
  plainKeys: number,
): Promise<string> {
  const processId = await processIdOf(port);
  const alone = async <Result>(work: () => Promise<Result>): Promise<Result> => {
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
    await alone(() => fillForGets(otherPort, plainKeys).then(() => perSecond(otherPort, GETS_MS)));
    const ours = (): Promise<number> => perSecond(port, ROUND_MS);
    const theirs = (): Promise<number> => alone(() => perSecond(otherPort, ROUND_MS));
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
