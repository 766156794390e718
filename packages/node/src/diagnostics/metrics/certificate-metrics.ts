/** Metrics of certificate expiry and reloads. They contain no certificate names. */
import type { Metric } from "prom-client";
import { counterBy, gaugeBy } from "./metric.ts";
import type { CertificatesView } from "../../server/commands/server-view.ts";
import type { CredentialHealth } from "../../platform/tls/live-credentials.ts";

const SECOND_MS = 1000;

export function certificateMetrics(source: CertificatesView): Metric[] {
  /** A kind without a time has no series. */
  const secondsByKind = (
    name: string,
    help: string,
    msOf: (health: CredentialHealth) => Record<string, number | null | undefined>,
  ): Metric =>
    gaugeBy(["use", "kind"], name, help, () =>
      source
        .health()
        .flatMap((health) =>
          Object.entries(msOf(health)).flatMap(([kind, ms]) =>
            typeof ms === "number" ? [[health.use, kind, ms / SECOND_MS] as const] : [],
          ),
        ),
    );
  return [
    // Of several CAs or revocation lists, only the first to expire is reported.
    secondsByKind(
      "ferrite_certificate_expiry_timestamp_seconds",
      "Unix time at which the next certificate of each kind expires, or the next revocation " +
        "list is due.",
      ({ validUntilMs, authoritiesUntilMs, listsUntilMs }) => ({
        leaf: validUntilMs,
        authority: authoritiesUntilMs.at(0),
        revocation_list: listsUntilMs.at(0),
      }),
    ),
    // Lets an alert distinguish a short-lived, automatically renewed certificate from a forgotten one.
    secondsByKind(
      "ferrite_certificate_lifetime_seconds",
      "Total validity period of the node's certificate, and of the revocation list that is due " +
        "next.",
      ({ validFromMs, validUntilMs, listFromMs, listsUntilMs: [listUntilMs = null] }) => ({
        leaf: validUntilMs - validFromMs,
        revocation_list:
          listUntilMs === null || listFromMs === null ? null : listUntilMs - listFromMs,
      }),
    ),
    counterBy(
      ["use", "result"],
      "ferrite_certificate_reloads_total",
      "Reloads of the certificate files, by result.",
      () =>
        source
          .health()
          .flatMap(({ use, reloads }) =>
            Object.entries(reloads).map(([result, count]) => [use, result, count] as const),
          ),
    ),
    gaugeBy(
      "use",
      "ferrite_certificate_refused",
      "1 while the certificate files are invalid and the previous ones remain in use.",
      () => source.health().map(({ use, refused }) => [use, refused !== null]),
    ),
  ];
}
