/** The findings for the cluster and its nodes, and the resulting verdict. */
import type { CheckResult, CheckState } from "@ferrite/node/checkup";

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
  const count = (state: CheckState): number =>
    results.filter((result) => result.state === state).length;
  const counts = {
    good: count("good"),
    warning: count("warning"),
    error: count("error"),
    manual: count("manual"),
    unknown: count("unknown"),
  };
  return { healthy: counts.error === 0, counts, results };
}

export function of(node: string | null, results: readonly ClusterResult[]): readonly Finding[] {
  return results.map((result) => ({ node, ...result }));
}
