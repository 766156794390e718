/** A shard channel belongs to a slot, as a key does. */
import type { KeySpec } from "../command.ts";

export const SHARD_CHANNELS: KeySpec = {
  flags: ["not_key"],
  beginSearch: { kind: "index", index: 1 },
  findKeys: { kind: "range", lastKey: -1, keyStep: 1, limit: 0 },
};

export const ONE_SHARD_CHANNEL: KeySpec = {
  ...SHARD_CHANNELS,
  findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
};
