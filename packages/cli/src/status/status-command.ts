/** `ferrite status`: shows the members of a cluster and their health. */
import { Command } from "commander";
import {
  resolveFlags,
  wholeNumber,
  withAddress,
  withTimeout,
  withLogin,
  readTls,
  withTls,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { givenPassword } from "../connection/operator-login.ts";
import { CliError, expected, badArgument } from "../errors.ts";
import type { World, Style, Screen, Finish } from "../world.ts";
import { askCluster, type AskOptions, type AskedNode, type ClusterAnswer } from "./ask-cluster.ts";
import { WARNING_DAYS } from "./node-report.ts";
import { statusLines } from "./render-status.ts";
import { pause, stopSignal, untilStopped } from "../stop-signal.ts";
import type { ClusterReport } from "./cluster-report.ts";

export interface WatchOptions {
  readonly intervalMs: number;
  /** Print one JSON report per line. */
  readonly json: boolean;
}

interface View {
  readonly report: ClusterReport | null;
  /** The previous report, against which changes are highlighted. */
  readonly previous: ClusterReport | null;
  /** Why the report could not be refreshed, or null. */
  readonly problem: string | null;
}

/**
 * `ferrite status --watch`: refreshes the status, and fails over between nodes. Runs until SIGINT or SIGTERM. Resolves with the last
 * report, or with null if the last refresh failed. @throws CliError if the first query fails
 */
export async function watchStatus(
  world: World,
  asked: AskedNode,
  options: WatchOptions,
): Promise<ClusterReport | null> {
  const stop = stopSignal(world);
  let { report, nodes } = await askCluster(world, asked);
  let view: View = { report, previous: null, problem: null };
  const screen = options.json ? null : world.screens.output;
  screen?.write(BEGIN);
  const show = (): void => {
    const columns = screen?.columns ?? world.style.columns;
    const style = { ...world.style, columns };
    if (screen !== null) draw(screen, viewLines(view, style, options));
    else if (options.json) world.print(JSON.stringify({ time: now(), ...jsonOf(view) }));
    else for (const line of [...viewLines(view, style, options), ""]) world.print(line);
  };
  try {
    for (;;) {
      show();
      await pause(options.intervalMs, stop);
      const answer = await untilStopped(askAny(world, nodes), stop);
      if (answer === null) break;
      if (typeof answer === "string") {
        view = { ...view, previous: view.report, problem: answer };
        continue;
      }
      ({ report, nodes } = answer);
      view = { report, previous: view.report, problem: null };
    }
  } finally {
    screen?.write(END);
  }
  // Leaving the alternate screen has erased the report, so print it once more.
  if (screen !== null) for (const line of statusLines(report, world.style)) world.print(line);
  return view.problem === null ? report : null;
}

/** Returns the result from the first node that replies, or the first error if none does. */
async function askAny(world: World, nodes: readonly AskedNode[]): Promise<ClusterAnswer | string> {
  let problem = "";
  for (const node of nodes) {
    const answer = await askCluster(world, node).catch(expected);
    if (answer instanceof CliError) {
      problem ||= answer.message;
      continue;
    }
    // Remember nodes that are no longer listed, because they may return when the others fail.
    const known = new Set(answer.nodes.map(addressKey));
    const others = nodes.filter((each) => !known.has(addressKey(each)));
    return { ...answer, nodes: [...answer.nodes, ...others] };
  }
  return problem;
}

function addressKey({ address }: AskedNode): string {
  return `${address.host} ${address.port}`;
}

function viewLines(
  { report, previous, problem }: View,
  style: Style,
  options: WatchOptions,
): string[] {
  const seconds = options.intervalMs / 1000;
  const head = style.dim(`${now()}, every ${seconds} s; press Ctrl-C to quit`);
  const lines = report === null ? [] : statusLines(report, style, previous);
  if (problem === null) return [head, "", ...lines];
  return [head, style.bad(`No node responds any more (${problem}). Last known state:`), ...lines];
}

function jsonOf({ report, problem }: View): object {
  return problem === null ? { ...report } : { healthy: false, problems: [problem] };
}

function now(): string {
  return new Date().toISOString().replace(/\.\d+Z$/, "Z");
}

/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const BEGIN = "\u001b[?1049h\u001b[?25l\u001b[?7l";
const END = "\u001b[?7h\u001b[?25h\u001b[?1049l";
const HOME = "\u001b[H";
const CLEAR_LINE = "\u001b[K";
const CLEAR_BELOW = "\u001b[J";

/** Overwrites the screen in one write and without clearing it first, to avoid flicker. */
function draw(screen: Screen, lines: readonly string[]): void {
  const { rows } = screen;
  const more = lines.length - rows;
  const fitting = more > 0 ? [...lines.slice(0, rows - 1), `(${more + 1} more lines)`] : lines;
  const text = fitting.map((line) => `${line}${CLEAR_LINE}`).join("\r\n");
  screen.write(`${HOME}${text}${CLEAR_BELOW}`);
}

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

export function statusCommand(world: World, finish: Finish): Command {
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
        throw badArgument("--user needs a password: supply it in FERRITE_PASSWORD");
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
