/** Resolves a backup location: a file, a folder, `s3://bucket/prefix/`, or `-`. */
import { stat } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import { nullIfMissing, badArgument } from "../errors.ts";
import type { World } from "../world.ts";
import { namedBackups, backupsOfCluster, readCluster } from "./backup-names.ts";
import { FolderStore, type BackupStore } from "./backup-store.ts";
import { Option, type Command } from "commander";
import { collect } from "../connection/connection-options.ts";

export interface ReadingKeyFlags {
  readonly keyFile?: readonly string[];
  readonly requireEncryption: boolean;
  readonly allowPlaintext: boolean;
}

export interface SourceFlags extends ReadingKeyFlags {
  readonly fromCluster?: string;
}

export const SOURCE_HELP =
  "a backup file, a folder (uses its newest backup), an s3:// URL, or - for standard input";

/** Options shared by all commands that read backups, so that `backup verify` predicts what the others will do. */
export function withSourceOptions(command: Command): Command {
  return command
    .option(
      "--key-file <file>",
      "file with the passphrase or key of an encrypted backup (repeatable)",
      collect,
    )
    .option(
      "--allow-plaintext",
      "accept unencrypted files although a key is given, and restore encrypted data unencrypted",
      false,
    )
    .addOption(
      new Option("--require-encryption", "reject unencrypted files even if no key is given")
        .default(false)
        .conflicts("allowPlaintext"),
    )
    .option(
      "--from-cluster <id>",
      "the cluster to use if the folder has backups of several",
      readCluster,
    );
}

const STANDARD_STREAM = "-";

export type BackupLocation =
  /** Standard output or input. */
  | { readonly kind: "stream" }
  /** `name` is null for a folder, in which each backup gets a generated name. */
  | { readonly kind: "store"; readonly store: BackupStore; readonly name: string | null };

export async function backupLocation(world: World, text: string): Promise<BackupLocation> {
  if (text === STANDARD_STREAM) return { kind: "stream" };
  if (text.startsWith("s3://")) {
    const { s3Location } = await import("./s3/s3-store.ts");
    return { kind: "store", ...(await s3Location(world, text)) };
  }
  const path = resolve(world.workingDirectory, text);
  const isFolder =
    text.endsWith("/") || (await stat(path).catch(nullIfMissing))?.isDirectory() === true;
  return isFolder
    ? { kind: "store", store: new FolderStore(path), name: null }
    : { kind: "store", store: new FolderStore(dirname(path)), name: basename(path) };
}

export interface FoundBackup {
  readonly name: string;
  readonly pieces: AsyncIterable<Buffer>;
  /** Null for standard input. */
  readonly file: { readonly store: BackupStore; readonly name: string } | null;
}

/** Opens one backup. For a folder, this is the newest backup, without the archived log. @throws CliError */
export async function readPlace(
  world: World,
  path: string,
  { fromCluster: cluster = null }: { readonly fromCluster?: string | null },
): Promise<FoundBackup> {
  const place = await backupLocation(world, path);
  if (place.kind === "store" && place.name === null) {
    const { store } = place;
    const { name } = backupsOfCluster(namedBackups(await store.list()), { path, cluster }).at(-1)!;
    return { name: store.pathOf(name), pieces: store.read(name), file: { store, name } };
  }
  refuseClusterChoice(path, cluster);
  if (place.kind === "stream") {
    const pieces = async function* (): AsyncGenerator<Buffer> {
      for await (const piece of world.input.pieces())
        yield Buffer.from(piece.buffer, piece.byteOffset, piece.length);
    };
    return { name: "standard input", pieces: pieces(), file: null };
  }
  const file = { store: place.store, name: place.name! };
  return { name: path, pieces: file.store.read(file.name), file };
}

/** For a path that is not a folder. @throws CliError badArgument if a cluster was chosen */
export function refuseClusterChoice(path: string, cluster: string | null): void {
  if (cluster === null) return;
  throw badArgument(`--from-cluster needs a folder, and ${path} is not one`);
}
