/** A drill's view of a development cluster: its leader, and whether all nodes are healthy. */
import { setTimeout as pause } from "node:timers/promises";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { withSession } from "../connection/operator-login.ts";
import type { DescribedNode } from "../dev/control-messages.ts";
import { CliError, nullOnFailure } from "../errors.ts";
import type { NodeReport } from "../status/node-report.ts";
import type { World } from "../world.ts";
import type { DevControl } from "./dev-control.ts";
import { readStatus } from "../status/members.ts";

const POLL_MS = 50;
/** Allows a node with an empty disk to receive all data. */
const RECOVERY_TIMEOUT_MS = 120_000;
/** Short, so that a paused node does not hold up the drill. */
const STATUS_TIMEOUT_MS = 1000;

export class WatchedCluster {
  readonly control: DevControl;
  readonly nodes: readonly DescribedNode[];
  readonly #world: World;
  readonly #flags: ConnectionFlags;

  constructor(
    world: World,
    flags: ConnectionFlags,
    dev: { readonly control: DevControl; readonly nodes: readonly DescribedNode[] },
  ) {
    this.#world = world;
    this.#flags = flags;
    this.control = dev.control;
    this.nodes = dev.nodes;
  }

  flagsOf(name: string): ConnectionFlags {
    const node = this.nodes.find((each) => each.name === name);
    return { ...this.#flags, host: "127.0.0.1", port: node?.port ?? 0 };
  }

  /** Returns null if the node does not reply with its status, for any reason. */
  async statusOf(name: string): Promise<NodeReport | null> {
    const flags = { ...this.flagsOf(name), timeout: STATUS_TIMEOUT_MS };
    return await withSession(this.#world, flags, readStatus).catch(nullOnFailure());
  }

  /** Waits for a leader that is not `except`. */
  async leader(except: string | null = null): Promise<string> {
    return await this.#until("there is no leader", async () => {
      const others = this.nodes.filter(({ name }) => name !== except);
      const reports = await Promise.all(others.map(({ name }) => this.statusOf(name)));
      return reports.find((report) => report?.role === "leader")?.nodeName ?? null;
    });
  }

  /** Waits until every node serves, votes, and is connected to all others. */
  async untilHealthy(): Promise<void> {
    await this.#until("the cluster has not recovered", async () => {
      const reports = await Promise.all(this.nodes.map(({ name }) => this.statusOf(name)));
      const isWhole = reports.every((report) => report !== null && this.#isHealthy(report));
      if (isWhole) return true;
      for (const { name, isRunning, logFile } of await this.control.describe()) {
        if (isRunning) continue;
        throw new CliError("startFailed", `${name} is no longer running: see ${logFile}`);
      }
      return null;
    });
  }

  #isHealthy({ leaderId, writeRefusal, members, commitIndex, appliedIndex }: NodeReport): boolean {
    return (
      leaderId !== null &&
      writeRefusal === null &&
      members.length === this.nodes.length &&
      members.every(({ learner, connected }) => connected && !learner) &&
      appliedIndex >= commitIndex
    );
  }

  async #until<T>(problem: string, look: () => Promise<T | null>): Promise<T> {
    const endMs = Date.now() + RECOVERY_TIMEOUT_MS;
    while (Date.now() < endMs) {
      const found = await look();
      if (found !== null) return found;
      await pause(POLL_MS);
    }
    throw new CliError("unreachable", `${problem} after ${RECOVERY_TIMEOUT_MS / 1000} s`);
  }
}
