/** Opens stored backups. From one file, it finds the key, the files of the other shards, and the segments. */
import {
  BackupError,
  openBackup,
  isEncryptedWith,
  type BackupHeader,
  type OpenBackup,
} from "@ferrite/node/backup";
import { CliError, badArgument } from "../errors.ts";
import { siblingName } from "./backup-names.ts";
import type { FoundBackup, ReadingKeyFlags } from "./backup-location.ts";
import type { BackupStore } from "./backup-store.ts";
import { segmentFolder } from "./segment-store.ts";
import type { World } from "../world.ts";
import { askedSecret, givenSecrets, KEY_VARIABLE } from "./backup-secret.ts";

/**
 * Finds the key for each file of an archive. Files have different keys after a key rotation, and none from before
 * encryption was enabled.
 */
export class ArchiveSecrets {
  readonly #world: World;
  readonly #keyFiles: readonly string[];
  readonly #allowsPlaintext: boolean;
  /** True once a key was given or needed. An unencrypted file could then be a forgery. */
  #expectsEncryption: boolean;
  /** The name of an unencrypted file that was read, or null. */
  #plaintext: string | null = null;
  /** Loaded when the first file needs a key. */
  #given: readonly string[] | null = null;
  readonly #typed: string[] = [];

  constructor(world: World, { keyFile = [], requireEncryption, allowPlaintext }: ReadingKeyFlags) {
    this.#world = world;
    this.#keyFiles = keyFile;
    this.#allowsPlaintext = allowPlaintext;
    this.#expectsEncryption =
      requireEncryption || keyFile.length > 0 || (world.environment[KEY_VARIABLE] ?? "") !== "";
  }

  /** If no key matches, returns a wrong key or null, so that reading the file reports the problem. @throws CliError */
  async of({ header, name }: OpenBackup): Promise<string | null> {
    if (header.encryption === null) this.#plaintext = name;
    else this.#expectsEncryption = true;
    if (this.#expectsEncryption && this.#plaintext !== null && !this.#allowsPlaintext) {
      throw new CliError(
        "refused",
        `${this.#plaintext} is not encrypted, so its origin cannot be verified; if you trust it, pass --allow-plaintext`,
      );
    }
    if (header.encryption === null) return null;
    this.#given ??= await givenSecrets(this.#world, this.#keyFiles);
    for (const secret of [...this.#given, ...this.#typed]) {
      if (await isEncryptedWith(header, secret)) return secret;
    }
    const [first] = this.#given;
    if (first !== undefined) return first;
    const typed = await askedSecret(this.#world, name);
    if (typed !== null) this.#typed.push(typed);
    return typed;
  }
}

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
    throw badArgument(
      `this is only shard ${header.shard!.id} of a backup: name its folder, in which all parts have their original names`,
    );
  }
  const part = await openStored(file.store, name);
  if (part.header.shard?.set === set && part.header.shard.id === id) return part;
  await part.close();
  throw new CliError("refused", `${part.name} is not shard ${id} of the same backup`);
}

/** @throws CliError, BackupError */
export async function storedHeader(store: BackupStore, name: string): Promise<BackupHeader> {
  const backup = await openStored(store, name);
  await backup.close();
  return backup.header;
}

/** Returns null if the file has vanished or is corrupt, because nothing can then be restored from it. */
export async function headerOf(store: BackupStore, name: string): Promise<BackupHeader | null> {
  try {
    return await storedHeader(store, name);
  } catch (error) {
    if (error instanceof CliError && error.code === "notFound") return null;
    if (!(error instanceof BackupError)) throw error;
    if (error.code === "NEWER") throw new CliError("refused", error.message, { cause: error });
    return null;
  }
}
