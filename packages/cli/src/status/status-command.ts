/** `ferrite status`: shows the members of a cluster and their health. */
import { Command } from "commander";
import {
  resolveFlags,
  wholeNumber,
  withAddress,
  withTimeout,
  withLogin,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { givenPassword } from "../connection/operator-login.ts";
import { readTls, withTls } from "../connection/tls-options.ts";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { askCluster, type AskOptions } from "./ask-cluster.ts";
import { WARNING_DAYS } from "./node-report.ts";
import { statusLines } from "./render-status.ts";
import { watchStatus } from "./watch-status.ts";

const TIMEOUT_MS_DEFAULT = 2000;
const WATCH_SECONDS_DEFAULT = 2;
const WATCH_SECONDS_MAX = 3600;

const EXAMPLES = `
The exit status is 0 if every member responds, knows the leader, is caught up and has loaded its current certificate
files; otherwise it is 1. Certificates that expire within ${WARNING_DAYS} days only cause a warning. In a sharded
cluster, any node gives the status of all shards.

Examples:
  $ ferrite status
  $ ferrite status --host 10.0.0.2 --port 6379
  $ ferrite status --host rediss://10.0.0.2 --cacert ca.crt --cert client-ops.crt --key client-ops.key
  $ ferrite status --watch                 every ${WATCH_SECONDS_DEFAULT} seconds; --watch 10 refreshes every 10
  $ ferrite status --json | jq .problems`;

interface StatusFlags extends ConnectionFlags {
  readonly password?: string;
  /** The interval in seconds, or true for the default. */
  readonly watch?: number | true;
}

/** `finish` receives the exit status. */
export function statusCommand(world: World, finish: (code: number) => void): Command {
  const command = withLogin(withAddress(new Command("status")))
    .description("show the members of a cluster and their health")
    .option("--password <password>", "the login password; visible to other users of this machine")
    .option(
      "-w, --watch [seconds]",
      "refresh until Ctrl-C and highlight changes",
      wholeNumber(WATCH_SECONDS_MAX),
    )
    .option("--json", "print JSON", false);
  return withTls(withTimeout(command, TIMEOUT_MS_DEFAULT))
    .addHelpText("after", EXAMPLES)
    .action(async (given: StatusFlags) => {
      const flags = resolveFlags(given);
      const { host, port } = flags;
      const password = flags.password ?? (await givenPassword(world, flags))?.text ?? null;
      if (flags.user !== undefined && password === null && !world.input.isTerminal) {
        throw new CliError("badArgument", "--user needs a password: supply it in FERRITE_PASSWORD");
      }
      const login: AskOptions = {
        user: flags.user ?? null,
        password,
        tls: await readTls(world, flags),
        timeoutMs: flags.timeout,
      };
      const asked = { address: { host, port }, login };
      if (flags.watch !== undefined) {
        const seconds = flags.watch === true ? WATCH_SECONDS_DEFAULT : flags.watch;
        const options = { intervalMs: 1000 * seconds, json: flags.json };
        finish((await watchStatus(world, asked, options))?.healthy === true ? 0 : 1);
        return;
      }
      const { report } = await askCluster(world, asked);
      if (flags.json) world.print(JSON.stringify(report, null, 2));
      else for (const line of statusLines(report, world.style)) world.print(line);
      finish(report.healthy ? 0 : 1);
    });
}
