/** Mixed versions: nodes of the previous release are upgraded one by one under load and faults (O13). */
import { FEATURE_LEVEL_MAX, RELEASED_LEVEL } from "@ferrite/node/simulation";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";

const UPGRADE_WITHIN_MS = 12_000;

export class Versions {
  readonly #levels: Map<string, number> = new Map();
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #restart: (node: SimNode) => void;
  readonly #count: (kind: string) => void;
  readonly #nodes: readonly SimNode[];
  #isHealed = false;

  constructor(options: {
    readonly nodes: readonly SimNode[];
    readonly isMixed: boolean;
    readonly scheduler: Scheduler;
    readonly prng: Prng;
    readonly restart: (node: SimNode) => void;
    readonly count: (kind: string) => void;
  }) {
    this.#nodes = options.nodes;
    this.#scheduler = options.scheduler;
    this.#prng = options.prng;
    this.#restart = (node) => options.restart(node);
    this.#count = (kind) => options.count(kind);
    if (!options.isMixed) return;
    for (const { member } of options.nodes) {
      this.#levels.set(member.name, this.#prng.chance(0.3) ? FEATURE_LEVEL_MAX : RELEASED_LEVEL);
    }
  }

  /** The feature level that the node has at its next start. */
  levelOf(name: string): number {
    return this.#levels.get(name) ?? FEATURE_LEVEL_MAX;
  }

  start(): void {
    for (const node of this.#nodes) {
      if (this.levelOf(node.member.name) === FEATURE_LEVEL_MAX) continue;
      this.#scheduler.after(this.#prng.next() * UPGRADE_WITHIN_MS, () => {
        if (this.#isHealed) return;
        this.#upgrade(node);
      });
    }
  }

  /** Cancels the scheduled upgrades. */
  stop(): void {
    this.#isHealed = true;
  }

  /** Upgrades the remaining nodes, so that membership changes can finish. */
  finish(): void {
    for (const node of this.#nodes) {
      if (this.levelOf(node.member.name) < FEATURE_LEVEL_MAX) this.#upgrade(node);
    }
  }

  #upgrade(node: SimNode): void {
    this.#count("mixed versions: a node is upgraded");
    this.#levels.set(node.member.name, FEATURE_LEVEL_MAX);
    this.#restart(node);
  }
}
