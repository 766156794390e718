/**
 * Wraps secrets with a local key-encryption key. Sizes are in bytes:
 *
 *   16 salt | 12 nonce | n encrypted secret | 16 tag
 *
 * Each wrap derives its own key with a random salt, so the key-encryption key never encrypts anything directly. Many nodes can therefore
 * share it without coordinating nonces, and its fingerprint (config/key-text.ts) is independent of the derived keys.
 */
import { hkdfSync, randomBytes } from "node:crypto";
import { AtRestError } from "./errors.ts";
import {
  contextBytes,
  readSmallFile,
  smallText,
  type WrapContext,
  type WrappedSecret,
  type KeySource,
} from "./key-source.ts";
import { parseKeyText, rawKey, type LocalKey } from "../../config/key-text.ts";
import { nonceBytes, seal, unseal } from "@ferrite/storage";

export const KEY_VARIABLE = "FERRITE_AT_REST_KEY";

/** The first key wraps, and any key can unwrap. */
type LocalKeys = readonly [LocalKey, ...LocalKey[]];

abstract class LocalSource implements KeySource {
  abstract readonly kind: KeySource["kind"];
  abstract readonly place: string;
  protected abstract keys(): Promise<LocalKeys>;

  async currentKeyId(): Promise<string> {
    return keyIdOf((await this.keys())[0]);
  }

  async wrap(secret: Uint8Array, context: WrapContext): Promise<WrappedSecret> {
    return wrapLocally(secret, (await this.keys())[0], context);
  }

  async unwrap(wrapped: WrappedSecret, context: WrapContext): Promise<Uint8Array> {
    return unwrapLocally(wrapped, await this.keys(), { place: this.place, context });
  }
}

export class GivenKey extends LocalSource {
  readonly kind = "environment";
  readonly place: string = `at-rest-key (${KEY_VARIABLE})`;
  readonly #key: LocalKey;

  /** @throws AtRestError `KEY_UNREADABLE` */
  constructor(text: string) {
    super();
    const parsed = parseKeyText(text);
    if (!parsed.ok) throw new AtRestError("KEY_UNREADABLE", `${this.place}: ${parsed.problem}`);
    this.#key = parsed.key;
  }

  protected keys(): Promise<LocalKeys> {
    return Promise.resolve([this.#key]);
  }
}

/**
 * Removes the key from the environment, so that child processes and threads do not inherit it. The initial environment remains
 * visible to the same user and to root in /proc/<pid>/environ.
 */
export function forgetKeyVariable(environment: Record<string, string | undefined>): void {
  delete environment[KEY_VARIABLE];
}

/*
 * A file of key-encryption keys, read on every use. The first key wraps and any key can unwrap, so an operator rotates by adding a
 * line at the top. Errors give line numbers and never quote the contents.
 */

const SETTING = "at-rest-key-file";
const KEYS_MAX = 64;
export const KEY_FILE_BYTES_MAX = 16 * 1024;
const RAW_KEY_BYTES = 32;

export class KeyFile extends LocalSource {
  readonly kind = "file";
  readonly place: string;
  readonly #path: string;
  readonly #warn: (message: string) => void;

  /** `warn` is called if other users can read the file. */
  constructor(path: string, warn: (message: string) => void) {
    super();
    this.#path = path;
    this.place = `${SETTING} ${path}`;
    this.#warn = warn;
  }

  protected async keys(): Promise<LocalKeys> {
    const { bytes, isOpenToOthers } = await readSmallFile(
      this.place,
      this.#path,
      KEY_FILE_BYTES_MAX,
    );
    const keys = this.#parse(bytes);
    if (isOpenToOthers) {
      this.#warn(`${this.place} can be read by other users of this machine; chmod 600 it`);
    }
    return keys;
  }

  #parse(bytes: Buffer): LocalKeys {
    if (bytes.length === RAW_KEY_BYTES) {
      const raw = rawKey(bytes);
      if (!raw.ok) throw this.#refuse(raw.problem);
      return [raw.key];
    }
    const keys: LocalKey[] = [];
    for (const [index, line] of smallText(bytes, this.place).split("\n").entries()) {
      if (line.trim() === "" || line.trimStart().startsWith("#")) continue;
      const parsed = parseKeyText(line);
      if (!parsed.ok) throw this.#refuse(`line ${index + 1}: ${parsed.problem}`);
      keys.push(parsed.key);
    }
    const [first, ...others] = keys;
    if (first === undefined) throw this.#refuse("it holds no key");
    if (keys.length > KEYS_MAX) throw this.#refuse(`it holds more than ${KEYS_MAX} keys`);
    return [first, ...others];
  }

  #refuse(why: string): AtRestError {
    return new AtRestError(
      "KEY_UNREADABLE",
      `${this.place} cannot be used: ${why}. Encrypted data opens only with its original key, ` +
        "so never replace the key. For a node without data, create one with: openssl rand -base64 " +
        "32",
    );
  }
}

const SALT_BYTES = 16;

/** Returns the key's public ID: its optional label, followed by its fingerprint. */
export function keyIdOf(key: LocalKey): string {
  return key.label === null ? key.fingerprint : `${key.label}:${key.fingerprint}`;
}

export function wrapLocally(
  secret: Uint8Array,
  key: LocalKey,
  context: WrapContext,
): WrappedSecret {
  const salt = randomBytes(SALT_BYTES);
  const nonce = randomBytes(nonceBytes);
  const parameters = { key: derive(key, salt), nonce, aad: contextBytes(context) };
  const parts = [salt, nonce, seal(parameters, secret)];
  return { by: "local", keyId: keyIdOf(key), text: Buffer.concat(parts).toString("base64") };
}

/**
 * Unwraps with the key whose fingerprint matches.
 * @throws AtRestError `WRONG_KEY` if no key matches, or `KEYRING_DAMAGED` if authentication fails
 */
export function unwrapLocally(
  wrapped: WrappedSecret,
  keys: readonly LocalKey[],
  from: { readonly place: string; readonly context: WrapContext },
): Uint8Array {
  const fingerprint = wrapped.keyId.slice(wrapped.keyId.indexOf(":") + 1);
  const key = keys.find((candidate) => candidate.fingerprint === fingerprint);
  if (wrapped.by !== "local" || key === undefined) {
    const held = keys.map(keyIdOf).join(", ");
    throw new AtRestError(
      "WRONG_KEY",
      `the keyring was wrapped with ${wrapped.by === "local" ? "key" : "Vault's key"} ` +
        `${wrapped.keyId}, and ${from.place} holds ${held}. Give the node that key (it may follow ` +
        "the new one in a key file)",
    );
  }
  const bytes = Buffer.from(wrapped.text, "base64");
  const nonceEnd = SALT_BYTES + nonceBytes;
  const derived = derive(key, bytes.subarray(0, SALT_BYTES));
  const nonce = bytes.subarray(SALT_BYTES, nonceEnd);
  const aad = contextBytes(from.context);
  const secret = unseal({ key: derived, nonce, aad }, bytes.subarray(nonceEnd));
  if (secret !== null) return secret;
  const text =
    "the keyring's key does not open with the key that wrapped it: the keyring was changed";
  throw new AtRestError("KEYRING_DAMAGED", text);
}

function derive(key: LocalKey, salt: Uint8Array): Uint8Array {
  return new Uint8Array(hkdfSync("sha256", key.bytes, salt, "ferrite at rest, wrap 1", 32));
}
