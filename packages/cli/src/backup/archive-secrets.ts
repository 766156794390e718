/** The keys of an archive: its files have different ones where the key was changed, and none from before there was one. */
import { isEncryptedWith, type OpenBackup } from "@ferrite/node/backup";
import type { World } from "../world.ts";
import { askedSecret, givenSecrets } from "./backup-secret.ts";

export class ArchiveSecrets {
  readonly #world: World;
  readonly #keyFiles: readonly string[];
  /** Null until a file needs one. */
  #given: readonly string[] | null = null;
  readonly #typed: string[] = [];

  constructor(world: World, keyFiles: readonly string[]) {
    this.#world = world;
    this.#keyFiles = keyFiles;
  }

  /** When none fits, one that does not, or null: to read the file with it says what is wrong. */
  async of({ header, name }: OpenBackup): Promise<string | null> {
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
