/**
 * The stored form of a password is a slow hash of its SHA-256:
 *
 *   pbkdf2-sha256$600000$<salt, hex>$<hash, hex>        hash = PBKDF2(SHA-256(password), salt, iterations)
 *
 * Redis' `#<sha256>` rules hold the inner hash, so they can be imported without knowing the password. The caller supplies the salts,
 * because this package uses no randomness.
 */
import { createHash, pbkdf2, pbkdf2Sync, timingSafeEqual } from "node:crypto";
import { AclError, refuse, MALFORMED_HASH } from "./errors.ts";

const SCHEME = "pbkdf2-sha256";
const HASH_BYTES = 32;
/** OWASP's recommendation for PBKDF2 with SHA-256. */
export const DEFAULT_ITERATIONS = 600_000;
/** Bounds on a stored hash's parameters, so that a hostile one cannot stall the node. */
const ITERATIONS_MAX = 10_000_000;
const SALT_BYTES_MIN = 8;
const SALT_BYTES_MAX = 64;

export interface HashOptions {
  /** Random, 8 to 64 bytes. */
  readonly salt: Uint8Array;
  readonly iterations: number;
}

/** A parsed stored form. */
export interface StoredPassword extends HashOptions {
  /** 32 bytes. */
  readonly hash: Uint8Array;
}

/** SHA-256 of a password: what Redis' `#` rules hold. */
export function fastDigest(password: Uint8Array): Buffer {
  return createHash("sha256").update(password).digest();
}

/** The stored form of a password. Hashing runs in the thread pool. */
export async function hashPassword(password: Uint8Array, options: HashOptions): Promise<string> {
  return formatStoredPassword({ ...options, hash: await stretch(fastDigest(password), options) });
}

/** The stored form of a password, given only its SHA-256. It blocks the thread. */
export function hashDigestSync(digest: Uint8Array, options: HashOptions): string {
  return formatStoredPassword({ ...options, hash: stretchSync(digest, options) });
}

/** Formats a hash that was computed elsewhere, such as on the server's hashing thread. */
export function formatStoredPassword(parts: StoredPassword): string {
  const salt = Buffer.from(parts.salt).toString("hex");
  const hash = Buffer.from(parts.hash).toString("hex");
  return [SCHEME, parts.iterations, salt, hash].join("$");
}

/**
 * Whether `password` matches the stored form, using a constant-time comparison. Throws AclError MALFORMED_PASSWORD_HASH if `stored` is
 * malformed.
 */
export async function verifyPassword(password: Uint8Array, stored: string): Promise<boolean> {
  const { hash, ...options } = parseStoredPassword(stored);
  return timingSafeEqual(await stretch(fastDigest(password), options), hash);
}

/** Like `verifyPassword`, for the password with this SHA-256. It blocks the thread. */
export function verifyDigestSync(digest: Uint8Array, stored: string): boolean {
  const { hash, ...options } = parseStoredPassword(stored);
  return timingSafeEqual(stretchSync(digest, options), hash);
}

/** Throws AclError MALFORMED_PASSWORD_HASH if `stored` is malformed. */
export function parseStoredPassword(stored: string): StoredPassword {
  const [scheme, iterationsText = "", saltText = "", hashText = "", ...more] = stored.split("$");
  const iterations = Number(iterationsText);
  const salt = Buffer.from(saltText, "hex");
  const hash = Buffer.from(hashText, "hex");
  const complete =
    more.length === 0 && scheme === SCHEME && /^[1-9][0-9]{0,8}$/.test(iterationsText);
  const wholeHex = salt.length * 2 === saltText.length && hash.length * 2 === hashText.length;
  const sizesFit =
    salt.length >= SALT_BYTES_MIN && salt.length <= SALT_BYTES_MAX && hash.length === HASH_BYTES;
  if (!complete || !wholeHex || !sizesFit || iterations > ITERATIONS_MAX) {
    throw new AclError("MALFORMED_PASSWORD_HASH", "a stored password hash is not of a known form");
  }
  return { salt, iterations, hash };
}

function stretchSync(digest: Uint8Array, options: HashOptions): Buffer {
  return pbkdf2Sync(digest, options.salt, options.iterations, HASH_BYTES, "sha256");
}

function stretch(digest: Uint8Array, options: HashOptions): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    pbkdf2(digest, options.salt, options.iterations, HASH_BYTES, "sha256", (error, hash) => {
      if (error === null) resolve(hash);
      else reject(error);
    });
  });
}

/** Normalises the stored form in a rule. @throws AclError INVALID_RULE */
export function storedFormOfRule(rule: string): string {
  try {
    return formatStoredPassword(parseStoredPassword(rule.slice(1)));
  } catch (error) {
    if (error instanceof AclError) throw refuse(MALFORMED_HASH);
    throw error;
  }
}
