/** Metrics by user and by memory quota. Their labels come from administrators, and their number is bounded. */
import type { Metric } from "prom-client";
import type { MemoryQuotas, Quota } from "../../engine/commands/memory-quotas.ts";
import type { UserAccount, UserTotals } from "../../server/monitoring/user-accounts.ts";
import { counterBy, gaugeBy } from "./metric.ts";

/** Only the users with the most work have series. */
export const LABELLED_USERS_MAX = 100;

export interface TenantMetricsSource {
  userAccounts(): readonly UserAccount[];
  quotas(): MemoryQuotas;
}

export function tenantMetrics(source: TenantMetricsSource): Metric[] {
  let busiest: readonly UserAccount[] | null = null;
  /** One scrape reads all metrics in the same step, and needs to visit the clients only once. */
  const accounts = (): readonly UserAccount[] => {
    if (busiest === null) queueMicrotask(() => (busiest = null));
    return (busiest ??= source
      .userAccounts()
      .toSorted((one, other) => other.totals.workMs - one.totals.workMs)
      .slice(0, LABELLED_USERS_MAX));
  };
  const byUser = (name: string, help: string, read: (totals: UserTotals) => number): Metric =>
    counterBy("user", `ferrite_user_${name}_total`, help, () =>
      accounts().map(({ user, totals }) => [
        Buffer.from(user.name, "latin1").toString(),
        read(totals),
      ]),
    );
  const ofQuotas = (read: (quota: Quota, all: MemoryQuotas) => number) => () =>
    source.quotas().all.map((quota) => [quota.scope, read(quota, source.quotas())] as const);
  return [
    byUser(
      "commands",
      `Commands by user, for the ${LABELLED_USERS_MAX} users with the most work.`,
      ({ commands }) => commands,
    ),
    byUser("errors", "Error replies by user.", ({ errors }) => errors),
    byUser(
      "work_seconds",
      "Time that this node has spent on a user's requests, including writes sent to other nodes.",
      ({ workMs }) => workMs / 1000,
    ),
    byUser(
      "waited_seconds",
      "Time during which a user's requests were held back, for other users or for its work-per-sec.",
      ({ waitedMs }) => waitedMs / 1000,
    ),
    byUser("input_bytes", "Bytes received from a user's clients.", ({ inputBytes }) => inputBytes),
    byUser("output_bytes", "Bytes sent to a user's clients.", ({ outputBytes }) => outputBytes),
    gaugeBy(
      ["quota", "policy"],
      "ferrite_quota_limit_bytes",
      "The limit of each memory quota.",
      () => source.quotas().all.map(({ scope, policy, limitBytes }) => [scope, policy, limitBytes]),
    ),
    gaugeBy(
      "quota",
      "ferrite_quota_used_bytes",
      "Bytes of a quota's keys, including values on disk.",
      ofQuotas((quota, all) => all.usedBytes(quota)),
    ),
    gaugeBy(
      "quota",
      "ferrite_quota_keys",
      "Keys of a quota.",
      ofQuotas((quota, all) => all.keyCount(quota)),
    ),
    counterBy(
      "quota",
      "ferrite_quota_evicted_keys_total",
      "Keys of a quota that were evicted.",
      ofQuotas(({ counts }) => counts.evictedKeys),
    ),
    counterBy(
      "quota",
      "ferrite_quota_refused_writes_total",
      "Writes that a quota has refused, through any node.",
      ofQuotas(({ counts }) => counts.refusedWrites),
    ),
  ];
}
