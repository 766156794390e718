/** Added latency, limited bandwidth and connection resets. */
import { pause } from "../../e2e/harness/cluster.ts";
import type { Machines } from "../machines.ts";
import type { LinkChange } from "../network/link-conditions.ts";
import { drawMs, type Aim, type AimedFault, type FaultKind } from "./fault.ts";
import { impairment, others } from "./partitions.ts";
import { Repetition } from "./repetition.ts";

const SHORT_MS = 2_000;
const LONG_MS = 8_000;
/** The range of the added latency: from far below the election timeout to about as long. */
const DELAY_MIN_MS = 10;
const DELAY_MAX_MS = 400;
const BANDWIDTH_MIN_BYTES_PER_MS = 20;
const BANDWIDTH_MAX_BYTES_PER_MS = 500;
const RESET_MIN_MS = 30;
const RESET_MAX_MS = 600;

export const badLinks: readonly FaultKind[] = [
  {
    name: "line-delay",
    missing: ({ network }) => (network.can.has("delay") ? null : "this network cannot add latency"),
    aim: (aim) => {
      const delayMs = drawMs(aim.random, DELAY_MIN_MS, DELAY_MAX_MS);
      const jitterMs = drawMs(aim.random, 0, delayMs);
      return badLink(aim, `delayed by ${delayMs} to ${delayMs + jitterMs} ms`, {
        delayMs,
        jitterMs,
      });
    },
  },
  {
    name: "line-thin",
    missing: ({ network }) =>
      network.can.has("rate") ? null : "this network cannot limit bandwidth",
    aim: (aim) => {
      const bytesPerMs = aim.random.between(BANDWIDTH_MIN_BYTES_PER_MS, BANDWIDTH_MAX_BYTES_PER_MS);
      return badLink(aim, `limited to ${bytesPerMs} kB/s`, { bytesPerMs });
    },
  },
  {
    name: "line-resets",
    missing: ({ network }) =>
      network.can.has("reset") ? null : "this network cannot reset connections",
    aim: ({ machines, random }) => {
      const node = random.pick(machines.nodeIndexes);
      return {
        about: `connections of ${machines.name(node)} are reset repeatedly`,
        hit: [],
        keepsMajority: true,
        durationMs: drawMs(random, SHORT_MS, LONG_MS),
        ...Repetition.of(async () => {
          for (const other of others(machines, node)) machines.network.reset(node, other);
          await pause(drawMs(random, RESET_MIN_MS, RESET_MAX_MS));
        }),
      };
    },
  },
];

/** Affects all links, or those of one node. */
function badLink({ machines, random }: Aim, how: string, change: Partial<LinkChange>): AimedFault {
  const node = random.chance(0.5) ? null : random.pick(machines.nodeIndexes);
  const whose = node === null ? "all traffic" : `the traffic of ${machines.name(node)}`;
  return {
    about: `${whose} is ${how}`,
    hit: [],
    keepsMajority: true,
    durationMs: drawMs(random, SHORT_MS, LONG_MS),
    ...impairment(machines, linksOf(machines, node, change)),
  };
}

function linksOf(
  machines: Machines,
  node: number | null,
  change: Partial<LinkChange>,
): LinkChange[] {
  return machines.nodeIndexes.flatMap((from) => {
    const there = others(machines, from).filter((to) => node === null || [from, to].includes(node));
    return there.map((to) => ({ ...change, from, to }));
  });
}
