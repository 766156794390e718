/**
 * Derives the key of an encrypted backup: scrypt stretches the secret, then HKDF combines the result with the backup's
 * nonce. An archive of many parts thus costs one scrypt run, yet each part has its own key and can number its frames
 * from 0.
 */
import { createHmac, hkdfSync, randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import type { BackupEncryption, BackupHeader } from "./backup-header.ts";
import { BackupError } from "../export/errors.ts";

/** Takes 128 MiB and about a third of a second. */
const SCRYPT_COST = 2 ** 17;
const BLOCK_SIZE = 8;
const KEY_BYTES = 32;
const SALT_BYTES = 32;
const CHECK_BYTES = 8;
/** The cache of scrypt results can be small: a process writes with one salt and usually reads few others. */
const STRETCHED_MAX = 16;

const salt = randomBytes(SALT_BYTES);

export async function newBackupKey(
  secret: string,
  nonce: Buffer,
  ownSalt: Buffer = salt,
): Promise<{ readonly key: Buffer; readonly encryption: BackupEncryption }> {
  const key = keyOf(await stretch(secret, ownSalt, SCRYPT_COST), nonce);
  const encryption = {
    cipher: "aes-256-gcm",
    kdf: "scrypt-hkdf",
    cost: SCRYPT_COST,
    salt: ownSalt.toString("base64"),
    check: checkOf(key).toString("base64"),
  } as const;
  return { key, encryption };
}

/** A key for something other than encryption. It is the same for equal arguments. */
export async function derivedKey(secret: string, ownSalt: Buffer, use: string): Promise<Buffer> {
  const stretched = await stretch(secret, ownSalt, SCRYPT_COST);
  return Buffer.from(hkdfSync("sha256", stretched, ownSalt, `ferrite ${use}`, KEY_BYTES));
}

/** Null for a backup that is not encrypted. @throws BackupError KEY_NEEDED, WRONG_KEY */
export async function openBackupKey(
  { encryption, nonce }: BackupHeader,
  secret: string | null,
  name: string,
): Promise<Buffer | null> {
  if (encryption === null) return null;
  if (secret === null) {
    throw new BackupError("KEY_NEEDED", `${name} is encrypted: its key is needed`);
  }
  const key = await fittingKey(encryption, nonce, secret);
  if (key !== null) return key;
  throw new BackupError("WRONG_KEY", `${name} was encrypted with another key`);
}

export async function isEncryptedWith(
  { encryption, nonce }: BackupHeader,
  secret: string,
): Promise<boolean> {
  return encryption !== null && (await fittingKey(encryption, nonce, secret)) !== null;
}

async function fittingKey(
  encryption: BackupEncryption,
  nonce: string,
  secret: string,
): Promise<Buffer | null> {
  const { kdf, cost, check } = encryption;
  const stretched = await stretch(secret, Buffer.from(encryption.salt, "base64"), cost);
  // Backups with the older "scrypt" KDF have their own salt and no HKDF step.
  const key = kdf === "scrypt" ? stretched : keyOf(stretched, Buffer.from(nonce, "base64"));
  const expected = Buffer.from(check, "base64");
  return expected.length === CHECK_BYTES && timingSafeEqual(expected, checkOf(key)) ? key : null;
}

function keyOf(stretched: Buffer, nonce: Buffer): Buffer {
  return Buffer.from(hkdfSync("sha256", stretched, nonce, "ferrite backup", KEY_BYTES));
}

function checkOf(key: Buffer): Buffer {
  return createHmac("sha256", key).update("ferrite backup key").digest().subarray(0, CHECK_BYTES);
}

const stretchedKeys = new Map<string, Promise<Buffer>>();

/** Runs scrypt, cached by secret, salt and cost. */
function stretch(secret: string, ownSalt: Buffer, cost: number): Promise<Buffer> {
  const name = createHmac("sha256", salt)
    .update(ownSalt)
    .update(`${cost} `)
    .update(secret)
    .digest("hex");
  const known = stretchedKeys.get(name);
  if (known !== undefined) return known;
  const [oldest] = stretchedKeys.keys();
  if (stretchedKeys.size >= STRETCHED_MAX && oldest !== undefined) stretchedKeys.delete(oldest);
  const stretched = derive(secret, ownSalt, cost);
  stretchedKeys.set(name, stretched);
  return stretched;
}

function derive(secret: string, ownSalt: Buffer, cost: number): Promise<Buffer> {
  const options = { N: cost, r: BLOCK_SIZE, p: 1, maxmem: 256 * cost * BLOCK_SIZE };
  return new Promise((resolve, reject) => {
    scrypt(secret, ownSalt, KEY_BYTES, options, (error, key) => {
      if (error === null) resolve(key);
      else reject(error);
    });
  });
}
