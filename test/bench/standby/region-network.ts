/**
 * Six network namespaces in two groups of three. Packets between the groups are routed through the bridge's namespace, where
 * a TUN device delays them. Clients in that namespace reach every node without delay.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  addressOf,
  BRIDGE,
  CLIENTS_ADDRESS,
  NamespaceNetwork,
  namespaceOf,
  run,
} from "../../chaos/network/namespace-network.ts";

const NODES = [0, 1, 2, 3, 4, 5];
const DEVICE = "delay0";
const TABLE = "100";
/** Replaces the default of 500 packets, which would drop some while the delay line is not running. */
const QUEUE_PACKETS = "10000";

const isEast = (index: number): boolean => index < NODES.length / 2;

export class RegionNetwork {
  readonly nodes: NamespaceNetwork;
  readonly #line: ChildProcess;

  /** Call only inside the run's own namespaces. */
  static async create(roundTripMs: number): Promise<RegionNetwork> {
    const nodes = await NamespaceNetwork.create(NODES.length);
    await run("ip", "tuntap", "add", "mode", "tun", "name", DEVICE);
    await run("ip", "link", "set", DEVICE, "txqueuelen", QUEUE_PACKETS, "up");
    for (const device of ["all", BRIDGE, DEVICE]) {
      const settings = { forwarding: "1", rp_filter: "0", send_redirects: "0" };
      for (const [name, value] of Object.entries(settings)) {
        writeFileSync(`/proc/sys/net/ipv4/conf/${device}/${name}`, value);
      }
    }
    await run("ip", "rule", "add", "iif", BRIDGE, "lookup", TABLE);
    await run("ip", "route", "add", "default", "dev", DEVICE, "table", TABLE);
    for (const from of NODES) {
      for (const to of NODES.filter((index) => isEast(index) !== isEast(from))) {
        await run(
          "ip",
          "-n",
          namespaceOf(from),
          "route",
          "add",
          addressOf(to),
          "via",
          CLIENTS_ADDRESS,
        );
      }
    }
    const words = [join(import.meta.dirname, "delay-line.py"), DEVICE, String(roundTripMs / 2)];
    const line = spawn("python3", words, { stdio: ["pipe", "pipe", "inherit"] });
    const exited = once(line, "exit").then(() =>
      Promise.reject(new Error("the delay line has exited")),
    );
    await Promise.race([once(line.stdout, "data"), exited]);
    return new RegionNetwork(nodes, line);
  }

  private constructor(nodes: NamespaceNetwork, line: ChildProcess) {
    this.nodes = nodes;
    this.#line = line;
  }

  /** Switches the links of the region "east" on or off. While they are down, its nodes vanish without closing their connections. */
  async setEast(state: "up" | "down"): Promise<void> {
    const ports = NODES.filter(isEast).map((index) => `${namespaceOf(index)}-port`);
    await Promise.all(ports.map((port) => run("ip", "link", "set", port, state)));
  }

  close(): void {
    this.#line.kill();
  }
}
