/** Who was not answered over HTTP, and whether the tokens are what their file says. No names, no addresses. */
import type { Registry } from "prom-client";
import type { HttpRefusals } from "../../server/http/counters.ts";
import { followGauge, followLabelledCounter } from "./running-counter.ts";

export interface HttpMetricsSource {
  readonly refusals: Readonly<HttpRefusals>;
  /** Why the file of tokens is not good, or null. */
  tokenFileRefusal(): string | null;
}

const REASONS: Readonly<Record<keyof HttpRefusals, string>> = {
  foreignPage: "foreign_page",
  token: "token",
  throttled: "throttled",
  rights: "rights",
  rate: "rate",
  unavailable: "unavailable",
  connections: "connections",
};

export function registerHttpMetrics(registry: Registry, source: HttpMetricsSource): void {
  followLabelledCounter(registry, {
    name: "ferrite_http_refused_requests_total",
    help: "HTTP requests rejected before they reached a route, by reason. Excludes health probes.",
    label: "reason",
    read: () =>
      Object.entries(REASONS).map(
        ([field, reason]) => [reason, source.refusals[field as keyof HttpRefusals]] as const,
      ),
  });
  followGauge(
    registry,
    {
      name: "ferrite_http_token_file_refused",
      help: "1 while the token file is invalid or missing and the previous tokens remain in use.",
    },
    () => source.tokenFileRefusal() !== null,
  );
}
