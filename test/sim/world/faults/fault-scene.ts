/** The context that all fault injectors share: their targets, timers and counters. */
import type { Prng } from "../prng.ts";
import type { Scheduler } from "../scheduler.ts";
import type { SimNode } from "../sim-node.ts";
import type { VirtualNetwork } from "../virtual-network.ts";

export interface FaultSceneOptions {
  /** The list changes with the membership. */
  readonly nodes: readonly SimNode[];
  readonly network: VirtualNetwork;
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  /** Called after a crash, so that the node's clients lose their connections. */
  readonly killed: (node: SimNode) => void;
  readonly note: (line: string) => void;
  /** Maximum number of faults, or Infinity. */
  readonly strikesMax: number;
}

export class FaultScene {
  /** Occurrences of each fault kind, which show the coverage of a run. */
  readonly counts: Map<string, number> = new Map();
  readonly nodes: readonly SimNode[];
  readonly network: VirtualNetwork;
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  readonly killed: (node: SimNode) => void;
  readonly #note: (line: string) => void;
  /** Once set, no new fault starts. */
  isHealed = false;
  /** A minority of nodes that stays broken when the faults end. */
  readonly abandoned: Set<SimNode> = new Set();

  constructor(options: FaultSceneOptions) {
    this.nodes = options.nodes;
    this.network = options.network;
    this.scheduler = options.scheduler;
    this.prng = options.prng;
    this.killed = (node) => options.killed(node);
    this.#note = (line) => options.note(line);
  }

  count(kind: string): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
    this.#note(`fault: ${kind}`);
  }

  note(line: string): void {
    this.#note(line);
  }

  /** Restarts a node. If its disk ignored syncs before a power failure, the disk is replaced first. */
  startNode(node: SimNode): void {
    if (node.disk.hasLostSyncedData) {
      this.count("power cut after lost syncs");
      node.replaceDisk();
    }
    node.start();
  }

  /** Runs after a random delay of up to `withinMs`, unless the faults have ended. */
  later(withinMs: number, run: () => void): void {
    this.scheduler.after(this.prng.next() * withinMs, () => {
      if (!this.isHealed) run();
    });
  }

  /** Like `later`, but only if the same process is still running. */
  inLife(node: SimNode, withinMs: number, run: () => void): void {
    const { life } = node;
    this.later(withinMs, () => {
      if (node.life === life && node.isUp) run();
    });
  }

  /** Like `later`, but runs even after the faults have ended. It is used to finish a fault. */
  until(withinMs: number, run: () => void): void {
    this.scheduler.after(this.prng.next() * withinMs, run);
  }
}
