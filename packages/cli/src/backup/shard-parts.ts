/** Finds the other files of a sharded cluster's backup from one of them. */
import { openBackup, type BackupHeader, type OpenBackup } from "@ferrite/node/backup";
import { CliError } from "../errors.ts";
import { siblingName } from "./backup-names.ts";
import type { FoundBackup } from "./backup-location.ts";

export interface KnownPart {
  readonly header: BackupHeader;
  readonly file: FoundBackup["file"];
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
  const part = await openBackup(file.store.pathOf(name), file.store.read(name));
  if (part.header.shard?.set === set && part.header.shard.id === id) return part;
  await part.close();
  throw new CliError("refused", `${part.name} is not shard ${id} of the same backup`);
}
