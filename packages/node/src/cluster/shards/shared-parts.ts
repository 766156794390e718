/** Selects the parts of the shared state that another shard lacks. */
import { FIRST_SHARD, shardOf } from "../../engine/shards/slot-map.ts";
import type { SharedParts } from "../../engine/state-machine/shards/shard-writes.ts";
import type { ShardNode } from "./shard-node.ts";
import type { KnownState } from "./shard-requests.ts";

/** Requires a group that has joined. All parts are of one moment, so a shard that has a change also has every earlier one. */
export function partsFor(
  node: ShardNode,
  shardId: number,
  { known: claimed, settingsRevision }: KnownState,
): SharedParts {
  const { users, scripts, searchIndexes, settings } = node.replica.machine;
  const record = node.record!;
  const { map, definitionsRevision: revision } = record;
  const isSameFirst = claimed?.first === map.shards[0].clusterId;
  const known = isSameFirst ? claimed : { map: -1, users: -1, definitions: -1 };
  const ownSettings = record.id === FIRST_SHARD ? settings.revision : record.settingsRevision;
  const lacksSettings =
    settingsRevision !== undefined &&
    ownSettings !== undefined &&
    // The map records a shard's feature level only once that shard and the first one are at level 11. `stopsWhenIsolated`
    // relies on that.
    shardOf(map, shardId)?.level !== undefined &&
    (!isSameFirst || ownSettings > settingsRevision);
  const sharesAll = map.sharedSettings !== undefined;
  return {
    ...(lacksSettings
      ? { settings: { revision: ownSettings, words: settings.sharedWords(sharesAll) } }
      : {}),
    ...(map.revision > known.map ? { map } : {}),
    ...(users.revision > known.users ? { users: users.record() } : {}),
    ...(revision > known.definitions && {
      definitions: {
        revision,
        libraries: scripts.libraries.record(),
        searchIndexes: searchIndexes.record(),
      },
    }),
  };
}
