/**
 * Settings of Redis that tools ask for or that stand in every redis.conf, and whose answer is always the same here.
 * CONFIG SET refuses another value with the reason. In a file it is passed over and told, as most of these are promises
 * that are kept here in any case; where a node would be something else than it was told to be, the start is refused.
 */
export interface FixedSetting {
  readonly name: string;
  readonly value: string;
  /** CONFIG SET of this one is refused even in Redis. */
  readonly immutable: boolean;
  /** Another value stops the start. */
  readonly isRequired: boolean;
  /** Why it is so, as an answer to someone who wants another value. */
  readonly reason: string;
}

export const FIXED_SETTINGS: readonly FixedSetting[] = [
  fixed("save", "", "snapshots are triggered by snapshot-log-bytes, not by time"),
  fixed("appendonly", "yes", "every write is in the log of a quorum before it is acknowledged"),
  fixed("appendfsync", "always", "every write is on disk on a quorum before it is acknowledged"),
  fixed("no-appendfsync-on-rewrite", "no", "every write is on disk before it is acknowledged"),
  fixed(
    "stop-writes-on-bgsave-error",
    "yes",
    "a node that cannot write to its disk rejects writes",
  ),
  immutable("databases", "16", "there are always 16 databases"),
  immutable("daemonize", "no", "run Ferrite under systemd, in a container or with `ferrite dev`"),
  immutable(
    "supervised",
    "no",
    "Ferrite runs in the foreground, and notifies systemd if the unit has Type=notify",
  ),
  immutable("logfile", "", "logs go to standard output"),
  required(
    "cluster-enabled",
    "no",
    "sharding is configured with shards, shard-id and first-shard; CONFIG GET then shows yes",
  ),
  required("replicaof", "", "cluster members are configured with peers"),
  required("slaveof", "", "cluster members are configured with peers"),
];

const BY_NAME: ReadonlyMap<string, FixedSetting> = new Map(
  FIXED_SETTINGS.map((setting) => [setting.name, setting]),
);

/** The fixed setting of that name (any case), or undefined. */
export function fixedSetting(name: string): FixedSetting | undefined {
  return BY_NAME.get(name.toLowerCase());
}

/** `value`, with quotes when there is nothing to be seen. */
export function shownFixed({ value }: FixedSetting): string {
  return value === "" ? '""' : value;
}

function fixed(name: string, value: string, reason: string): FixedSetting {
  return { name, value, reason, immutable: false, isRequired: false };
}

function immutable(name: string, value: string, reason: string): FixedSetting {
  return { name, value, reason, immutable: true, isRequired: false };
}

function required(name: string, value: string, reason: string): FixedSetting {
  return { name, value, reason, immutable: true, isRequired: true };
}
