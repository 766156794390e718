/**
 * The keys of one node, and their format in `at-rest.json`:
 *
 *   { "format": 1, "nodeId", "clusterId",
 *     "wrapping": { "by", "keyId", "text" },      the keyring's key, wrapped by the key-encryption key (key-source.ts)
 *     "nonce": 12 bytes, "sealed": ... }          all else, AES-256-GCM under the keyring's key
 *
 *   sealed: { "revision", "acceptsPlainFiles", "lastKeyId", "keys": [{ "id", "bytes" }, ...] }   newest key first
 *
 * One tag authenticates the whole file, because everything outside `sealed` is associated data. Without the key-encryption key, an
 * attacker cannot read a node key, re-enable `acceptsPlainFiles` or move the file to another node. An older copy of the file is still
 * valid: it opens with keys that have since been retired, but cannot decrypt files created under newer node keys.
 */
import { randomBytes } from "node:crypto";
import {
  atRestKeyBytes,
  nonceBytes,
  seal,
  unseal,
  readStart,
  writeFileDurably,
  type AtRestKey,
  type AtRestKeys,
  type FileSystem,
} from "@ferrite/storage";
import { z } from "zod";
import { decodeText, TextFileError } from "../../platform/files/index.ts";
import { AtRestError } from "./errors.ts";
import type { WrapContext, WrappedSecret, KeySource } from "./key-source.ts";

/** The decrypted contents of the keyring. */
export interface Keyring {
  readonly nodeId: string;
  readonly clusterId: string;
  /** Counts changes, so that operators can compare copies. */
  readonly revision: number;
  readonly acceptsPlainFiles: boolean;
  /** Key IDs are never reused, even after a key is dropped. */
  readonly lastKeyId: number;
  /** Newest first. The first key is the current one. */
  readonly keys: readonly [AtRestKey, ...AtRestKey[]];
}

/** Limits the node keys that files may still need. Each completed rotation drops the older ones. */
export const NODE_KEYS_MAX = 16;

/** The parsed file, not yet authenticated. */
export type KeyringFile = z.infer<typeof fileSchema>;

const base64 = z.string().regex(/^[A-Za-z0-9+/]*={0,2}$/);

const fileSchema = z.strictObject({
  format: z.literal(1),
  nodeId: z.string().min(1),
  clusterId: z.string().min(1),
  wrapping: z.strictObject({
    by: z.enum(["local", "vault"]),
    keyId: z.string().min(1),
    text: z.string().min(1),
  }),
  nonce: base64,
  sealed: base64,
});

const contentsSchema = z.strictObject({
  revision: z.int().min(1),
  acceptsPlainFiles: z.boolean(),
  lastKeyId: z.int().min(1),
  keys: z
    .array(z.strictObject({ id: z.int().min(1), bytes: base64 }))
    .min(1)
    .max(NODE_KEYS_MAX),
});

function newKeyBytes(): Uint8Array {
  return Uint8Array.from(randomBytes(atRestKeyBytes));
}

export function newKeyring(context: WrapContext, acceptsPlainFiles: boolean): Keyring {
  const first = { id: 1, bytes: newKeyBytes() };
  return { ...context, revision: 1, acceptsPlainFiles, lastKeyId: 1, keys: [first] };
}

/** The keys in the form that the log, the snapshots and other encrypted files use. */
export function storageKeys({ nodeId, keys, acceptsPlainFiles }: Keyring): AtRestKeys {
  const [current, ...older] = keys;
  return { nodeId, current, older, acceptsPlainFiles };
}

/** Encrypts the keyring and returns the contents of the file. */
export function sealKeyring(
  keyring: Keyring,
  keyringKey: Uint8Array,
  wrapping: WrappedSecret,
): Buffer {
  const { nodeId, clusterId, keys, ...rest } = keyring;
  const contents = Buffer.from(
    JSON.stringify({
      ...rest,
      keys: keys.map(({ id, bytes }) => ({ id, bytes: Buffer.from(bytes).toString("base64") })),
    }),
  );
  const nonce = randomBytes(nonceBytes);
  const outside = { format: 1 as const, nodeId, clusterId, wrapping };
  const sealed = seal({ key: keyringKey, nonce, aad: associatedData(outside) }, contents);
  contents.fill(0);
  const file: KeyringFile = {
    ...outside,
    nonce: nonce.toString("base64"),
    sealed: sealed.toBase64(),
  };
  return Buffer.from(`${JSON.stringify(file, null, 2)}\n`);
}

/** Parses the outer structure without authenticating it. @throws AtRestError `KEYRING_DAMAGED` */
export function parseKeyringFile(bytes: Buffer, path: string): KeyringFile {
  let value: unknown;
  try {
    value = JSON.parse(decodeText(bytes, path));
  } catch (error) {
    throw damaged(path, error instanceof TextFileError ? `it ${error.reason}` : "it is not JSON");
  }
  const format = (value as { readonly format?: unknown } | null)?.format;
  if (typeof format === "number" && format > 1) {
    throw damaged(path, `it has format ${format}, which a newer version wrote`);
  }
  const checked = fileSchema.safeParse(value);
  if (checked.success) return checked.data;
  const [issue] = checked.error.issues;
  throw damaged(path, `${issue?.path.join(".") || "its contents"}: ${issue?.message ?? "wrong"}`);
}

/** @throws AtRestError `KEYRING_DAMAGED` when a byte of the file is not as it was written */
export function openKeyring(file: KeyringFile, keyringKey: Uint8Array, path: string): Keyring {
  const sealed = Buffer.from(file.sealed, "base64");
  const nonce = Buffer.from(file.nonce, "base64");
  const parameters = { key: keyringKey, nonce, aad: associatedData(file) };
  const lengthsFit = nonce.length === nonceBytes && keyringKey.length === atRestKeyBytes;
  const contents = lengthsFit ? unseal(parameters, sealed) : null;
  if (contents === null) throw damaged(path, "it was changed, or put together from two files");
  const checked = contentsSchema.safeParse(JSON.parse(new TextDecoder().decode(contents)));
  contents.fill(0);
  if (!checked.success) throw damaged(path, "what it holds is not what this version writes");
  const { keys, ...rest } = checked.data;
  const [first, ...others] = keys.map(
    // Each key gets its own ArrayBuffer, because sending a view to the log thread copies the whole underlying buffer.
    ({ id, bytes }): AtRestKey => ({ id, bytes: Uint8Array.from(Buffer.from(bytes, "base64")) }),
  );
  if (first === undefined) throw damaged(path, "it holds no key");
  const { nodeId, clusterId } = file;
  return { nodeId, clusterId, ...rest, keys: [first, ...others] };
}

function associatedData(outside: Omit<KeyringFile, "nonce" | "sealed">): Buffer {
  const { format, nodeId, clusterId, wrapping } = outside;
  const words = [format, nodeId, clusterId, wrapping.by, wrapping.keyId, wrapping.text];
  return Buffer.from(JSON.stringify(["ferrite at rest keyring", ...words]));
}

function damaged(path: string, why: string): AtRestError {
  return new AtRestError(
    "KEYRING_DAMAGED",
    `${path} cannot be used: ${why}. Nothing was changed. Put the file back from a copy of this ` +
      "data directory; without it the encrypted data cannot be read",
  );
}

/** Returns the keyring with a new current key. @throws AtRestError `NOT_NOW` if the keyring is full */
export function withNewKey(keyring: Keyring): Keyring {
  if (keyring.keys.length >= NODE_KEYS_MAX) {
    throw new AtRestError(
      "NOT_NOW",
      `there are ${keyring.keys.length} node keys already; files have to be rewritten first (FERRITE.ATREST STATUS)`,
    );
  }
  const id = keyring.lastKeyId + 1;
  const key = { id, bytes: newKeyBytes() };
  return {
    ...keyring,
    revision: keyring.revision + 1,
    lastKeyId: id,
    keys: [key, ...keyring.keys],
  };
}

/** Drops the older keys and stops accepting plaintext files. Every file must already use the current key. */
export function settled(keyring: Keyring): Keyring {
  const [current] = keyring.keys;
  return { ...keyring, revision: keyring.revision + 1, acceptsPlainFiles: false, keys: [current] };
}

// Reads, replaces and rewraps `at-rest.json` in the data directory.

export const KEYRING_FILE_NAME = "at-rest.json";
/** A keyring with `NODE_KEYS_MAX` keys takes only a few kilobytes. */
const FILE_BYTES_MAX = 64 * 1024;

export function keyringPath(dataDirectory: string): string {
  return `${dataDirectory}/${KEYRING_FILE_NAME}`;
}

/** Parses the file without authenticating it. Returns null if it does not exist. @throws AtRestError `KEYRING_DAMAGED` */
export function readKeyringFile(fileSystem: FileSystem, path: string): KeyringFile | null {
  if (!fileSystem.exists(path)) return null;
  // An oversized file is truncated here and then fails to parse as JSON.
  return parseKeyringFile(Buffer.from(readStart(fileSystem, path, FILE_BYTES_MAX)), path);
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
    const keyringKey = newKeyBytes();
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
    const keyringKey = await source.unwrap(file.wrapping, file).catch((error: unknown) => {
      if (!(error instanceof AtRestError)) throw error;
      const text = `${at.path} cannot be opened: ${error.message}`;
      throw new AtRestError(error.code, text, { cause: error });
    });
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
    await proveOpens(source, this.contents, this.#state.keyringKey, this.#state.wrapping);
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
    const keyringKey = newKeyBytes();
    const wrapping = await source.wrap(keyringKey, this.#state.keyring);
    await proveOpens(source, this.contents, keyringKey, wrapping);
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

/** Detects a source that can wrap but not unwrap (such as through a Vault policy), which would otherwise fail the next startup. */
async function proveOpens(
  source: KeySource,
  context: WrapContext,
  keyringKey: Uint8Array,
  wrapping: WrappedSecret,
): Promise<void> {
  if (Buffer.from(await source.unwrap(wrapping, context)).equals(keyringKey)) return;
  throw new AtRestError(
    "WRONG_KEY",
    `${source.place} cannot unwrap what it wrapped; nothing was changed`,
  );
}

/** Tests the source by wrapping and unwrapping a throwaway key, before anything depends on it. */
export async function probeSource(source: KeySource): Promise<void> {
  const context = { nodeId: "probe", clusterId: "probe" };
  const keyringKey = newKeyBytes();
  const wrapping = await source.wrap(keyringKey, context);
  await proveOpens(source, context, keyringKey, wrapping);
}
