/** `ferrite drill`: injects a failure into a development cluster and reports its effect on clients. */
import { resolve } from "node:path";
import { Command } from "commander";
import { wholeNumber, withLogin } from "../connection/connection-options.ts";
import { DATA_DIRECTORY_DEFAULT, LOCAL_NODES_MAX } from "../dev/plan.ts";
import type { World } from "../world.ts";
import { DRILLS, type Drill } from "./drills.ts";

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

interface DrillFlags {
  readonly dataDir: string;
  readonly seconds: number;
  readonly shard: number;
  readonly user?: string;
  readonly loginPasswordFile?: string;
  readonly json: boolean;
}

/** `finish` receives the exit status. */
export function drillCommand(world: World, finish: (code: number) => void): Command {
  const command = new Command("drill")
    .description("simulate a failure on a development cluster and measure its effect on clients")
    .enablePositionalOptions()
    .addHelpText("after", EXAMPLES);
  for (const drill of DRILLS) command.addCommand(oneDrill(world, drill, finish));
  return command;
}

function oneDrill(world: World, drill: Drill, finish: (code: number) => void): Command {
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
      const { runDrill } = await import("./run-drill.ts");
      const report = await runDrill(world, drill, {
        dataDirectory: resolve(world.workingDirectory, dataDir),
        seconds,
        shardId: given.shard,
        flags,
        announce: (line) => (json ? undefined : world.print(line)),
      });
      if (json) world.print(JSON.stringify(report, null, 2));
      else {
        const { drillLines } = await import("./run-drill.ts");
        for (const line of drillLines(report, world.style)) world.print(line);
      }
      finish(report.passed ? 0 : 1);
    });
}
