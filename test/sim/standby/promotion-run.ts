/** Random promotions of a standby under crashes, partitions and lost messages, and their invariants. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { CliError } from "../../../packages/cli/src/errors.ts";
import { planPromotion } from "../../../packages/cli/src/standby/promote-standby.ts";
import { Prng } from "../world/prng.ts";
import { StandbyWorld, type StandbyNode } from "./standby-world.ts";

const FAULTY_MS = 60_000;
/** The maximum number of times that the command is repeated after the faults end. */
const LAST_ATTEMPTS = 5;
const SETTLE_MS = 15_000;
/** More than the longest chain of promises that one event starts. */
const MICROTASKS = 20;
const REGIONS = [
  ["west", "west"],
  ["west", "west", "west"],
  ["west", "west", "west", "west", "west"],
  ["west", "west", "north", "north"],
];

export async function simulatePromotions(seed: number): Promise<readonly string[]> {
  const prng = new Prng(seed);
  const run = new PromotionRun(prng, prng.between(1, 3), prng.pick(REGIONS));
  await run.disturb();
  await run.heal();
  await nextTurn();
  return run.problems();
}

class PromotionRun {
  readonly #prng: Prng;
  readonly #world: StandbyWorld;
  /** The nodes that an operator has declared lost. They stay down until the faults end. */
  readonly #givenUp = new Set<StandbyNode>();
  #commands = 0;

  constructor(prng: Prng, shards: number, regions: readonly string[]) {
    this.#prng = prng;
    this.#world = new StandbyWorld(prng.fork(), shards, regions);
    this.#world.onRestart = (node) => this.#start(node);
    for (const node of this.#world.nodes) if (!node.isVoter) this.#start(node);
  }

  async disturb(): Promise<void> {
    const [prng, world] = [this.#prng, this.#world];
    world.lossRate = prng.pick([0, 0.1, 0.3]);
    const givesUp = prng.chance(0.3);
    while (world.scheduler.nowMs < FAULTY_MS) {
      const node = prng.pick(world.nodes);
      const step = prng.next();
      if (step < 0.15) node.running = null;
      else if (step < 0.4 && (!node.isVoter || prng.chance(0.3))) this.#start(node);
      else if (step < 0.55) for (const each of world.nodes) each.side = prng.between(0, 2);
      else if (step < 0.65) for (const each of world.nodes) each.side = 0;
      else if (step < 0.7 && givesUp) this.#giveUp(node);
      else void this.#command(node, prng.between(0, 4000));
      await this.#runFor(prng.between(0, 1500));
    }
  }

  /**
   * Completes the promotion without the primary region. Then all nodes return, and the command runs on those that were declared
   * lost.
   */
  async heal(): Promise<void> {
    const world = this.#world;
    world.lossRate = 0;
    for (const node of world.nodes) {
      node.side = 0;
      if (node.isVoter) node.running = null;
      else this.#start(node);
    }
    await this.#runFor(SETTLE_MS);
    for (let attempt = 0; attempt < LAST_ATTEMPTS && !this.#isPromoted(); attempt++) {
      const node = world.nodes.find(({ region, running }) => region === this.#region() && running);
      if (node !== undefined) void this.#command(node, 0);
      await this.#runFor(SETTLE_MS);
    }
    if (!this.#isPromoted()) {
      if (this.#givenUp.size === 0) world.problems.push("liveness: the standby was not promoted");
      return;
    }
    const givenUp = [...this.#givenUp];
    this.#givenUp.clear();
    for (const node of world.nodes) this.#start(node);
    await this.#runFor(SETTLE_MS);
    for (const node of world.nodes) {
      if (!node.isSuperseded && !world.hasLeft(node))
        world.problems.push(`the old cluster stops: ${node.name} still belongs to it`);
      node.side = givenUp.includes(node) ? 1 : 0;
    }
    for (const node of givenUp) void this.#command(node, 0);
    await this.#runFor(SETTLE_MS);
  }

  problems(): readonly string[] {
    const { formed, problems } = this.#world;
    const sources = formed.map(({ source }) => source.name).join(" and ");
    const isTwice =
      new Set(formed.map(({ source }) => source.shardId)).size < formed.length ||
      new Set(formed.map(({ planId }) => planId)).size > 1;
    return isTwice ? [`at most one promotion succeeds: ${sources} formed clusters`] : problems;
  }

  #isPromoted(): boolean {
    const { nodes, formed } = this.#world;
    return nodes.every(({ shardId }) => formed.some(({ source }) => source.shardId === shardId));
  }

  #region(): string {
    return this.#world.formed.at(0)?.source.region ?? "west";
  }

  #start(node: StandbyNode): void {
    if (!this.#givenUp.has(node)) this.#world.start(node);
  }

  /**
   * Declares a node lost. The operator never does so for a promoted node, because no protocol can stop a node that has been
   * promoted in isolation.
   */
  #giveUp(node: StandbyNode): void {
    if (node.running === null && node.former === null) this.#givenUp.add(node);
  }

  /** The steps of `ferrite standby promote`, with the time that the operator takes to confirm the plan. */
  async #command(node: StandbyNode, confirmationMs: number): Promise<void> {
    if (node.running === null) return;
    const without = [...this.#givenUp].map(({ name }) => name);
    const survey = await node.running.promotion.relay({ plan: null });
    try {
      const plan = planPromotion(survey, without, `command ${++this.#commands}`);
      this.#world.scheduler.after(
        confirmationMs,
        () => void node.running?.promotion.relay({ plan }),
      );
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
    }
  }

  async #runFor(durationMs: number): Promise<void> {
    const { scheduler } = this.#world;
    const state = { isOver: false };
    scheduler.after(durationMs, () => (state.isOver = true));
    while (!state.isOver && scheduler.step()) {
      for (let count = 0; count < MICROTASKS; count++) await Promise.resolve();
    }
  }
}
