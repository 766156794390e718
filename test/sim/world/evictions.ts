/**
 * Imposes memory limits on random nodes and changes the eviction policy. The final comparison of states shows that all
 * nodes evict the same keys.
 */
import type { EvictionPolicy } from "@ferrite/node/simulation";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";

const PAUSE_MS_MAX = 1500;
/** These policies evict only keys with a TTL, so the keys that the oracle checks are never evicted. */
const POLICIES: readonly EvictionPolicy[] = [
  "volatile-lru",
  "volatile-lru",
  "volatile-lfu",
  "volatile-ttl",
  "volatile-random",
  "noeviction",
];
const DEFAULT_USER = 0;

export interface EvictionsOptions {
  readonly nodes: readonly SimNode[];
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  readonly trace: (line: string) => void;
}

export class Evictions {
  readonly #options: EvictionsOptions;
  #isStopped = false;

  constructor(options: EvictionsOptions) {
    this.#options = options;
  }

  start(): void {
    const { scheduler, prng } = this.#options;
    scheduler.after(prng.next() * PAUSE_MS_MAX, () => {
      if (this.#isStopped) return;
      this.#change();
      this.start();
    });
  }

  /** Lifts all memory limits. */
  stop(): void {
    this.#isStopped = true;
    for (const { replica } of this.#options.nodes) {
      if (replica !== null) replica.eviction.limits.own = 0;
    }
  }

  #change(): void {
    const { nodes, prng, trace } = this.#options;
    const node = prng.pick(nodes);
    if (!node.isUp || node.isPaused) return;
    const replica = node.replica!;
    if (prng.chance(0.3)) {
      const policy = prng.pick(POLICIES);
      replica.settings.propose([["maxMemoryPolicy", policy]], DEFAULT_USER, (errorText) =>
        trace(`${node.label} to ${policy}: ${errorText ?? "agreed"}`),
      );
      return;
    }
    // No limit, a tiny limit, or slightly less than the current usage.
    const { dataBytes } = replica.keyspace;
    replica.eviction.limits.own = prng.pick([0, 1, dataBytes - 100, dataBytes - 1000]);
  }
}
