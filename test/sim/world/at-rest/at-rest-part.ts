/** The operator's actions for encryption at rest: enabling it and rotating keys, as the seed decides. */
import { NonceUsedOnce } from "../../invariants/nonce-used-once.ts";
import type { Prng } from "../prng.ts";
import type { Scheduler } from "../scheduler.ts";
import type { SimNode } from "../sim-node.ts";

/** "switched on" enables encryption node by node while the cluster runs. */
type Mode = "off" | "on" | "switched on";

/** Maximum delay before encryption is enabled on a node. */
const SWITCH_WITHIN_MS = 6000;
/** A node that is not encrypting yet is restarted again after this delay. */
const SWITCH_AGAIN_MS = 300;

export class AtRestPart {
  readonly #nodes: readonly SimNode[];
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  readonly #restart: (node: SimNode) => void;
  readonly #rotated: (node: SimNode) => void;
  readonly #count: (kind: string) => void;
  readonly #problem: (sentence: string) => void;
  readonly #rewraps: (node: SimNode) => void;
  readonly #mode: Mode;
  /** Nodes on which the operator has enabled encryption. */
  readonly #isSwitched: Set<SimNode> = new Set();
  readonly #rotationMeanMs: number;
  #isHealed = false;
  #isStopped = false;

  constructor(options: {
    readonly nodes: readonly SimNode[];
    readonly scheduler: Scheduler;
    /** A separate generator, so that these draws do not affect the rest of the run. */
    readonly prng: Prng;
    /** Restarts the node, gracefully or by a crash. */
    readonly restart: (node: SimNode) => void;
    readonly rotated: (node: SimNode) => void;
    readonly rewraps: (node: SimNode) => void;
    readonly count: (kind: string) => void;
    /** Reports a violation. */
    readonly problem: (sentence: string) => void;
  }) {
    this.#nodes = options.nodes;
    this.#scheduler = options.scheduler;
    this.#prng = options.prng;
    this.#restart = (node) => options.restart(node);
    this.#rotated = (node) => options.rotated(node);
    this.#count = (kind) => options.count(kind);
    this.#mode = this.#prng.pick(["off", "off", "off", "on", "on", "switched on"]);
    this.#rotationMeanMs = this.#prng.pick([800, 3000, 10_000]);
    this.#problem = (sentence) => options.problem(sentence);
    this.#rewraps = (node) => options.rewraps(node);
    for (const node of this.#nodes) this.equip(node);
  }

  /** Sets up a node. Call it again when the node gets a new disk or a new id. */
  equip(node: SimNode): void {
    if (this.#mode === "off") return;
    const nonces = new NonceUsedOnce(node.label, this.#problem);
    node.disk.onWrite = (...write) => nonces.written(...write);
    node.atRest.isWanted = this.#mode === "on" || this.#isSwitched.has(node);
    node.atRest.onRewrap = () => this.#rewraps(node);
    node.atRest.onSettled = () => this.#count("all files under the newest key");
  }

  start(): void {
    if (this.#mode === "off") return;
    this.#rotateLater();
    if (this.#mode !== "switched on") return;
    for (const node of this.#nodes) {
      this.#scheduler.after(this.#prng.next() * SWITCH_WITHIN_MS, () => {
        if (this.#isHealed) return;
        this.#isSwitched.add(node);
        node.atRest.isWanted = true;
        this.#switchOn(node);
      });
    }
  }

  /** Called when faults end. No node is restarted afterwards. */
  heal(): void {
    this.#isHealed = true;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Whether all files of all encrypting nodes use the newest key. */
  get isSettled(): boolean {
    return this.#nodes.every(({ atRest }) => atRest.isSettled);
  }

  #switchOn(node: SimNode): void {
    if (this.#isHealed) return;
    if (node.atRest.keys() !== null) {
      this.#count("encryption switched on");
      return;
    }
    this.#restart(node);
    this.#scheduler.after(SWITCH_AGAIN_MS, () => this.#switchOn(node));
  }

  #rotateLater(): void {
    this.#scheduler.after(this.#prng.next() * 2 * this.#rotationMeanMs, () => {
      if (this.#isStopped) return;
      const node = this.#prng.pick(this.#nodes);
      if (!node.isPaused && node.atRest.rotate()) {
        this.#count("node key rotated");
        this.#rotated(node);
      }
      this.#rotateLater();
    });
  }
}
