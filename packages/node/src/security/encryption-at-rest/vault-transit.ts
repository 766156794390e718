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
  readSmallFile,
  smallText,
  type KeySource,
  type WrapContext,
  type WrappedSecret,
} from "./key-source.ts";
import { postJson, RESPONSE_BYTES_MAX, type HttpResponse } from "../../platform/os/http-client.ts";

const TOKEN_BYTES_MAX = 16 * 1024;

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
    const data = await this.#ask("encrypt", { plaintext }, context, [plaintext]);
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
    const data = await this.#ask("decrypt", { ciphertext: wrapped.text }, context);
    const plaintext = data["plaintext"];
    if (typeof plaintext !== "string") throw this.#strange("decrypt");
    return Buffer.from(plaintext, "base64");
  }

  async #ask(
    operation: "encrypt" | "decrypt",
    body: Readonly<Record<string, string>>,
    context: WrapContext,
    secrets: readonly string[] = [],
  ): Promise<Readonly<Record<string, unknown>>> {
    const { address, mount, key, namespace, caCertFile, timeoutMs } = this.#options;
    return await askVault({
      url: `${address}/v1/${mount}/${operation}/${key}`,
      token: await this.#token(),
      namespace,
      ca: caCertFile === null ? null : await readAuthorities(caCertFile),
      timeoutMs,
      body: { ...body, associated_data: contextBytes(context).toString("base64") },
      secrets,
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

/*
 * Sends one HTTP request to Vault. Errors never contain the token or a secret, whatever the response says.
 * Redirects are not followed, because they could send the token to another server.
 */

const ERROR_TEXT_CHARACTERS_MAX = 200;
const REFUSALS: Readonly<Record<number, string>> = {
  403: "the token in at-rest-vault-token-file is expired, or its policies do not allow `update` there",
  404: "there is no such mount or key; check at-rest-vault-mount, at-rest-vault-transit-key and at-rest-vault-namespace",
};
/** These statuses mean rate limiting, or a standby that cannot forward the request. */
const BUSY_STATUSES = new Set([412, 429, 472, 473]);

export interface VaultRequest {
  readonly url: string;
  readonly token: string;
  /** Empty if no namespace is used. */
  readonly namespace: string;
  /** PEM certificates, or null to use the CAs bundled with Node.js. */
  readonly ca: readonly string[] | null;
  readonly timeoutMs: number;
  readonly body: Readonly<Record<string, string>>;
  /** Strings from the request that must not appear in any error. */
  readonly secrets: readonly string[];
}

/**
 * Returns the `data` field of the response.
 * @throws AtRestError `VAULT_UNAVAILABLE` if retrying may help, otherwise `VAULT_REFUSED`
 */
export async function askVault(ask: VaultRequest): Promise<Readonly<Record<string, unknown>>> {
  const { status, text } = await send(ask);
  if (status === 200) {
    const answer = readJson(text);
    const data = answer?.["data"];
    if (typeof data === "object" && data !== null) return data as Record<string, unknown>;
    throw new AtRestError(
      "VAULT_REFUSED",
      `${ask.url} does not respond like Vault: check at-rest-vault-address`,
    );
  }
  throw refusal(ask, status, text);
}

async function send(ask: VaultRequest): Promise<HttpResponse> {
  const response = await postJson(ask.url, JSON.stringify(ask.body), {
    agent: false,
    signal: AbortSignal.timeout(ask.timeoutMs),
    minVersion: "TLSv1.2",
    ca: ask.ca?.slice(),
    headers: {
      "x-vault-token": ask.token,
      // A Vault agent can be configured to refuse requests without this header.
      "x-vault-request": "true",
      ...(ask.namespace === "" ? {} : { "x-vault-namespace": ask.namespace }),
    },
  }).catch((error: Error) => {
    throw unavailable(ask, error);
  });
  // Responses of the transit engine take a few hundred bytes.
  if (!response.isTruncated) return response;
  throw unavailable(ask, new Error(`the response has more than ${RESPONSE_BYTES_MAX} bytes`));
}

function readJson(text: string): Readonly<Record<string, unknown>> | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : null;
  } catch {
    return null;
  }
}

function unavailable(ask: VaultRequest, error: Error): AtRestError {
  const { code, name } = error as NodeJS.ErrnoException;
  const timedOut = name === "TimeoutError" || name === "AbortError";
  const why = timedOut
    ? `no response within ${ask.timeoutMs} ms (at-rest-vault-timeout-ms)`
    : (code ?? error.message);
  return new AtRestError(
    "VAULT_UNAVAILABLE",
    `Vault cannot be reached at ${new URL(ask.url).origin}: ${why}`,
    { cause: timedOut ? undefined : error },
  );
}

function refusal(ask: VaultRequest, status: number, text: string): AtRestError {
  const path = new URL(ask.url).pathname;
  const said = errorTextOf(ask, text);
  const refused = (why: string): AtRestError =>
    new AtRestError("VAULT_REFUSED", `Vault refuses ${path} (status ${status}): ${why}${said}`);
  const later = (why: string): AtRestError =>
    new AtRestError("VAULT_UNAVAILABLE", `Vault ${why}${said}`);
  if (status in REFUSALS) return refused(REFUSALS[status]);
  if (status === 503) return later("is sealed or in maintenance");
  if (BUSY_STATUSES.has(status)) return later(`is busy (status ${status})`);
  if (status >= 300 && status < 400) {
    return refused(
      "this Vault node redirects the request; set at-rest-vault-address to the active node's " +
        "address",
    );
  }
  if (status >= 500) return later(`fails (status ${status})`);
  return refused("Vault considers the request invalid");
}

/** Returns Vault's error text, sanitized for a log line. Returns an empty string if the text contains a secret. */
function errorTextOf(ask: VaultRequest, text: string): string {
  const errors = readJson(text)?.["errors"];
  if (!Array.isArray(errors) || errors.length === 0) return "";
  const reported = errors
    .join("; ")
    .replaceAll(/[^\x20-\x7e]+/g, " ")
    .trim();
  if (reported === "" || [ask.token, ...ask.secrets].some((secret) => reported.includes(secret)))
    return "";
  return `. It says: ${reported.slice(0, ERROR_TEXT_CHARACTERS_MAX)}`;
}
