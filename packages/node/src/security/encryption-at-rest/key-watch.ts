/**
 * Checks the key-encryption key periodically. A new first key in the key file triggers a rewrap. A missing key or an expired token
 * is reported while the node is still running, because the next startup would fail.
 */
import type { OpenKeyring } from "./keyring-file.ts";
import type { KeySource } from "./key-source.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";

export const KEY_WATCH_MS = 60_000;
/** Vault is checked less often, because each check is a request that appears in Vault's audit log. */
export const VAULT_WATCH_MS = 600_000;

export interface KeyWatchParts {
  readonly keyring: OpenKeyring;
  /** @throws AtRestError */
  readonly source: () => KeySource;
  readonly rewrap: () => Promise<unknown>;
  readonly logger: ServerLogger;
}

export class KeyWatch {
  readonly #parts: KeyWatchParts;
  #timer: NodeJS.Timeout | null = null;
  #failure: string | null = null;
  #isStopped = false;

  constructor(parts: KeyWatchParts) {
    this.#parts = parts;
  }

  /** The error from the last check, or null. */
  get failure(): string | null {
    return this.#failure;
  }

  start(): void {
    if (this.#isStopped) return;
    const isVault = this.#parts.keyring.wrappedBy === "vault";
    this.#timer = setTimeout(
      () => {
        void this.look().then(() => this.start());
      },
      isVault ? VAULT_WATCH_MS : KEY_WATCH_MS,
    );
    this.#timer.unref();
  }

  stop(): void {
    this.#isStopped = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  /** Logs failures and never rejects. */
  async look(): Promise<void> {
    const { keyring, source, rewrap, logger } = this.#parts;
    try {
      const from = source();
      const current = await from.currentKeyId();
      if (current === null) await keyring.prove(from);
      else if (current !== keyring.wrappingKeyId) await rewrap();
      if (this.#failure !== null) logger.info({}, "the key-encryption key can be used again");
      this.#failure = null;
    } catch (error) {
      const { message } = error as Error;
      if (this.#failure !== message) {
        logger.error(
          { err: error },
          "the key-encryption key cannot be used: the node keeps running, but could not restart",
        );
      }
      this.#failure = message;
    }
  }
}
