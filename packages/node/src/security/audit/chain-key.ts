/**
 * The optional key of a trail. With one the chain is an HMAC: whoever can write the files but does not have the key can
 * not make a chain that verifies, even where no anchor witnesses it. The file's bytes are never used as they are: one
 * key for the chain and one for the names of keys are derived from them, so that neither tells about the other.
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

/** 256 bits written in hexadecimal; and what no key is larger than. */
const KEY_BYTES_MIN = 16;
const KEY_BYTES_MAX = 4096;
const OTHERS = 0o007;

/**
 * Reads audit-key-file; blanks and line ends around the key do not count.
 * @throws AuditError keyFile
 */
export async function readChainKey(path: string): Promise<ChainKey> {
  const name = `audit-key-file ${path}`;
  const bytes = await readKey(path, name);
  const key = withoutForm(bytes, name);
  if (key.length < KEY_BYTES_MIN) {
    throw new AuditError("keyFile", `${name} holds less than ${KEY_BYTES_MIN} bytes`);
  }
  const derived = deriveChainKey(key);
  for (const each of [bytes, key]) each.fill(0);
  return derived;
}

async function readKey(path: string, name: string): Promise<Buffer> {
  const check = ({ mode }: Stats): void => {
    if ((mode & OTHERS) === 0) return;
    throw new AuditError("keyFile", `${name} is open to every user; chmod 600 it`);
  };
  try {
    return (await readFileBytes(path, { bytesMax: KEY_BYTES_MAX, name, check })).bytes;
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    throw new AuditError("keyFile", error.message, { cause: error });
  }
}

/**
 * The key is whatever bytes the file has, random ones too. Only a text that an editor has put into another form is brought
 * back from it: after a look with Notepad the chain has to go on with the same key.
 */
function withoutForm(bytes: Buffer, name: string): Buffer {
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
