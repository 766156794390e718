/** Attributes the samples of a V8 profile (`node --cpu-prof`) to stages and functions. */
import { readFileSync } from "node:fs";
import { stageOf, type Stage } from "./stages.ts";

interface ProfileNode {
  readonly id: number;
  readonly callFrame: {
    readonly functionName: string;
    readonly url: string;
    readonly lineNumber: number;
  };
  readonly children?: readonly number[];
}

interface CpuProfile {
  readonly nodes: readonly ProfileNode[];
  /** Microseconds of the clock that `process.hrtime` reads. */
  readonly startTime: number;
  readonly samples: readonly number[];
  readonly timeDeltas: readonly number[];
}

export interface Span {
  readonly fromUs: number;
  readonly toUs: number;
}

/** Fractions of the thread's busy time, which add up to 1. */
export interface Shares {
  readonly stages: ReadonlyMap<Stage, number>;
  readonly functions: ReadonlyMap<string, number>;
}

interface Location {
  readonly stage: Stage;
  readonly name: string;
}

export function sharesOf(file: string, spans: readonly Span[]): readonly Shares[] {
  const profile: CpuProfile = JSON.parse(readFileSync(file, "utf8"));
  const locations = locationsOf(profile.nodes);
  const times = spans.map(() => new Map<Location, number>());
  let nowUs = profile.startTime;
  for (const [at, id] of profile.samples.entries()) {
    nowUs += profile.timeDeltas[at];
    const location = locations.get(id);
    const span = spans.findIndex(({ fromUs, toUs }) => fromUs <= nowUs && nowUs < toUs);
    if (location === undefined || span === -1) continue;
    const time = times[span];
    time.set(location, (time.get(location) ?? 0) + profile.timeDeltas[at]);
  }
  return times.map(toShares);
}

/** Maps each node of the call tree to its stage and function. Idle nodes are omitted. */
function locationsOf(nodes: readonly ProfileNode[]): Map<number, Location> {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const locations = new Map<number, Location>();
  const visit = (first: ProfileNode): void => {
    const open: [ProfileNode, Stage][] = [[first, "Node.js and the kernel"]];
    for (let next = open.pop(); next !== undefined; next = open.pop()) {
      const [node, above] = next;
      const { functionName, url, lineNumber } = node.callFrame;
      const isCollector = functionName === "(garbage collector)";
      // Time in Node.js counts for the stage of the Ferrite function that called it.
      const stage = isCollector ? "collector" : (stageOf(url) ?? above);
      const file = url.replace(/^.*packages\/([a-z]+)\/dist\//, "$1/");
      if (functionName !== "(idle)") {
        locations.set(node.id, {
          stage,
          name: `${functionName || "(anonymous)"} ${file}:${lineNumber + 1}`,
        });
      }
      for (const child of node.children ?? [])
        open.push([byId.get(child)!, isCollector ? above : stage]);
    }
  };
  visit(nodes[0]);
  return locations;
}

function toShares(times: ReadonlyMap<Location, number>): Shares {
  const all = [...times.values()].reduce((sum, time) => sum + time, 0);
  const stages = new Map<Stage, number>();
  const functions = new Map<string, number>();
  for (const [{ stage, name }, time] of times) {
    stages.set(stage, (stages.get(stage) ?? 0) + time / all);
    functions.set(name, (functions.get(name) ?? 0) + time / all);
  }
  return { stages, functions };
}
