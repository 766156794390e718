/** A shard channel belongs to a slot, as a key does. */
import type { KeySpec } from "../command.ts";
import { keyRange } from "../key-specs.ts";

export const SHARD_CHANNELS: KeySpec = keyRange(1, -1, "not_key");

export const ONE_SHARD_CHANNEL: KeySpec = {
  ...SHARD_CHANNELS,
  findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
};
