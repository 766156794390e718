/** Injects faults in sequence, sometimes two at once, and waits for all nodes to recover in between. */
import { pause } from "../e2e/harness/cluster.ts";
import type { Prng } from "../sim/world/prng.ts";
import type { AimedFault, FaultKind } from "./faults/fault.ts";
import { drawMs } from "./faults/fault.ts";
import type { Machines } from "./machines.ts";

/** The probability of two overlapping faults, and the longest delay before the second. */
const OVERLAP_PROBABILITY = 0.25;
const OVERLAP_DELAY_MAX_MS = 2_000;
const REST_MIN_MS = 500;
const REST_MAX_MS = 2_500;
/** The most attempts to find a kind of fault that has a target. */
const AIMS_MAX = 20;

/** An injected fault. Times are on the history's clock. */
export interface MadeFault {
  readonly kind: string;
  readonly about: string;
  readonly hit: readonly number[];
  readonly keepsMajority: boolean;
  readonly startedMs: number;
  /** When the fault was undone. */
  endedMs: number;
  /** When all nodes were ready again. */
  wellMs: number;
}

export interface NemesisPorts {
  readonly machines: Machines;
  readonly random: Prng;
  readonly kinds: readonly FaultKind[];
  readonly nowMs: () => number;
  readonly onBegin: (fault: MadeFault) => void;
  /** Called when all nodes have recovered from a round of faults. */
  readonly onRecovered: (round: readonly MadeFault[]) => void;
  readonly abort: AbortSignal;
}

export class Nemesis {
  /** The injected faults, grouped into rounds. Overlapping faults share a round. */
  readonly rounds: MadeFault[][] = [];
  readonly #ports: NemesisPorts;

  constructor(ports: NemesisPorts) {
    this.#ports = ports;
  }

  /** Starts no fault after `untilMs` on the history's clock. Rejects if the nodes do not become ready between faults. */
  async run(untilMs: number): Promise<void> {
    const { random, abort, onRecovered, nowMs } = this.#ports;
    while (nowMs() < untilMs && !abort.aborted) {
      const round = await this.#round(random.chance(OVERLAP_PROBABILITY) ? 2 : 1);
      await this.#waitUntilReady();
      for (const fault of round) fault.wellMs = nowMs();
      await this.#sleep(drawMs(random, REST_MIN_MS, REST_MAX_MS));
      if (round.length > 0) onRecovered(round);
    }
  }

  async #round(count: number): Promise<MadeFault[]> {
    const claimed = new Set<number>();
    let kinds = this.#ports.kinds;
    const faults: MadeFault[] = [];
    const ends: Promise<void>[] = [];
    for (let number = 0; number < count; number++) {
      if (number > 0) await this.#sleep(drawMs(this.#ports.random, 0, OVERLAP_DELAY_MAX_MS));
      const chosen = await this.#choose(kinds, claimed);
      if (chosen === null) break;
      if (chosen.kind.takesCopies) kinds = kinds.filter((kind) => !kind.takesCopies);
      for (const node of chosen.aimed.hit) claimed.add(node);
      const fault = this.#note(chosen.kind.name, chosen.aimed);
      if (faults.push(fault) === 1) this.rounds.push(faults);
      ends.push(this.#carryOut(chosen.aimed, fault));
    }
    await Promise.all(ends);
    return faults;
  }

  async #choose(
    kinds: readonly FaultKind[],
    claimed: ReadonlySet<number>,
  ): Promise<{ kind: FaultKind; aimed: AimedFault } | null> {
    if (kinds.length === 0) return null;
    const { machines, random } = this.#ports;
    const free = machines.nodeIndexes.filter((node) => !claimed.has(node));
    const leader = await machines.leader();
    for (let attempt = 0; attempt < AIMS_MAX; attempt++) {
      const kind = random.pick(kinds);
      const aimed = kind.aim({ machines, random, free, leader });
      if (aimed !== null) return { kind, aimed };
    }
    return null;
  }

  #note(kind: string, aimed: AimedFault): MadeFault {
    const { about, hit, keepsMajority } = aimed;
    const startedMs = this.#ports.nowMs();
    const times = { startedMs, endedMs: startedMs, wellMs: startedMs };
    const fault = { kind, about, hit, keepsMajority, ...times };
    this.#ports.onBegin(fault);
    return fault;
  }

  async #carryOut(aimed: AimedFault, fault: MadeFault): Promise<void> {
    await aimed.begin();
    await this.#sleep(aimed.durationMs);
    await aimed.end();
    fault.endedMs = this.#ports.nowMs();
  }

  async #waitUntilReady(): Promise<void> {
    const { machines } = this.#ports;
    await Promise.all(machines.nodeIndexes.map((node) => machines.cluster.ready(node)));
  }

  /** Returns early if the run is aborted. */
  async #sleep(ms: number): Promise<void> {
    const { abort } = this.#ports;
    if (abort.aborted) return;
    let wake = (): void => undefined;
    const aborted = new Promise<void>((resolve) => (wake = resolve));
    abort.addEventListener("abort", wake);
    await Promise.race([pause(ms), aborted]);
    abort.removeEventListener("abort", wake);
  }
}
