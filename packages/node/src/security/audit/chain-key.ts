/**
 * The optional audit key, which turns the hashes that chain the audit records into HMACs. Without the key, an attacker
 * who can write the files cannot forge a valid chain, even for records whose hash is not yet in the Raft log.
 * Independent subkeys are derived for the chain and for hashing key names.
 */
import { createHmac, hash } from "node:crypto";
import type { Stats } from "node:fs";
import { decodeText, readFileBytes, TextFileError } from "../../platform/files/index.ts";
import { AuditError } from "./errors.ts";
import type { HashAlgorithm } from "./record.ts";

export interface ChainKey {
  readonly chain: Buffer;
  readonly keyNames: Buffer;
}

/** Limits on the size of the key and of its file. */
const KEY_BYTES_MIN = 16;
const KEY_BYTES_MAX = 4096;
const OTHERS = 0o007;
/** Printable text in which a null byte follows or precedes every character. */
const UNMARKED_UTF_16 = /^(?:[\x20-\x7e\t\r\n]\0)+$|^(?:\0[\x20-\x7e\t\r\n])+$/;

/**
 * Reads `audit-key-file`, ignoring whitespace around the key.
 * @throws AuditError keyFile
 */
export async function readChainKey(path: string): Promise<ChainKey> {
  const name = `audit-key-file ${path}`;
  const check = ({ mode }: Stats): void => {
    if ((mode & OTHERS) === 0) return;
    throw new AuditError("keyFile", `${name} is open to every user; chmod 600 it`);
  };
  const options = { bytesMax: KEY_BYTES_MAX, name, check };
  const { bytes } = await readFileBytes(path, options).catch((error: unknown) => {
    if (!(error instanceof TextFileError)) throw error;
    throw new AuditError("keyFile", error.message, { cause: error });
  });
  const key = withoutForm(bytes, name);
  if (key.length < KEY_BYTES_MIN) {
    throw new AuditError("keyFile", `${name} holds less than ${KEY_BYTES_MIN} bytes`);
  }
  const derived = deriveChainKey(key);
  for (const each of [bytes, key]) each.fill(0);
  return derived;
}

/**
 * The key may be arbitrary bytes. Only printable text that an editor has re-encoded is converted back, so that saving the file in
 * Notepad does not change the key.
 */
function withoutForm(bytes: Buffer, name: string): Buffer {
  if (UNMARKED_UTF_16.test(bytes.toString("latin1"))) {
    throw new AuditError(
      "keyFile",
      `${name} is UTF-16 without a byte order mark; save it as UTF-8`,
    );
  }
  const text = bytes.every((byte) => byte > 0 && byte < 0x80) ? null : textOf(bytes, name);
  const isPrintable = text !== null && /^[\x20-\x7e\s]+$/.test(text);
  return Buffer.from((isPrintable ? text : bytes.toString("latin1")).trim(), "latin1");
}

function textOf(bytes: Buffer, name: string): string | null {
  try {
    return decodeText(bytes, name);
  } catch (error) {
    if (error instanceof TextFileError) return null;
    throw error;
  }
}

export function deriveChainKey(secret: Uint8Array): ChainKey {
  return {
    chain: createHmac("sha256", secret).update("ferrite audit chain 1").digest(),
    keyNames: createHmac("sha256", secret).update("ferrite audit key names 1").digest(),
  };
}

export function algorithmOf(key: ChainKey | null): HashAlgorithm {
  return key === null ? "sha256" : "hmac-sha256";
}

/** The hash of a record's body, 64 hex digits. */
export function hashBody(body: string | Uint8Array, key: ChainKey | null): string {
  if (key === null) return hash("sha256", body, "hex");
  return createHmac("sha256", key.chain).update(body).digest("hex");
}
