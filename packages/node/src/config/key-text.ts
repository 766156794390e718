/**
 * Parses a key-encryption key: 32 bytes in base64 or hexadecimal, with an optional label (`2026-11:base64`). Errors
 * never quote the input.
 */
import { createHmac } from "node:crypto";

/** AES-256. */
const KEY_BYTES = 32;
const LABEL_CHARACTERS_MAX = 64;
const LABEL = /^[A-Za-z0-9._-]+$/;
/** Long enough to rule out accidental collisions. */
const FINGERPRINT_BYTES = 8;

export interface LocalKey {
  readonly label: string | null;
  /** Identifies the key without revealing it: 16 hexadecimal digits. */
  readonly fingerprint: string;
  readonly bytes: Uint8Array;
}

export type ParsedKey =
  | { readonly ok: true; readonly key: LocalKey }
  | { readonly ok: false; readonly problem: string };

function refuse(problem: string): ParsedKey {
  return { ok: false, problem };
}

/** Also accepts the quotes that an env file leaves around the value. */
export function parseKeyText(text: string): ParsedKey {
  const trimmed = unquoted(text.trim());
  const colon = trimmed.indexOf(":");
  const label = colon === -1 ? null : trimmed.slice(0, colon).trim();
  if (label !== null && (!LABEL.test(label) || label.length > LABEL_CHARACTERS_MAX)) {
    return refuse(
      `the id before the colon must be 1 to ${LABEL_CHARACTERS_MAX} letters, digits, dots, dashes and underscores`,
    );
  }
  const bytes = decode(unquoted(trimmed.slice(colon + 1).trim()));
  if (bytes === null) return refuse(`a key is ${KEY_BYTES} bytes in base64 or hexadecimal`);
  return keyOf(bytes, label);
}

/** Safe, because neither encoding contains quotes. */
function unquoted(text: string): string {
  return /^(["']).*\1$/.test(text) ? text.slice(1, -1).trim() : text;
}

/** Accepts 32 raw bytes. Rejects text of that length, which has too little entropy and is probably a mistake. */
export function rawKey(bytes: Uint8Array): ParsedKey {
  if (bytes.length !== KEY_BYTES) return refuse(`a raw key has ${KEY_BYTES} bytes`);
  if (bytes.every((byte) => (byte >= 0x20 && byte < 0x7f) || byte === 0x0a || byte === 0x0d)) {
    return refuse(`it contains text instead of ${KEY_BYTES} random bytes`);
  }
  return keyOf(bytes, null);
}

function keyOf(bytes: Uint8Array, label: string | null): ParsedKey {
  if (new Set(bytes).size < KEY_BYTES / 4) return refuse("the bytes of the key are not random");
  return { ok: true, key: { label, fingerprint: fingerprintOf(bytes), bytes } };
}

function decode(text: string): Buffer | null {
  if (/^[0-9a-fA-F]{64}$/.test(text)) return Buffer.from(text, "hex");
  if (!/^[A-Za-z0-9+/_-]{43}=?$/.test(text)) return null;
  const bytes = Buffer.from(text, "base64");
  return bytes.length === KEY_BYTES ? bytes : null;
}

/** The fixed message separates this HMAC from every other use of the key. */
function fingerprintOf(bytes: Uint8Array): string {
  const digest = createHmac("sha256", bytes).update("ferrite at rest, name of a key 1").digest();
  return digest.subarray(0, FINGERPRINT_BYTES).toString("hex");
}
