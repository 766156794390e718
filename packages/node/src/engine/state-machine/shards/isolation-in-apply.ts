/**
 * Applies the writes that decide whether a shard serves clients while it cannot reach the others.
 * cluster/shards/DESIGN.md has the safety argument.
 */
import { isolationRule, votingShards } from "../../shards/majority.ts";
import type { ShardState, StrictRule } from "../../shards/shard-state.ts";
import type { ClusterSettings } from "../cluster-settings.ts";
import type { IsolationWrite, ShardWrite } from "./shard-writes.ts";

export function isIsolationWrite(write: ShardWrite): write is IsolationWrite {
  return ["confirmRule", "exclude", "readmit"].includes(write.kind);
}

/** A write that is outdated changes nothing. */
export function applyIsolationWrite(
  shards: ShardState,
  write: IsolationWrite,
  index: number,
): number {
  const record = shards.record!;
  if (write.kind === "exclude") shards.update({ excludedIndex: index });
  else if (write.kind === "readmit") {
    const { excludedIndex, ...rest } = record;
    if (excludedIndex === write.excludedIndex) shards.restore(rest);
  } else if (record.strictRule !== undefined && coversRule(write, record.strictRule)) {
    const before = record.strictRule.confirmed;
    const confirmed = record.map.shards
      .flatMap(({ clusterId }) => clusterId ?? [])
      .filter((clusterId) => clusterId === write.clusterId || before.includes(clusterId));
    shards.update({ strictRule: { ...record.strictRule, confirmed } });
  }
  return 0;
}

/** Whether a group that has copied these revisions follows the rule. */
export function coversRule(
  copied: Pick<StrictRule, "revision" | "mapRevision">,
  rule: StrictRule,
): boolean {
  return copied.revision >= rule.revision && (copied.mapRevision ?? 0) >= (rule.mapRevision ?? 0);
}

/** Runs a change of the first shard's map or settings. If it alters the rule or the voting shards, each group must confirm them again. */
export function watchingRule<Result>(
  shards: ShardState,
  settings: ClusterSettings,
  change: () => Result,
): Result {
  const before = ruleText(shards, settings);
  const result = change();
  const after = ruleText(shards, settings);
  if (after !== null && after !== before) forgetConfirmedRules(shards, settings);
  return result;
}

/** Identifies what an isolated shard needs in order to serve. Null if it needs nothing. */
function ruleText({ record }: ShardState, { current }: ClusterSettings): string | null {
  const rule = record === null ? "serve" : isolationRule(record.map, current.isolatedShards);
  if (rule === "serve") return null;
  const voting = rule === "majority" ? votingShards(record!.map) : [];
  return [rule, ...voting.map(({ id, clusterId }) => `${id}=${clusterId}`)].join();
}

/** Any other shard may still follow an earlier rule, so each must confirm the current one. */
export function forgetConfirmedRules(shards: ShardState, { revision }: ClusterSettings): void {
  const { map } = shards.record!;
  const ofMap = map.sharedSettings === undefined ? {} : { mapRevision: map.revision };
  shards.update({ strictRule: { revision, ...ofMap, confirmed: [] } });
}
