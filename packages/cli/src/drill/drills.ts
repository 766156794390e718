/** The available drills. Each injects a failure and then removes it. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import type { WatchedCluster } from "./watched-cluster.ts";

export interface DrillScene {
  readonly world: World;
  readonly cluster: WatchedCluster;
  readonly dataDirectory: string;
  /** How long the failure lasts. */
  readonly seconds: number;
  readonly announce: (line: string) => void;
}

export interface Drill {
  readonly name: string;
  readonly about: string;
  readonly nodesMin: number;
  /** Resolves with the directly affected nodes once the failure is removed. The cluster may still be recovering. */
  run(scene: DrillScene): Promise<readonly string[]>;
}

export const DRILLS: readonly Drill[] = [
  {
    name: "kill-leader",
    about: "kill the leader's process without warning",
    nodesMin: 3,
    async run({ cluster, seconds, announce }) {
      const leader = await cluster.leader();
      announce(`${leader} is the leader; killing it (SIGKILL)`);
      await cluster.control.act("kill", leader);
      announce(`${await cluster.leader(leader)} is now the leader`);
      await pause(seconds * 1000);
      announce(`restarting ${leader}`);
      await cluster.control.act("start", leader);
      return [leader];
    },
  },
  {
    name: "partition",
    about: "isolate the leader by pausing its process (SIGSTOP)",
    nodesMin: 3,
    async run({ cluster, seconds, announce }) {
      const leader = await cluster.leader();
      announce(
        `${leader} is the leader; pausing it (SIGSTOP), which looks like a network partition to ` +
          "the other nodes",
      );
      await cluster.control.act("pause", leader);
      announce(`${await cluster.leader(leader)} is now the leader`);
      await pause(seconds * 1000);
      announce(
        `resuming ${leader}, which considers itself the leader until it hears from the others`,
      );
      await cluster.control.act("resume", leader);
      return [leader];
    },
  },
  {
    name: "wipe-node",
    about: "kill a follower, delete its data and restart it with an empty disk",
    nodesMin: 3,
    async run({ cluster, seconds, announce }) {
      const leader = await cluster.leader();
      const follower = cluster.nodes.find(({ name }) => name !== leader)?.name ?? leader;
      announce(`${follower} is a follower; killing it and deleting its data`);
      await cluster.control.act("kill", follower);
      await cluster.control.act("wipe", follower);
      await pause(seconds * 1000);
      announce(`restarting ${follower} with an empty disk`);
      await cluster.control.act("start", follower);
      return [follower];
    },
  },
  {
    name: "rotate-certs",
    about: "renew the certificates of all nodes while they serve clients",
    nodesMin: 1,
    run: rotateCertificates,
  },
  {
    name: "stop-all",
    about: "kill all nodes at the same time and restart them",
    nodesMin: 1,
    async run({ cluster, seconds, announce }) {
      const names = cluster.nodes.map(({ name }) => name);
      announce(`killing ${names.join(", ")} at the same time (SIGKILL)`);
      for (const name of names) await cluster.control.act("kill", name);
      await pause(seconds * 1000);
      announce("restarting all nodes");
      for (const name of names) await cluster.control.act("start", name);
      return names;
    },
  },
];

/** Nodes reload certificates when the files change, and also poll them at an interval. */
const TAKEN_UP_TIMEOUT_MS = 90_000;
const POLL_MS = 200;

async function rotateCertificates(scene: DrillScene): Promise<readonly string[]> {
  const { world, cluster, dataDirectory, announce } = scene;
  const { renewCommand } = await import("../certs/renew-command.ts");
  const silent = Object.create(world, { print: { value: () => undefined } }) as World;
  const before = new Map<string, string>();
  for (const { name } of cluster.nodes) before.set(name, await serialsOf(cluster, name));
  for (const { name } of cluster.nodes) {
    const words = [name, "--out", join(dataDirectory, "certs")];
    await renewCommand(silent).parseAsync(words, { from: "user" });
  }
  announce(`wrote new certificate files for ${[...before.keys()].join(", ")}`);
  const endMs = Date.now() + TAKEN_UP_TIMEOUT_MS;
  for (const [name, old] of before) {
    while ((await serialsOf(cluster, name)) === old) {
      if (Date.now() > endMs) {
        const text =
          `${name} still presents its old certificate after ${TAKEN_UP_TIMEOUT_MS / 1000} s: ` +
          "check its log";
        throw new CliError("unreachable", text);
      }
      await pause(POLL_MS);
    }
    announce(`${name} presents its new certificate`);
  }
  return [];
}

async function serialsOf(cluster: WatchedCluster, name: string): Promise<string> {
  const report = await cluster.statusOf(name);
  return (report?.certificates ?? []).map(({ serial }) => serial).join(" ");
}
