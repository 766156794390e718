/** Injects a drill's faults into a development cluster, and repairs them when the drill disconnects. */
import { rm } from "node:fs/promises";
import type { ChildNode } from "./child-node.ts";
import type { DevCluster } from "./cluster.ts";
import type { DescribedNode, DrillAct } from "./control-messages.ts";

export class DrillHandler {
  readonly #cluster: DevCluster;
  readonly #announce: (line: string) => void;
  readonly #paused: Set<string> = new Set();

  constructor(cluster: DevCluster, announce: (line: string) => void) {
    this.#cluster = cluster;
    this.#announce = announce;
  }

  describe(): readonly DescribedNode[] {
    return this.#cluster.nodes.map(({ plan, isRunning }) => ({
      name: plan.name,
      shardId: plan.shardId,
      port: plan.port,
      isRunning,
      logFile: plan.logFile,
    }));
  }

  /** Resolves with null on success, or with the reason why the action is impossible. */
  async carryOut(act: DrillAct, name: string): Promise<string | null> {
    const node = this.#cluster.nodes.find(({ plan }) => plan.name === name);
    if (node === undefined) return `there is no ${name} in this cluster`;
    if ((act === "start" || act === "wipe") === node.isRunning) {
      return node.isRunning ? `${name} is running` : `${name} is not running`;
    }
    if (act === "wipe" && !node.isEndedByDrill) {
      return `${name} was not killed by a drill, so its data is kept`;
    }
    await this.#do(act, node);
    return null;
  }

  async #do(act: DrillAct, node: ChildNode): Promise<void> {
    const { name, directory } = node.plan;
    switch (act) {
      case "kill":
        node.isEndedByDrill = true;
        node.kill();
        await node.exited;
        return this.#announce(`Drill: ${name} was killed`);
      case "pause":
        this.#paused.add(name);
        node.pause();
        return this.#announce(`Drill: ${name} is paused`);
      case "resume":
        this.#paused.delete(name);
        node.resume();
        return this.#announce(`Drill: ${name} is resumed`);
      case "wipe":
        await rm(directory, { recursive: true, force: true });
        return this.#announce(`Drill: the data of ${name} was deleted`);
      case "start":
        return this.#start(node);
    }
  }

  /** Resumes and restarts the affected nodes after the drill has ended for any reason. */
  async repair(): Promise<void> {
    for (const name of this.#paused) await this.carryOut("resume", name);
    const ended = this.#cluster.nodes.filter((node) => node.isEndedByDrill);
    await Promise.all(ended.map((node) => node.exited));
    for (const node of ended) this.#start(node);
  }

  #start(ended: ChildNode): void {
    this.#cluster.startAgain(ended);
    this.#announce(`Drill: ${ended.plan.name} is restarted`);
  }
}
