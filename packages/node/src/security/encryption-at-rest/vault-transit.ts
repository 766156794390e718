/**
 * A key source backed by the transit engine of HashiCorp Vault or OpenBao. The key-encryption key never leaves Vault. Secrets are bound
 * to the node and cluster through `associated_data`, which transit supports for AEAD keys since version 1.13. Transit's `rewrap` does
 * not support it (hashicorp/vault issue 29532), so the node adopts a new key version by wrapping again. It has the secret in memory anyway.
 */
import { readAuthorityFile } from "../../platform/tls/connection-files.ts";
import { CertificateError } from "../../platform/tls/errors.ts";
import { AtRestError } from "./errors.ts";
import {
  contextBytes,
  type KeySource,
  type WrapContext,
  type WrappedSecret,
} from "./key-source.ts";
import { readSmallFile, smallText } from "./small-file.ts";
import { askVault } from "./vault-request.ts";

const TOKEN_BYTES_MAX: number = 16 * 1024;

export interface VaultTransitOptions {
  /** The base URL, without a trailing slash. */
  readonly address: string;
  readonly mount: string;
  readonly key: string;
  readonly namespace: string;
  readonly tokenFile: string;
  readonly caCertFile: string | null;
  readonly timeoutMs: number;
}

export class VaultTransit implements KeySource {
  readonly kind = "vault";
  readonly place: string;
  readonly #options: VaultTransitOptions;

  constructor(options: VaultTransitOptions) {
    this.#options = options;
    this.place = `Vault's key ${options.mount}/${options.key} at ${options.address}`;
  }

  currentKeyId(): Promise<null> {
    return Promise.resolve(null);
  }

  async wrap(secret: Uint8Array, context: WrapContext): Promise<WrappedSecret> {
    const plaintext = Buffer.from(secret).toString("base64");
    const data = await this.#ask("encrypt", { plaintext }, { context, secrets: [plaintext] });
    const text = data["ciphertext"];
    const version = typeof text === "string" ? versionOf(text) : null;
    if (typeof text !== "string" || version === null) throw this.#strange("encrypt");
    return { by: "vault", keyId: `${this.#options.mount}/${this.#options.key}:v${version}`, text };
  }

  async unwrap(wrapped: WrappedSecret, context: WrapContext): Promise<Uint8Array> {
    const { mount, key } = this.#options;
    if (wrapped.by !== "vault" || !wrapped.keyId.startsWith(`${mount}/${key}:`)) {
      throw new AtRestError(
        "WRONG_KEY",
        `the keyring was wrapped with ${wrapped.by === "vault" ? "Vault's key" : "key"} ${wrapped.keyId}, not with ` +
          `${mount}/${key}. Set the key-encryption key it was wrapped with; while the node runs it can be moved ` +
          "(CONFIG SET, then FERRITE.ATREST REWRAP)",
      );
    }
    const data = await this.#ask("decrypt", { ciphertext: wrapped.text }, { context, secrets: [] });
    const plaintext = data["plaintext"];
    if (typeof plaintext !== "string") throw this.#strange("decrypt");
    return Buffer.from(plaintext, "base64");
  }

  async #ask(
    operation: "encrypt" | "decrypt",
    body: Readonly<Record<string, string>>,
    bound: { readonly context: WrapContext; readonly secrets: readonly string[] },
  ): Promise<Readonly<Record<string, unknown>>> {
    const { address, mount, key, namespace, caCertFile, timeoutMs } = this.#options;
    return await askVault({
      url: `${address}/v1/${mount}/${operation}/${key}`,
      token: await this.#token(),
      namespace,
      ca: caCertFile === null ? null : await readAuthorities(caCertFile),
      timeoutMs,
      body: { ...body, associated_data: contextBytes(bound.context).toString("base64") },
      secrets: bound.secrets,
    });
  }

  /** Reads the token on every request, because an agent may have renewed it. */
  async #token(): Promise<string> {
    const path = this.#options.tokenFile;
    const name = `at-rest-vault-token-file ${path}`;
    const { bytes } = await readSmallFile(name, path, TOKEN_BYTES_MAX);
    // `jq` without -r leaves quotes, which no token has.
    const token = smallText(bytes, name)
      .trim()
      .replace(/^"(.*)"$/, "$1");
    // Other characters would corrupt the HTTP header.
    if (/^[\x21-\x7e]+$/.test(token)) return token;
    throw new AtRestError(
      "KEY_UNREADABLE",
      `${name} cannot be used: it does not hold one token on one line`,
    );
  }

  #strange(operation: string): AtRestError {
    return new AtRestError(
      "VAULT_REFUSED",
      `${this.place} returned a response to ${operation} that is not from the transit engine`,
    );
  }
}

async function readAuthorities(path: string): Promise<readonly string[]> {
  try {
    return await readAuthorityFile({ setting: "at-rest-vault-ca-cert-file", path });
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw new AtRestError("KEY_UNREADABLE", error.message, { cause: error });
  }
}

/** Returns the key version of a ciphertext, such as 3 for `vault:v3:...`. */
function versionOf(ciphertext: string): number | null {
  const match = /^vault:v(\d{1,9}):./.exec(ciphertext);
  return match === null ? null : Number(match[1]);
}
