/** The findings for the cluster and its nodes, and the resulting verdict. */
import type { CheckResult, CheckState } from "@ferrite/node/checkup";
import { printable } from "../terminal/table.ts";
import { typedLine } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";

const ORDER: readonly Finding["state"][] = ["error", "warning", "manual", "unknown", "good"];

/** Formats a diagnosis: problems first, each with a suggested command. `isVerbose` also lists the passed and unknown checks in full. */
export function diagnosisLines(
  { counts, results }: Diagnosis,
  world: World,
  isVerbose: boolean,
): string[] {
  const shown = ORDER.filter((state) => isVerbose || (state !== "good" && state !== "unknown"));
  const merged = mergeNodes(results);
  const lines = shown.flatMap((state) =>
    merged.filter((each) => each.state === state).flatMap((each) => findingLines(each, world)),
  );
  const unknown = isVerbose ? [] : merged.filter(({ state }) => state === "unknown");
  const missing = unknown.map(({ who, check, symptom }) =>
    printable(`  ${who}${check}: ${symptom}`),
  );
  const sum = [
    plural(counts.error, "error"),
    plural(counts.warning, "warning"),
    `${counts.good} checks passed`,
    ...(counts.manual > 0 ? [`${counts.manual} to check manually`] : []),
  ].join(", ");
  const { style } = world;
  const painted = counts.error > 0 ? style.bad(sum) : style.good(sum);
  const gap = lines.length > 0 && lines.at(-1) !== "" ? [""] : [];
  return [
    ...lines,
    ...gap,
    ...(missing.length > 0 ? ["Not checked:", ...missing, ""] : []),
    painted + (isVerbose || counts.good === 0 ? "" : style.dim(" (--verbose shows all)")),
  ];
}

type Merged = ReturnType<typeof mergeNodes>[number];

/** Merges identical findings of several nodes, each of which may suggest a different command. `who` is a prefix like `node1, node2: `. */
function mergeNodes(results: readonly Finding[]) {
  const groups = Map.groupBy(results, ({ check, state, symptom, cause }) =>
    JSON.stringify([check, state, symptom, cause]),
  );
  return [...groups.values()].map((group) => {
    const names = group.flatMap(({ node }) => node ?? []);
    const commands = [...new Set(group.flatMap(({ command }) => command ?? []))];
    return { ...group[0], commands, who: names.length === 0 ? "" : `${names.join(", ")}: ` };
  });
}

function findingLines(
  { who, check, state, symptom, cause, commands }: Merged,
  world: World,
): string[] {
  const { style } = world;
  const isWrong = state === "error" || state === "warning";
  const title = isWrong ? style.bad(state) : style.dim(state);
  const lines = [
    `${title} ${style.bold(printable(check))}  ${printable(`${who}${symptom}`)}`,
    ...(cause === null ? [] : [`  why:  ${printable(cause)}`]),
    ...commands.map((each) => `  run:  ${style.bold(printable(typedLine(world, each)))}`),
  ];
  return lines.length === 1 ? lines : [...lines, ""];
}

function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

export interface ClusterResult extends CheckResult {
  /** The nodes to which a suggested `redis-cli` command must go. */
  readonly on?: readonly string[];
}

/** `node` is null for a finding about the cluster or the connection to it. */
export interface Finding extends ClusterResult {
  readonly node: string | null;
  /** In a sharded cluster, the shard that it is about. For a finding about a whole shard, `node` is `shard <id>`. */
  readonly shard?: number;
}

export interface Diagnosis {
  /** True if there are no errors. Warnings do not count. */
  readonly healthy: boolean;
  readonly counts: Readonly<Record<CheckState, number>>;
  readonly results: readonly Finding[];
}

export function diagnosis(results: readonly Finding[]): Diagnosis {
  const counts = { good: 0, warning: 0, error: 0, manual: 0, unknown: 0 };
  for (const { state } of results) counts[state]++;
  return { healthy: counts.error === 0, counts, results };
}

export function of(node: string | null, results: readonly ClusterResult[]): readonly Finding[] {
  return results.map((result) => ({ node, ...result }));
}
