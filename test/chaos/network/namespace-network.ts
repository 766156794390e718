/**
 * A run's network with one network namespace per node.
 *
 *   node1 [eth0 10.77.0.1] ──veth──┐
 *   node2 [eth0 10.77.0.2] ──veth──┤ bridge ferrite0, 10.77.0.254: the clients' address
 *   node3 [eth0 10.77.0.3] ──veth──┘
 *
 * It is built inside the run's own network and mount namespaces (own-namespaces.ts), so the host sees none of it and it
 * vanishes with the last process. A cut is a routing rule at the receiver that drops one sender's packets. TCP needs
 * both directions, so the nodes see a one-way cut as a full one with different timing. The proxy can cut one direction
 * cleanly.
 */
import { existsSync, mkdirSync } from "node:fs";
import { findProgram, runProgram } from "../../e2e/harness/program.ts";
import type { TestCluster, TestClusterOptions } from "../../e2e/harness/cluster.ts";
import { ChaosError } from "../errors.ts";
import type { ChaosNetwork, LinkFault } from "./chaos-network.ts";
import { LinkConditions, type Heal, type LinkChange } from "./link-conditions.ts";

export const BRIDGE = "ferrite0";
export const CLIENTS_ADDRESS = "10.77.0.254";
/** `ip netns` keeps names of namespaces here. */
const NAMES_DIRECTORY = "/run/netns";
/** The priority of the drop rules. Lower values come first, and the "local" table is at 0 by default. */
const RULE_PREFERENCE = 100;
/** The burst size of the token bucket. */
const BURST_BYTES = 32 * 1024;

export class NamespaceNetwork implements ChaosNetwork {
  readonly description = "network namespaces, veth pairs and a bridge";
  readonly can: ReadonlySet<LinkFault> = new Set<LinkFault>(["cut", "rate"]);
  /** The nodes see the clients as remote. */
  readonly settings: Readonly<Record<string, string>> = { "protected-mode": "no" };
  readonly clusterOptions: Pick<TestClusterOptions, "hostOf" | "launcherOf"> = {
    hostOf: addressOf,
    launcherOf: (index) => ["nsenter", `--net=${NAMES_DIRECTORY}/${namespaceOf(index)}`],
  };
  readonly #count: number;
  readonly #conditions = new LinkConditions();
  /** The directions that are cut now, as "from to". */
  readonly #cut: Set<string> = new Set();
  /** Settles when the last change has finished. It never rejects. */
  #changed: Promise<void> = Promise.resolve();
  readonly #slowed: Set<number> = new Set();

  static async create(nodes: number): Promise<NamespaceNetwork> {
    const network = new NamespaceNetwork(nodes);
    await network.#build();
    return network;
  }

  private constructor(count: number) {
    this.#count = count;
  }

  attach(_cluster: TestCluster): Promise<void> {
    return Promise.resolve();
  }

  nodeStarts(): Promise<void> {
    return Promise.resolve();
  }

  nodeEnded(): Promise<void> {
    return Promise.resolve();
  }

  async impair(changes: readonly LinkChange[]): Promise<Heal> {
    this.#conditions.add(changes);
    await this.#change();
    return async () => {
      this.#conditions.remove(changes);
      await this.#change();
    };
  }

  /** Serializes changes, because two overlapping faults could otherwise add the same rule twice. */
  async #change(): Promise<void> {
    const change = this.#changed.then(() => this.#carryOut());
    // The caller gets the error below; the next change only waits for completion.
    this.#changed = change.catch(() => undefined);
    await change;
  }

  reset(): void {
    throw new ChaosError("notPossible", "only the proxy network can reset connections");
  }

  /** The namespaces end with the run. */
  close(): Promise<void> {
    return Promise.resolve();
  }

  async #build(): Promise<void> {
    if (!existsSync(NAMES_DIRECTORY)) mkdirSync(NAMES_DIRECTORY);
    await run("mount", "-t", "tmpfs", "tmpfs", NAMES_DIRECTORY);
    await run("ip", "link", "set", "lo", "up");
    await run("ip", "link", "add", BRIDGE, "type", "bridge");
    await run("ip", "addr", "add", `${CLIENTS_ADDRESS}/24`, "dev", BRIDGE);
    await run("ip", "link", "set", BRIDGE, "up");
    for (let index = 0; index < this.#count; index++) await this.#plugIn(index);
  }

  async #plugIn(index: number): Promise<void> {
    const namespace = namespaceOf(index);
    await run("ip", "netns", "add", namespace);
    const pair = ["veth", "peer", "name", "eth0", "netns", namespace];
    await run("ip", "link", "add", `${namespace}-port`, "type", ...pair);
    await run("ip", "link", "set", `${namespace}-port`, "master", BRIDGE, "up");
    await run("ip", "-n", namespace, "addr", "add", `${addressOf(index)}/24`, "dev", "eth0");
    await run("ip", "-n", namespace, "link", "set", "eth0", "up");
    await run("ip", "-n", namespace, "link", "set", "lo", "up");
    // Move the "local" table after the drop rules, because it accepts every incoming packet.
    await run("ip", "-n", namespace, "rule", "add", "preference", "200", "lookup", "local");
    await run("ip", "-n", namespace, "rule", "del", "preference", "0");
  }

  async #carryOut(): Promise<void> {
    for (let from = 0; from < this.#count; from++) {
      let bytesPerMs = Infinity;
      for (let to = 0; to < this.#count; to++) {
        if (to === from) continue;
        const condition = this.#conditions.of(from, to);
        bytesPerMs = Math.min(bytesPerMs, condition.bytesPerMs);
        await this.#setCut(from, to, condition.isCut);
      }
      await this.#setRate(from, bytesPerMs);
    }
  }

  async #setCut(from: number, to: number, isCut: boolean): Promise<void> {
    const name = `${from} ${to}`;
    if (isCut === this.#cut.has(name)) return;
    const rule = ["from", addressOf(from), "preference", String(RULE_PREFERENCE), "blackhole"];
    await run("ip", "-n", namespaceOf(to), "rule", isCut ? "add" : "del", ...rule);
    if (isCut) this.#cut.add(name);
    else this.#cut.delete(name);
  }

  /** Limits all of the node's traffic, because the shaper works per device and not per destination. */
  async #setRate(node: number, bytesPerMs: number): Promise<void> {
    const device = ["-n", namespaceOf(node), "qdisc", "del", "dev", "eth0", "root"];
    if (this.#slowed.delete(node)) await run("tc", ...device);
    if (bytesPerMs === Infinity) return;
    const kilobits = `${Math.ceil(bytesPerMs * 8)}kbit`;
    const shaper = ["tbf", "rate", kilobits, "burst", String(BURST_BYTES), "latency", "2000ms"];
    const words = ["-n", namespaceOf(node), "qdisc", "add", "dev", "eth0", "root", ...shaper];
    await run("tc", ...words);
    this.#slowed.add(node);
  }
}

/** Names the missing programs, or returns null. */
export function missingForNamespaces(): string | null {
  const missing = ["unshare", "nsenter", "ip", "tc", "mount"].filter(
    (name) => findProgram(name) === null,
  );
  return missing.length === 0 ? null : `${missing.join(", ")} not installed`;
}

export function namespaceOf(index: number): string {
  return `ferrite${index + 1}`;
}

export function addressOf(index: number): string {
  return `10.77.0.${index + 1}`;
}

export async function run(program: string, ...words: string[]): Promise<void> {
  const { exitCode, errorOutput } = await runProgram(program, words);
  if (exitCode === 0) return;
  throw new ChaosError("programFailed", `${program} ${words.join(" ")}: ${errorOutput.trim()}`);
}
