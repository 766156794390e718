/** The settings that make a Raft group one shard of a larger cluster. */
import { SHARDS_MAX } from "../../engine/shards/slot-map.ts";
import { peerList } from "../kinds/network-kinds.ts";
import { path, integer } from "../kinds/value-kinds.ts";
import { settingGroup } from "./setting.ts";

export const SHARD_SETTINGS = settingGroup("cluster", {
  shardId: {
    name: "shard-id",
    kind: integer({ min: 0, max: SHARDS_MAX - 1 }),
    defaultText: "0",
    about:
      "The shard that this node's group forms. 0 is the first shard, or an unsharded cluster. " +
      "Any other group needs `first-shard` and serves no client until it has joined.",
  },
  firstShard: {
    name: "first-shard",
    kind: peerList,
    defaultMeaning: "none",
    about:
      "Names and peer addresses of nodes of the first shard, which a group with a `shard-id` " +
      "asks to join. The first shard admits it as it admits a member: by invitation, " +
      "`join-token` or `member-join auto`.",
  },
  firstShardFile: {
    name: "first-shard-file",
    kind: path,
    defaultMeaning: "none",
    about:
      "File with up to 64 further `name=host:port` entries for `first-shard`; `#` starts a " +
      "comment. It can be created or changed while the node runs.",
  },
  shards: {
    name: "shards",
    kind: integer({ min: 1, max: SHARDS_MAX }),
    defaultText: "1",
    about:
      "On the first shard, a value above 1 turns sharding on. Once so many shards have joined, " +
      "the slots are divided evenly among them. That happens once for each higher value; a " +
      "lower value removes no shard. It does not turn sharding on while a member has a Sentinel port.",
  },
});
