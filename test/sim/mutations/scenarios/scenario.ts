/** A scripted schedule, for situations that random runs reach only once in thousands of seeds. */
import type { ReplicaLimits } from "@ferrite/node/simulation";
import { Violation } from "../../invariants/observer.ts";
import { Stage, StageFailed, StageSkipped } from "./stage.ts";

export interface Scenario {
  readonly name: string;
  /** A one-sentence description. */
  readonly about: string;
  /** Number of founding members. */
  readonly members: number;
  /** Number of additional nodes that run outside the configuration. */
  readonly joiners?: number;
  readonly limits?: Partial<ReplicaLimits>;
  /** Duration of one log write, including its sync. */
  readonly syncMs?: { readonly low: number; readonly high: number };
  /** Duration of one step of writing or reading a snapshot. */
  readonly stepMs?: number;
  /** Duration of one operation on a file of cold values. If set, the invariants of cold values are checked. */
  readonly coldStepMs?: number;
  /** The scenario injects disk failures, so a process that exits on one is not a problem. */
  readonly expectsDiskFaults?: boolean;
  /** Gives all nodes one hash seed, as in a real cluster. The pages of hashes and sets depend on it. */
  readonly sharesHashSeed?: boolean;
  /** Clients can connect to the nodes. */
  readonly hasServers?: boolean;
  /** The script. The cluster keeps running whenever the script lets time pass. */
  play(stage: Stage): void;
}

/** Runs a scenario with the seed's timings and data, and returns the problems found. */
export function playScenario(
  scenario: Scenario,
  seed: number,
  onTrace?: (line: string) => void,
): readonly string[] {
  const stage = new Stage(scenario, seed);
  if (onTrace !== undefined) stage.onTrace = onTrace;
  try {
    stage.start();
    scenario.play(stage);
    stage.end();
  } catch (error) {
    if (error instanceof Violation) stage.problems.push(error.message);
    else if (!(error instanceof StageFailed || error instanceof StageSkipped))
      stage.problems.push(`${(error as Error).stack}`);
  }
  return stage.problems;
}
