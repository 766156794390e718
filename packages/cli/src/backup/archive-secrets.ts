/** The keys of an archive: its files have different ones where the key was changed, and none from before there was one. */
import { isEncryptedWith, type OpenBackup } from "@ferrite/node/backup";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { askedSecret, givenSecrets, KEY_VARIABLE } from "./backup-secret.ts";
import type { ReadingKeyFlags } from "./source-options.ts";

export class ArchiveSecrets {
  readonly #world: World;
  readonly #keyFiles: readonly string[];
  readonly #requiresEncryption: boolean;
  /** Whether a plain file would be a surprise now: of several in a row the first is told. */
  #expectsEncryption: boolean;
  /** Null until a file needs one. */
  #given: readonly string[] | null = null;
  readonly #typed: string[] = [];

  constructor(world: World, { keyFile = [], requireEncryption }: ReadingKeyFlags) {
    this.#world = world;
    this.#keyFiles = keyFile;
    this.#requiresEncryption = requireEncryption;
    this.#expectsEncryption = keyFile.length > 0 || (world.environment[KEY_VARIABLE] ?? "") !== "";
  }

  /** When none fits, one that does not, or null: to read the file with it says what is wrong. @throws CliError */
  async of({ header, name }: OpenBackup): Promise<string | null> {
    if (header.encryption === null) {
      this.#notePlain(name);
      return null;
    }
    this.#expectsEncryption = true;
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

  #notePlain(name: string): void {
    const text = `${name} is not encrypted, so its origin cannot be verified`;
    if (this.#requiresEncryption) throw new CliError("refused", text);
    if (!this.#expectsEncryption) return;
    this.#expectsEncryption = false;
    this.#world.complain(`ferrite: ${text}; --require-encryption refuses such files`);
  }
}
