/** Whose backups are meant. Each restore and each recovery makes a new cluster, which goes on in the folder of the one before. */
import { InvalidArgumentError } from "commander";
import { CliError } from "../errors.ts";
import type { NamedBackup } from "./backup-names.ts";

/** As much of an id as names of backups have. @throws InvalidArgumentError */
export function readCluster(text: string): string {
  if (/^[0-9a-f]{8}(-[0-9a-f-]{27})?$/i.test(text)) return text.slice(0, 8).toLowerCase();
  throw new InvalidArgumentError("It must be the id of a cluster, or its first eight characters.");
}

/**
 * It does not guess: the newest may be of a cluster that shares the folder, or of an empty one that formed on lost disks.
 * @param backups as `namedBackups` sorts them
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
