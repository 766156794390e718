/** Applies the writes that decide whether a shard serves without the first shard. cluster/shards/DESIGN.md has the argument. */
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

/** The first shard has switched to `refuse` or was restored, so any other shard may still follow `serve`. */
export function forgetConfirmedRules(shards: ShardState, { revision }: ClusterSettings): void {
  if (shards.isSharded) shards.update({ strictRule: { revision, confirmed: [] } });
}
