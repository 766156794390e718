/**
 * Finds the key for each file of an archive. Files have different keys after a key rotation, and none from before
 * encryption was enabled.
 */
import { isEncryptedWith, type OpenBackup } from "@ferrite/node/backup";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { askedSecret, givenSecrets, KEY_VARIABLE } from "./backup-secret.ts";
import type { ReadingKeyFlags } from "./source-options.ts";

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
