/** Logins: how they end, what waits to be hashed, who is slowed down. No names, no addresses. */
import type { Registry } from "prom-client";
import type { AuthenticationCounters } from "../../security/authentication/authenticator.ts";
import { followCounter, followGauge } from "./running-counter.ts";

/** What these metrics read of security/. */
export interface AuthMetricsSource {
  /** Authenticator.counters */
  readonly counters: Readonly<AuthenticationCounters>;
  /** AuthThrottle.delayedUsers: pairs of user and address. */
  delayedUsers(): number;
  /** AuthThrottle.delayedAddresses */
  delayedAddresses(): number;
  /** HashingService.waiting */
  hashingQueue(): number;
  /** HashingService.restarts */
  hashingRestarts(): number;
  /** PreAuthRegistry.count */
  unauthenticatedClients(): number;
}

const COUNTERS: readonly (readonly [keyof AuthenticationCounters, string, string])[] = [
  ["accepted", "auth_accepted", "Successful logins."],
  ["refused", "auth_failures", "Logins rejected because of a wrong user name or password."],
  ["throttled", "auth_throttled", "Logins delayed or rejected because of earlier failures."],
  ["busy", "auth_busy", "Logins rejected because the password hashing queue was full."],
  ["failed", "auth_errors", "Logins whose password could not be checked."],
  ["fromCache", "auth_cached", "Logins accepted from the cache, without hashing."],
  ["rehashed", "auth_rehashed", "Password hashes upgraded to more iterations at login."],
];

export function registerAuthMetrics(registry: Registry, source: AuthMetricsSource): void {
  for (const [field, name, help] of COUNTERS) {
    followCounter(registry, { name: `ferrite_${name}_total`, help }, () => source.counters[field]);
  }
  followCounter(
    registry,
    {
      name: "ferrite_auth_hashing_restarts_total",
      help: "Restarts of the password hashing thread after a failure.",
    },
    () => source.hashingRestarts(),
  );
  const gauges: readonly (readonly [string, string, () => number])[] = [
    ["auth_hashing_queue", "Passwords waiting to be hashed.", () => source.hashingQueue()],
    [
      "auth_delayed_users",
      "Pairs of user and address whose logins are throttled.",
      () => source.delayedUsers(),
    ],
    [
      "auth_delayed_addresses",
      "Addresses whose logins are throttled.",
      () => source.delayedAddresses(),
    ],
    [
      "auth_unauthenticated_clients",
      "Connected clients that still have to authenticate.",
      () => source.unauthenticatedClients(),
    ],
  ];
  for (const [name, help, read] of gauges) {
    followGauge(registry, { name: `ferrite_${name}`, help }, read);
  }
}
