/**
 * Applies the writes that decide whether a shard serves clients while it cannot reach the first shard, which owns the
 * slot map and the users. The rule is `serve` or `refuse`. cluster/shards/DESIGN.md has the safety argument.
 */
import type { ShardState } from "../../shards/shard-state.ts";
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
  } else if (record.strictRule !== undefined && write.revision >= record.strictRule.revision) {
    const { revision, confirmed: before } = record.strictRule;
    const confirmed = record.map.shards
      .flatMap(({ clusterId }) => clusterId ?? [])
      .filter((clusterId) => clusterId === write.clusterId || before.includes(clusterId));
    shards.update({ strictRule: { revision, confirmed } });
  }
  return 0;
}

/**
 * Called when the first shard has switched to `refuse` or was restored from a backup. Any other shard may still follow
 * `serve`, so each must confirm the rule again.
 */
export function forgetConfirmedRules(shards: ShardState, { revision }: ClusterSettings): void {
  if (shards.isSharded) shards.update({ strictRule: { revision, confirmed: [] } });
}
