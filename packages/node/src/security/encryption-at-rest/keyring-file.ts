/** Reads, replaces and rewraps `at-rest.json` in the data directory. */
import { writeFileDurably, type FileSystem } from "@ferrite/storage";
import { AtRestError } from "./errors.ts";
import {
  newKeyringKey,
  openKeyring,
  parseKeyringFile,
  sealKeyring,
  type Keyring,
  type KeyringFile,
} from "./keyring.ts";
import type { KeySource, WrapContext, WrappedSecret } from "./key-source.ts";

export const KEYRING_FILE_NAME = "at-rest.json";
/** A keyring with `NODE_KEYS_MAX` keys takes only a few kilobytes. */
const FILE_BYTES_MAX: number = 64 * 1024;

export function keyringPath(dataDirectory: string): string {
  return `${dataDirectory}/${KEYRING_FILE_NAME}`;
}

/** Parses the file without authenticating it. Returns null if it does not exist. @throws AtRestError `KEYRING_DAMAGED` */
export function readKeyringFile(fileSystem: FileSystem, path: string): KeyringFile | null {
  if (!fileSystem.exists(path)) return null;
  const handle = fileSystem.open(path, "read");
  try {
    // An oversized file is truncated here and then fails to parse as JSON.
    const bytes = Buffer.alloc(Math.min(handle.sizeBytes(), FILE_BYTES_MAX));
    handle.read(bytes, 0);
    return parseKeyringFile(bytes, path);
  } finally {
    handle.close();
  }
}

interface KeyringLocation {
  readonly fileSystem: FileSystem;
  readonly path: string;
}

interface KeyringState {
  readonly keyring: Keyring;
  readonly keyringKey: Uint8Array;
  readonly wrapping: WrappedSecret;
}

/**
 * An unlocked keyring. Changes are encrypted with the keyring's own key and need no key-encryption key, so a rotation can finish
 * while Vault is down.
 */
export class OpenKeyring {
  readonly #at: KeyringLocation;
  #state: KeyringState;

  private constructor(at: KeyringLocation, state: KeyringState) {
    this.#at = at;
    this.#state = state;
  }

  /** Wraps a new keyring and writes it. @throws AtRestError, in which case no file is created */
  static async create(
    at: KeyringLocation,
    keyring: Keyring,
    source: KeySource,
  ): Promise<OpenKeyring> {
    const keyringKey = newKeyringKey();
    const wrapping = await source.wrap(keyringKey, keyring);
    const opened = new OpenKeyring(at, { keyring, keyringKey, wrapping });
    opened.#write({});
    return opened;
  }

  /** @throws AtRestError `WRONG_KEY`, `KEYRING_DAMAGED` or what the source throws; nothing is written */
  static async open(
    at: KeyringLocation,
    file: KeyringFile,
    source: KeySource,
  ): Promise<OpenKeyring> {
    const keyringKey = await unwrapped(at.path, file, source);
    const keyring = openKeyring(file, keyringKey, at.path);
    return new OpenKeyring(at, { keyring, keyringKey, wrapping: file.wrapping });
  }

  get contents(): Keyring {
    return this.#state.keyring;
  }

  /** The ID of the key-encryption key that currently wraps the keyring. */
  get wrappingKeyId(): string {
    return this.#state.wrapping.keyId;
  }

  get wrappedBy(): WrappedSecret["by"] {
    return this.#state.wrapping.by;
  }

  /** @throws AtRestError if `source` cannot unwrap the keyring's current key */
  async prove(source: KeySource): Promise<void> {
    await proveOpens(source, { ...this.#state, context: this.contents });
  }

  /** The change is durable on return. A file system error is thrown and leaves the old contents, on disk and in memory. */
  replace(keyring: Keyring): void {
    this.#write({ keyring });
  }

  /**
   * Generates a new keyring key and wraps it with the current key-encryption key. A retired key-encryption key can then open only
   * older copies of the file.
   * @throws AtRestError or a file system error, leaving the keyring unchanged
   */
  async rewrap(source: KeySource): Promise<void> {
    const keyringKey = newKeyringKey();
    const wrapping = await source.wrap(keyringKey, this.#state.keyring);
    await proveOpens(source, { keyringKey, wrapping, context: this.#state.keyring });
    const before = this.#state.keyringKey;
    this.#write({ keyringKey, wrapping });
    before.fill(0);
  }

  /** The change takes effect in memory only once it is durable. */
  #write(change: Partial<KeyringState>): void {
    const next = { ...this.#state, ...change };
    const bytes = sealKeyring(next.keyring, next.keyringKey, next.wrapping);
    writeFileDurably(this.#at.fileSystem, this.#at.path, bytes);
    this.#state = next;
  }
}

async function unwrapped(path: string, file: KeyringFile, source: KeySource): Promise<Uint8Array> {
  try {
    return await source.unwrap(file.wrapping, file);
  } catch (error) {
    if (!(error instanceof AtRestError)) throw error;
    throw new AtRestError(error.code, `${path} cannot be opened: ${error.message}`, {
      cause: error,
    });
  }
}

/** Detects a source that can wrap but not unwrap (such as through a Vault policy), which would otherwise fail the next startup. */
async function proveOpens(
  source: KeySource,
  wrapped: Omit<KeyringState, "keyring"> & { readonly context: WrapContext },
): Promise<void> {
  const back = await source.unwrap(wrapped.wrapping, wrapped.context);
  if (!Buffer.from(back).equals(wrapped.keyringKey)) {
    throw new AtRestError(
      "WRONG_KEY",
      `${source.place} cannot unwrap what it wrapped; nothing was changed`,
    );
  }
}

/** Tests the source by wrapping and unwrapping a throwaway key, before anything depends on it. */
export async function probeSource(source: KeySource): Promise<void> {
  const context = { nodeId: "probe", clusterId: "probe" };
  const keyringKey = newKeyringKey();
  const wrapping = await source.wrap(keyringKey, context);
  await proveOpens(source, { keyringKey, wrapping, context });
}
