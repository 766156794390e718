/** Assembles the command line, runs a command and reports its failure. */
import { join } from "node:path";
import { inspect } from "node:util";
import { ConfigError } from "@ferrite/node/config";
import { isThere } from "@ferrite/node/text-files";
import { Command, CommanderError } from "commander";
import { CertificateError } from "./certs/errors.ts";
import { usesDefaultNode, useLocalCluster } from "./dev/local-cluster.ts";
import { CliError } from "./errors.ts";
import { PLAN_FILE } from "./init/folder-layout.ts";
import { startCommand } from "./start/start-command.ts";
import { configureOutput } from "./terminal/command-output.ts";
import { pathProblem } from "./terminal/paths.ts";
import { printable } from "./terminal/table.ts";
import { SIGNAL_EXIT_CODES, type World, type Finish } from "./world.ts";

const EXAMPLES = `
Examples:
  $ ferrite dev                        three nodes on this machine
  $ ferrite init node1=10.0.0.1 ...    set up a cluster on your servers
  $ ferrite start                      a single node
  $ ferrite status --port 6479         the whole cluster, seen from one node
  $ ferrite doctor                     diagnose problems and suggest fixes
  $ ferrite drill kill-leader          simulate a failure on a development cluster
  $ ferrite member list                the members of the cluster
  $ ferrite shard list                 the shards and their slots
  $ ferrite user list                  the users and their permissions
  $ ferrite import dump.rdb            import Redis data; \`ferrite export\` does the reverse
  $ ferrite backup                     all keys and users in one file
  $ ferrite certs init                 create a CA for the cluster's certificates

Run \`ferrite <command> --help\` for details.`;

const STACK_VARIABLE = "FERRITE_STACK_TRACE";

const NODE_ADVICE =
  "`ferrite dev` starts a cluster in this folder; --port and --host select another node, as does " +
  "the folder of `ferrite init`";

/** The exit status of `ferrite doctor` when nothing could be checked. Status 1 means that it found a problem. */
const NOT_EXAMINED_EXIT_CODE = 2;

/** Runs a command line, given without the executable and script, and resolves with the exit status. */
export async function run(args: readonly string[], world: World): Promise<number> {
  let code = 0;
  const program = await createProgram(args, world, (status) => {
    code = status;
  });
  let isNodeOpen = false;
  program.hook("preAction", async (_program, command) => {
    if (args[0] !== "start" && isThere(join(world.workingDirectory, PLAN_FILE))) {
      const { useClusterFolder } = await import("./init/cluster-connection.ts");
      if (await useClusterFolder(command, world)) return;
    }
    isNodeOpen = usesDefaultNode(command);
    if (isNodeOpen) await useLocalCluster(command, world);
  });
  try {
    await program.parseAsync(args, { from: "user" });
    return code;
  } catch (error) {
    const status = reportFailure(error, world);
    if (isNodeOpen && wasRefused(error)) world.complain(`ferrite: ${NODE_ADVICE}`);
    return args[0] === "doctor" && status === 1 ? NOT_EXAMINED_EXIT_CODE : status;
  }
}

async function createProgram(
  args: readonly string[],
  world: World,
  finish: Finish,
): Promise<Command> {
  const program = new Command("ferrite")
    .enablePositionalOptions()
    .description(
      "A Redis-compatible cluster that commits every write with Raft before acknowledging it.",
    )
    .version(world.version, "-V, --version")
    .addHelpText("after", EXAMPLES);
  // A node loads no other command, which saves time at each start and memory for as long as it runs.
  const commands =
    args[0] === "start"
      ? [startCommand(world, finish)]
      : await (await import("./all-commands.ts")).allCommands(program, args, world, finish);
  for (const command of commands) program.addCommand(command);
  configureOutput(program, world);
  return program;
}

/** Whether the connection to the node was refused. */
function wasRefused(error: unknown): boolean {
  const cause = error instanceof CliError ? error.cause : null;
  return (cause as NodeJS.ErrnoException | null)?.code === "ECONNREFUSED";
}

/** Prints a message without a stack, and returns the exit status. */
function reportFailure(error: unknown, world: World): number {
  if (error instanceof CommanderError) return error.exitCode;
  if (error instanceof ConfigError || error instanceof CliError) {
    for (const line of error.message.split("\n")) world.complain(`ferrite: ${line}`);
    return error instanceof CliError && error.code === "interrupted" ? SIGNAL_EXIT_CODES.SIGINT : 1;
  }
  if (error instanceof CertificateError) {
    world.complain(`ferrite: ${error.message}`);
    return 1;
  }
  const ofPath = pathProblem(error) ?? fullDisk(error);
  if (ofPath === null) reportUnexpected(error, world);
  else world.complain(`ferrite: ${ofPath}; choose another folder`);
  return 1;
}

/** Prints one line. With FERRITE_STACK_TRACE set, it prints the stack and the causes for a bug report. */
export function reportUnexpected(error: unknown, world: World): void {
  const text = error instanceof Error ? error.message || error.name : String(error);
  const wantsStack = (world.environment[STACK_VARIABLE] ?? "") !== "";
  const hint = wantsStack ? "" : ` (${STACK_VARIABLE}=1 shows where this error arose)`;
  world.complain(`ferrite: ${printable(text.replaceAll("\n", " "))}${hint}`);
  if (wantsStack) world.complain(inspect(error));
}

/** Errors on an open file handle carry no path. */
function fullDisk(error: unknown): string | null {
  const { code } = error as NodeJS.ErrnoException;
  return code === "ENOSPC" || code === "EDQUOT" ? "there is no space left on the disk" : null;
}
