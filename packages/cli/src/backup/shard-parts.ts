/** Finds the other files of a backup from one of them: those of the other shards, and the segments. */
import { openBackup, type BackupHeader, type OpenBackup } from "@ferrite/node/backup";
import { CliError } from "../errors.ts";
import { siblingName } from "./backup-names.ts";
import type { FoundBackup } from "./backup-location.ts";
import type { BackupStore } from "./backup-store.ts";
import { segmentFolder } from "./segment-store.ts";

export interface KnownPart {
  readonly header: BackupHeader;
  readonly file: FoundBackup["file"];
}

/** @throws CliError, BackupError */
export function openStored(store: BackupStore, name: string): Promise<OpenBackup> {
  return openBackup(store.pathOf(name), store.read(name));
}

/** Where the segment files of a backup are. Null for standard input. */
export function segmentFolderOf({ header, file }: KnownPart): BackupStore | null {
  return file && segmentFolder(file.store, header.clusterId);
}

/** @throws CliError, BackupError */
export async function openShardPart({ header, file }: KnownPart, id: number): Promise<OpenBackup> {
  const { set, ids } = header.shard!;
  if (!ids.includes(id)) {
    throw new CliError(
      "notFound",
      `the backup has the shards ${ids.join(", ")}, but not ${id}; a shard without slots starts with an empty directory`,
    );
  }
  const name = file === null ? null : siblingName(file.name, id);
  if (file === null || name === null) {
    throw new CliError(
      "badArgument",
      `this is only shard ${header.shard!.id} of a backup: name its folder, in which all parts have their original names`,
    );
  }
  const part = await openStored(file.store, name);
  if (part.header.shard?.set === set && part.header.shard.id === id) return part;
  await part.close();
  throw new CliError("refused", `${part.name} is not shard ${id} of the same backup`);
}
