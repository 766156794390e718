/**
 * Redis settings that tools query or that every redis.conf contains, and that have a fixed value in Ferrite. CONFIG SET
 * rejects another value. In a file, another value causes a warning, or fails the start if the node would otherwise take
 * a different role than the file describes.
 */
export interface FixedSetting {
  readonly name: string;
  readonly value: string;
  /** Redis rejects CONFIG SET of this setting too. */
  readonly immutable: boolean;
  /** Another value fails the start. */
  readonly isRequired: boolean;
  /** The explanation shown to a user who sets another value. */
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
    "sharding is configured with shards, shard-id and first-shard, and a port for cluster " +
      "clients with cluster-client-port; CONFIG GET shows yes on the ports that serve them",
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

/** Shows an empty value as `""`. */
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
