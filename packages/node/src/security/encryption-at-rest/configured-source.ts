/** Creates the configured key source, and retries while Vault is unavailable. */
import { setTimeout as sleep } from "node:timers/promises";
import type { AtRestConfig } from "../../config/table/at-rest-settings.ts";
import { AtRestError } from "./errors.ts";
import { GivenKey, KeyFile } from "./local-wrap.ts";
import type { KeySource } from "./key-source.ts";
import { VaultTransit } from "./vault-transit.ts";

/** @throws AtRestError if no source is configured or the configured key is invalid */
export function configuredSource(config: AtRestConfig, warn: (message: string) => void): KeySource {
  if (config.atRestKeyFile !== null) return new KeyFile(config.atRestKeyFile, warn);
  if (config.atRestKey !== "") return new GivenKey(config.atRestKey);
  const { atRestVaultAddress: address, atRestVaultTokenFile: tokenFile } = config;
  if (address === null || tokenFile === null) {
    throw new AtRestError("KEY_UNREADABLE", "no key-encryption key is set: at-rest-key-file");
  }
  return new VaultTransit({
    address,
    tokenFile,
    mount: config.atRestVaultMount,
    key: config.atRestVaultTransitKey,
    namespace: config.atRestVaultNamespace,
    caCertFile: config.atRestVaultCaCertFile,
    timeoutMs: config.atRestVaultTimeoutMs,
  });
}

const FIRST_PAUSE_MS = 250;
const PAUSE_MS_MAX = 5000;

/**
 * Retries `run` until it succeeds, fails permanently or `waitMs` has passed, so that a node that boots together with Vault can wait
 * for it to be unsealed. `onWait` is called before each retry.
 * @throws the error from `run`, with advice added if the time ran out
 */
export async function patiently<T>(
  run: () => Promise<T>,
  patience: {
    readonly waitMs: number;
    readonly monotonicNowMs: () => number;
    readonly onWait: (error: AtRestError) => void;
  },
): Promise<T> {
  const deadlineMs = patience.monotonicNowMs() + patience.waitMs;
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(pauseMs * 2, PAUSE_MS_MAX)) {
    try {
      return await run();
    } catch (error) {
      if (!(error instanceof AtRestError) || error.code !== "VAULT_UNAVAILABLE") throw error;
      const leftMs = deadlineMs - patience.monotonicNowMs();
      if (leftMs <= 0) {
        throw new AtRestError(
          "VAULT_UNAVAILABLE",
          `${error.message}. The node cannot start without its key-encryption key: nothing was ` +
            "changed; start it again when Vault responds, or let it wait longer " +
            "(at-rest-vault-wait-ms)",
          { cause: error },
        );
      }
      patience.onWait(error);
      await sleep(Math.min(pauseMs, leftMs));
    }
  }
}
