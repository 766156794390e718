/** Metrics of certificate expiry and reloads. They contain no certificate names. */
import { Counter, Gauge, type Metric } from "prom-client";
import { gaugeBy } from "./metric.ts";
import type { CertificatesView } from "../../server/commands/server-view.ts";
import type { CredentialHealth } from "../../platform/tls/live-credentials.ts";

const SECOND_MS = 1000;

export function certificateMetrics(source: CertificatesView): Metric[] {
  return [
    expiryGauge(source),
    lifetimeGauge(source),
    reloadCounter(source),
    gaugeBy(
      "use",
      "ferrite_certificate_refused",
      "1 while the certificate files are invalid and the previous ones remain in use.",
      () => source.health().map(({ use, refused }) => [use, Number(refused !== null)]),
    ),
  ];
}

function expiryGauge(source: CertificatesView): Gauge {
  return new Gauge({
    name: "ferrite_certificate_expiry_timestamp_seconds",
    help:
      "Unix time at which the next certificate of each kind expires, or the next revocation " +
      "list is due.",
    labelNames: ["use", "kind"],
    registers: [],
    collect() {
      this.reset();
      for (const health of source.health()) {
        for (const [kind, untilMs] of endsOf(health)) {
          this.set({ use: health.use, kind }, untilMs / SECOND_MS);
        }
      }
    },
  });
}

/** Of several CAs or revocation lists, only the first to expire is reported. */
function endsOf(health: CredentialHealth): readonly (readonly [kind: string, untilMs: number])[] {
  const [authority] = health.authoritiesUntilMs;
  const [list] = health.listsUntilMs;
  return [
    ["leaf", health.validUntilMs],
    ...(authority === undefined ? [] : [["authority", authority] as const]),
    ...(list === undefined || list === null ? [] : [["revocation_list", list] as const]),
  ];
}

/** Lets an alert distinguish a short-lived, automatically renewed certificate from a forgotten one. */
function lifetimeGauge(source: CertificatesView): Gauge {
  return new Gauge({
    name: "ferrite_certificate_lifetime_seconds",
    help:
      "Total validity period of the node's certificate, and of the revocation list that is due " +
      "next.",
    labelNames: ["use", "kind"],
    registers: [],
    collect() {
      this.reset();
      for (const { use, validFromMs, validUntilMs, listFromMs, listsUntilMs } of source.health()) {
        this.set({ use, kind: "leaf" }, (validUntilMs - validFromMs) / SECOND_MS);
        const [listUntilMs = null] = listsUntilMs;
        if (listUntilMs === null || listFromMs === null) continue;
        this.set({ use, kind: "revocation_list" }, (listUntilMs - listFromMs) / SECOND_MS);
      }
    },
  });
}

function reloadCounter(source: CertificatesView): Counter {
  return new Counter({
    name: "ferrite_certificate_reloads_total",
    help: "Reloads of the certificate files, by result.",
    labelNames: ["use", "result"],
    registers: [],
    collect() {
      this.reset();
      for (const { use, reloads } of source.health()) {
        for (const [result, count] of Object.entries(reloads)) this.inc({ use, result }, count);
      }
    },
  });
}
