/**
 * Sends one HTTP request to Vault. Errors never contain the token or a secret, whatever the response says.
 * Redirects are not followed, because they could send the token to another server.
 */
import { postJson, RESPONSE_BYTES_MAX, type HttpResponse } from "../../platform/os/http-client.ts";
import { AtRestError } from "./errors.ts";

const ERROR_TEXT_CHARACTERS_MAX = 200;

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
  switch (status) {
    case 403:
      return refused(
        "the token in at-rest-vault-token-file is expired, or its policies do not allow `update` there",
      );
    case 404:
      return refused(
        "there is no such mount or key; check at-rest-vault-mount, at-rest-vault-transit-key and at-rest-vault-namespace",
      );
    case 503:
      return new AtRestError("VAULT_UNAVAILABLE", `Vault is sealed or in maintenance${said}`);
    // These statuses mean rate limiting, or a standby that cannot forward the request.
    case 412:
    case 429:
    case 472:
    case 473:
      return new AtRestError("VAULT_UNAVAILABLE", `Vault is busy (status ${status})${said}`);
    default:
  }
  if (status >= 300 && status < 400) {
    return refused(
      "this Vault node redirects the request; set at-rest-vault-address to the active node's " +
        "address",
    );
  }
  if (status >= 500) {
    return new AtRestError("VAULT_UNAVAILABLE", `Vault fails (status ${status})${said}`);
  }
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
