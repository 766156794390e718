/** Process pauses with SIGSTOP and SIGCONT (R29, R50). */
import type { Machines } from "../machines.ts";
import { always, drawMs, minorityOf, sample, type AimedFault, type FaultKind } from "./fault.ts";
import { names } from "./partitions.ts";

/** The range of a short pause, which stays below the run's election timeout. */
const SHORT_MAX_MS = 400;
const LONG_MIN_MS = 1_500;
const LONG_MAX_MS = 8_000;

export const pauses: readonly FaultKind[] = [
  {
    name: "pause-short",
    missing: always,
    aim: ({ machines, free, random }) => {
      if (free.length === 0) return null;
      return pauseFault(machines, [random.pick(free)], drawMs(random, 50, SHORT_MAX_MS));
    },
  },
  {
    name: "pause-leader",
    missing: always,
    aim: ({ machines, free, leader, random }) => {
      if (leader === null || !free.includes(leader)) return null;
      return pauseFault(machines, [leader], drawMs(random, LONG_MIN_MS, LONG_MAX_MS));
    },
  },
  {
    name: "pause-minority",
    missing: always,
    aim: ({ machines, free, random }) => {
      const paused = sample(random, free, minorityOf(machines.nodeIndexes.length));
      if (paused.length === 0) return null;
      return pauseFault(machines, paused, drawMs(random, LONG_MIN_MS, LONG_MAX_MS));
    },
  },
  {
    name: "pause-majority",
    missing: always,
    aim: ({ machines, free, random }) => {
      const count = machines.nodeIndexes.length - minorityOf(machines.nodeIndexes.length);
      if (free.length < count) return null;
      const paused = sample(random, free, count);
      return pauseFault(machines, paused, drawMs(random, LONG_MIN_MS, LONG_MAX_MS));
    },
  },
];

function pauseFault(machines: Machines, nodes: readonly number[], durationMs: number): AimedFault {
  return {
    about: `${names(machines, nodes)} ${nodes.length === 1 ? "is" : "are"} paused`,
    hit: nodes,
    keepsMajority: nodes.length <= minorityOf(machines.nodeIndexes.length),
    durationMs,
    begin: () => {
      for (const node of nodes) machines.pause(node);
      return Promise.resolve();
    },
    end: () => {
      for (const node of nodes) machines.resume(node);
      return Promise.resolve();
    },
  };
}
