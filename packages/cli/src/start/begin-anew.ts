/** What can only be said as a process begins: a node's takes its own place once more, with the same id, before it has done anything. */
import { availableParallelism } from "node:os";
import { canExecve, type ExecveFacts } from "../execve-support.ts";
import { engineThreadWords } from "./engine-threads.ts";
import { hasToAskForHugePages, withHugePages, type Environment } from "./huge-pages.ts";
import { startupSnapshotOptions } from "./startup-snapshot.ts";
import { youngGenerationOptions } from "./young-generation.ts";

export interface Replaceable extends ExecveFacts {
  readonly env: Environment;
  readonly execPath: string;
  readonly execArgv: readonly string[];
  readonly argv: readonly string[];
  /** A parent speaks to this process through a channel that would be lost. */
  readonly connected?: boolean;
  execve?(file: string, args: readonly string[], environment: Environment): void;
}

export interface Machine {
  readonly cores: number;
  readonly asksForHugePages: boolean;
}

/** Returns when the process is as it should be, or can not be replaced. */
export function beginAnew(process: Replaceable, machine: Machine = thisMachine()): void {
  if (process.connected === true || !canExecve(process)) return;
  const { env, execPath, execArgv, argv } = process;
  const environment = machine.asksForHugePages ? withHugePages(env) : null;
  const words = runtimeOptions(machine.cores, execArgv, env);
  if (environment === null && words.length === 0) return;
  process.execve?.(
    execPath,
    [execPath, ...words, ...execArgv, ...argv.slice(1)],
    environment ?? env,
  );
}

/** The options of Node.js that a node needs in addition to those that are already given. */
export function runtimeOptions(
  cores: number,
  execArgv: readonly string[],
  environment: Environment,
): readonly string[] {
  return [
    ...engineThreadWords(cores, execArgv, environment),
    ...youngGenerationOptions(execArgv, environment),
    ...startupSnapshotOptions(execArgv, environment),
  ];
}

function thisMachine(): Machine {
  return { cores: availableParallelism(), asksForHugePages: hasToAskForHugePages() };
}
