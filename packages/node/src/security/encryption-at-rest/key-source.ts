/**
 * A provider of key-encryption keys. It wraps and unwraps one small secret, the keyring's key. The key-encryption key stays inside
 * the source, and only its ID is stored.
 */
import { decodeText, readFileBytes, TextFileError } from "../../platform/files/index.ts";
import { AtRestError } from "./errors.ts";

/** The identity to which a wrapped secret is bound. Unwrapping fails under any other. */
export interface WrapContext {
  readonly nodeId: string;
  readonly clusterId: string;
}

export interface WrappedSecret {
  /** local: wrapped with a key from a file or the environment. vault: wrapped inside Vault. */
  readonly by: "local" | "vault";
  /** Identifies the key without revealing it: a fingerprint, or the name and version in Vault. */
  readonly keyId: string;
  /** Base64, or Vault's own text. */
  readonly text: string;
}

export interface KeySource {
  readonly kind: "file" | "environment" | "vault";
  /** For messages: the path, the variable's name, or the address and key in Vault. */
  readonly place: string;
  /** Returns the ID of the current key, or null if only a wrap would reveal it. @throws AtRestError */
  currentKeyId(): Promise<string | null>;
  /** Wraps `secret` with the current key. @throws AtRestError */
  wrap(secret: Uint8Array, context: WrapContext): Promise<WrappedSecret>;
  /** @throws AtRestError; `WRONG_KEY` when the source does not have the key it was wrapped with. */
  unwrap(wrapped: WrappedSecret, context: WrapContext): Promise<Uint8Array>;
}

/** The associated data of every wrap. The separators are unambiguous because IDs never contain a zero byte. */
export function contextBytes(context: WrapContext): Buffer {
  return Buffer.from(`ferrite at rest keyring 1\0${context.clusterId}\0${context.nodeId}`);
}

// Reads externally provided key and token files. They may be symbolic links, as in Kubernetes.

const OTHERS_READ = 0o077;

export interface SmallFile {
  readonly bytes: Buffer;
  /** Whether the file's mode grants any access to its group or to others. */
  readonly isOpenToOthers: boolean;
}

/** @throws AtRestError `KEY_UNREADABLE`, naming the file by `name`: the setting and the path */
export async function readSmallFile(
  name: string,
  path: string,
  bytesMax: number,
): Promise<SmallFile> {
  try {
    const { bytes, mode } = await readFileBytes(path, { bytesMax, name });
    if (bytes.length > 0) return { bytes, isOpenToOthers: (mode & OTHERS_READ) !== 0 };
  } catch (error) {
    throw unreadable(error);
  }
  throw new AtRestError("KEY_UNREADABLE", `${name} cannot be read: it is empty`);
}

/** Decodes the text and zeroes `bytes`. @throws AtRestError `KEY_UNREADABLE` */
export function smallText(bytes: Buffer, name: string): string {
  try {
    return decodeText(bytes, name);
  } catch (error) {
    throw unreadable(error);
  } finally {
    bytes.fill(0);
  }
}

function unreadable(error: unknown): unknown {
  if (!(error instanceof TextFileError)) return error;
  return new AtRestError("KEY_UNREADABLE", error.message, { cause: error });
}
