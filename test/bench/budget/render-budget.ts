import type { Shares } from "./cpu-profile.ts";
import { STAGES, type Stage } from "./stages.ts";
import type { Thread } from "./thread-times.ts";

export interface NodeBudget {
  /** Microseconds for one request, by thread. */
  readonly threadsUs: ReadonlyMap<Thread, number>;
  /** How the thread "main" spends its time. */
  readonly shares: Shares;
}

export interface RowBudget {
  readonly title: string;
  readonly operationsPerSecond: number;
  /** The leader comes first. */
  readonly nodes: readonly NodeBudget[];
}

/** A Markdown table, followed by the most expensive functions. */
export function renderBudget(
  { title, operationsPerSecond, nodes }: RowBudget,
  functions: number,
): string {
  const mainUs = (node: NodeBudget): number => node.threadsUs.get("main") ?? 0;
  const row = (name: string, amounts: readonly number[]): string => {
    const all = amounts.reduce((sum, one) => sum + one, 0);
    return `| ${[name, ...[...amounts, all].map((us) => us.toFixed(2))].join(" | ")} |`;
  };
  const inStage =
    (stage: Stage) =>
    (node: NodeBudget): number =>
      (node.shares.stages.get(stage) ?? 0) * mainUs(node);
  const inThread = (thread: Thread): number[] =>
    nodes.map((node) => node.threadsUs.get(thread) ?? 0);
  const busiestUs = Math.max(...inThread("main"), ...inThread("log"));
  const total = (node: NodeBudget): number =>
    [...node.threadsUs.values()].reduce((sum, one) => sum + one, 0);
  const lines = [
    `${title}: ${Math.round(operationsPerSecond).toLocaleString("en-US")}/s`,
    "",
    "| µs a request | leader | follower | follower | all |",
    "|---|---:|---:|---:|---:|",
    ...STAGES.map((stage) => row(stage, nodes.map(inStage(stage)))),
    row("*the thread that serves*", inThread("main")),
    row("thread of the log", inThread("log")),
    row("other threads", inThread("others")),
    row("**all**", nodes.map(total)),
    "",
    `With a core for each thread, the busiest allows ${Math.round(1e6 / busiestUs).toLocaleString("en-US")}/s.`,
  ];
  for (const [at, node] of nodes.entries()) {
    const most = [...node.shares.functions].toSorted(([, one], [, other]) => other - one);
    if (functions > 0) lines.push("", `node ${at + 1}:`);
    for (const [name, share] of most.slice(0, functions)) {
      lines.push(`  ${(share * mainUs(node)).toFixed(2)}  ${name}`);
    }
  }
  return lines.join("\n");
}
