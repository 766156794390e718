/** `ferrite drill`: injects a failure into a development cluster and reports its effect on clients. */
import { resolve, join } from "node:path";
import { Command } from "commander";
import { wholeNumber, withLogin, type ConnectionFlags } from "../connection/connection-options.ts";
import { DATA_DIRECTORY_DEFAULT, LOCAL_NODES_MAX } from "../dev/plan.ts";
import type { World, Finish } from "../world.ts";
import { setTimeout as pause } from "node:timers/promises";
import { CliError } from "../errors.ts";
import type { WatchedCluster } from "./watched-cluster.ts";
import type { Drill, DrillScene } from "./run-drill.ts";

/** The available drills. Each injects a failure and then removes it. */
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

const EXAMPLES = `
A drill writes through every node, injects a failure and repairs it. It reports how long clients waited and whether
every acknowledged write survived. It only works on a local cluster run by \`ferrite dev\` (or npm start), which kills and
restarts its own processes for the drill and repairs the cluster if the drill is interrupted.

The exit status is 0 if no write was lost and all nodes have the same data.

Examples:
  $ ferrite drill kill-leader
  $ ferrite drill partition --seconds 10
  $ ferrite drill wipe-node --data-dir two       use the cluster in another folder`;

const SECONDS_DEFAULT = 3;
const SECONDS_MAX = 600;
/** Long enough for writes to wait for a new leader or a paused node. */
const ANSWER_TIMEOUT_MS = 15_000;

interface DrillFlags extends Pick<ConnectionFlags, "user" | "loginPasswordFile" | "json"> {
  readonly dataDir: string;
  readonly seconds: number;
  readonly shard: number;
}

export function drillCommand(world: World, finish: Finish): Command {
  const command = new Command("drill")
    .description("simulate a failure on a development cluster and measure its effect on clients")
    .enablePositionalOptions()
    .addHelpText("after", EXAMPLES);
  for (const drill of DRILLS) command.addCommand(oneDrill(world, drill, finish));
  return command;
}

function oneDrill(world: World, drill: Drill, finish: Finish): Command {
  const command = new Command(drill.name)
    .description(drill.about)
    .option("--data-dir <path>", "the folder of the development cluster", DATA_DIRECTORY_DEFAULT)
    .option(
      "--seconds <seconds>",
      "how long the failure lasts",
      wholeNumber(SECONDS_MAX),
      SECONDS_DEFAULT,
    )
    .option(
      "--shard <id>",
      "in a sharded cluster, the shard to drill",
      wholeNumber(LOCAL_NODES_MAX - 1, 0),
      0,
    );
  return withLogin(command)
    .option("--json", "print JSON", false)
    .action(async (given: DrillFlags) => {
      const { dataDir, seconds, user, loginPasswordFile, json } = given;
      const flags = {
        host: "127.0.0.1",
        timeout: ANSWER_TIMEOUT_MS,
        json,
        user,
        loginPasswordFile,
      };
      const { drillLines, runDrill } = await import("./run-drill.ts");
      const report = await runDrill(world, drill, {
        dataDirectory: resolve(world.workingDirectory, dataDir),
        seconds,
        shardId: given.shard,
        flags,
        announce: (line) => (json ? undefined : world.print(line)),
      });
      if (json) world.print(JSON.stringify(report, null, 2));
      else for (const line of drillLines(report, world.style)) world.print(line);
      finish(report.passed ? 0 : 1);
    });
}
