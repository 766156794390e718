/**
 * Initializes the cluster-wide settings from this node's configuration if the cluster has none yet. Otherwise the
 * cluster's values apply, and differences are only logged.
 */
import { setTimeout as sleep } from "node:timers/promises";
import {
  AGREED_FIELDS,
  agreedName,
  defaultAgreedSettings,
  type AgreedSettings,
} from "../../engine/commands/agreed-settings.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { ReplicatedSettings } from "../../cluster/replica/settings/replicated-settings.ts";

const RETRY_DELAY_MS = 100;

export interface FirstSettingsParts {
  readonly settings: Pick<ReplicatedSettings, "isOpen" | "begin" | "current">;
  /** The listener runs whenever the feature level may have changed. Returns a function that unsubscribes. */
  readonly onMembersChanged: (listener: () => void) => () => void;
  readonly configured: AgreedSettings;
  readonly logger: ServerLogger;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/**
 * Resolves when the cluster has its settings, so that they apply to the first writes. If the feature level does not
 * support them yet, resolves at once and proposes them when it does.
 */
export async function beginSettings(parts: FirstSettingsParts): Promise<void> {
  const { settings, signal } = parts;
  if (settings.isOpen) return begin(parts);
  reportDifferences(parts);
  const end = parts.onMembersChanged(() => {
    if (!settings.isOpen) return;
    end();
    // The listener runs inside apply, which must not propose.
    setImmediate(() => void begin(parts));
  });
  signal.addEventListener("abort", end, { once: true });
}

async function begin(parts: FirstSettingsParts): Promise<void> {
  const { settings, configured, logger, signal } = parts;
  const defaults = defaultAgreedSettings();
  // Default values are not proposed, so that a cluster created by an older release keeps that release's defaults.
  const given = AGREED_FIELDS.filter((field) => configured[field] !== defaults[field]);
  const changes = given.map((field) => [field, String(configured[field])] as const);
  while (settings.isOpen && !signal.aborted) {
    const reason = await new Promise<string | null>((done) => settings.begin(changes, done));
    if (reason === null) break;
    logger.info({ reason }, "waiting for the cluster to commit the initial settings");
    await sleep(RETRY_DELAY_MS);
  }
  if (!signal.aborted) reportDifferences(parts);
}

/** Ignores default values, because they may not have been configured at all. */
function reportDifferences({ settings, configured, logger }: FirstSettingsParts): void {
  const defaults = defaultAgreedSettings();
  for (const field of AGREED_FIELDS) {
    const agreed = settings.current[field];
    if (configured[field] === agreed || configured[field] === defaults[field]) continue;
    logger.warn(
      { setting: agreedName(field), configured: configured[field], agreed },
      "a cluster-wide setting differs from this node's configuration; the cluster's value " +
        "applies, and CONFIG SET changes it on all nodes",
    );
  }
}
