/** Checks, after the nodes have converged, that each semantic cache index matches its keyspace exactly. */
import { readCacheEntryKey } from "@ferrite/node/simulation";
import type { MicrotaskRunner } from "../microtask-runner.ts";
import type { SimNode } from "../sim-node.ts";
import { nameOf, PLACES } from "./answer-bodies.ts";
import { answerKeysOn } from "./known-entries.ts";
import type { NodeSemanticCache } from "./node-answers.ts";

/** One query per dimension that clients use, because vectors of other dimensions are not compared. */
const VECTORS = [Float32Array.of(1, 1, 1, 1), Float32Array.of(1, 1, 1)];

export class IndexAudit {
  readonly #nodes: readonly SimNode[];
  readonly #turns: MicrotaskRunner;
  readonly #problem: (sentence: string) => void;
  #left = 0;

  constructor(options: {
    readonly nodes: readonly SimNode[];
    readonly turns: MicrotaskRunner;
    readonly problem: (sentence: string) => void;
  }) {
    this.#nodes = options.nodes;
    this.#turns = options.turns;
    this.#problem = options.problem;
  }

  get isDone(): boolean {
    return this.#left === 0;
  }

  begin(): void {
    this.#turns.isDue = true;
    for (const node of this.#nodes) {
      this.#left++;
      this.#auditNode(node, node.answers!).then(
        () => this.#left--,
        (error: Error) => this.#problem(`answers, index of ${node.label}: ${error.stack}`),
      );
    }
  }

  async #auditNode(node: SimNode, { index }: NodeSemanticCache): Promise<void> {
    await index.ready();
    const there = answerKeysOn(node);
    const notify = (what: string): void => {
      this.#problem(`answers, index: the index of ${node.label} ${what}`);
    };
    // The index may be larger, because expired entries may not be removed yet.
    if (index.count < there.length) notify(`has ${index.count} of ${there.length} entries`);
    for (const place of PLACES) {
      const keys = new Set<string>();
      for (const vector of VECTORS) {
        for (const { key } of await index.within(place, vector, -1)) keys.add(key);
      }
      const left = new Set(answerKeysOn(node));
      const missing = there.find((key) => {
        const isHere = nameOf(readCacheEntryKey(key)!.place) === nameOf(place);
        return isHere && left.has(key) && !keys.has(key);
      });
      if (missing !== undefined) notify(`does not find ${missing}`);
    }
    await index.ready();
    const presentMax = answerKeysOn(node, 0).length;
    if (index.count > presentMax) notify(`has ${index.count} entries for ${presentMax} keys`);
  }
}
