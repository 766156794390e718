/**
 * Selects one cluster's backups in a folder. Each restore or recovery creates a new cluster ID, often with the same
 * backup folder.
 */
import { InvalidArgumentError } from "commander";
import { CliError } from "../errors.ts";
import type { NamedBackup } from "./backup-names.ts";

/** Returns the eight characters of a cluster ID that backup names contain. @throws InvalidArgumentError */
export function readCluster(text: string): string {
  if (/^[0-9a-f]{8}(-[0-9a-f-]{27})?$/i.test(text)) return text.slice(0, 8).toLowerCase();
  throw new InvalidArgumentError("It must be the id of a cluster, or its first eight characters.");
}

/**
 * Never guesses among clusters: the newest backup may belong to another cluster that shares the folder, or to an empty
 * one that formed after disks were lost.
 * @param backups in the order of `namedBackups`
 * @throws CliError
 */
export function backupsOfCluster(
  backups: readonly NamedBackup[],
  { path, cluster }: { readonly path: string; readonly cluster: string | null },
): readonly NamedBackup[] {
  const newest = new Map(backups.map((backup) => [backup.cluster, backup.timeMs]));
  if (newest.size === 0) throw new CliError("notFound", `${path} contains no backup`);
  if (cluster === null && newest.size === 1) return backups;
  const meant = backups.filter((backup) => backup.cluster === cluster);
  if (meant.length > 0) return meant;
  const choices = [...newest]
    .toSorted(([, left], [, right]) => right - left)
    .map(([id, timeMs]) => `${id} (last backup ${new Date(timeMs).toJSON()})`);
  const what =
    cluster === null ? `backups of ${newest.size} clusters` : `no backup of cluster ${cluster}`;
  throw new CliError(
    "badArgument",
    `${path} contains ${what}: choose one with --from-cluster ${choices.join(" or ")}`,
  );
}
