/** Users and what they were denied. No names. */
import type { UserTable } from "@ferrite/acl";
import type { Registry } from "prom-client";
import type { DenialCounters } from "../../security/authorization/access-control.ts";
import { followCounter, followGauge } from "./running-counter.ts";

export interface AccessMetricsSource {
  users(): Pick<UserTable, "revision" | "size">;
  readonly denials: Readonly<DenialCounters>;
}

const DENIALS: readonly (readonly [keyof DenialCounters, string, string])[] = [
  ["deniedCommands", "commands", "Requests denied because the user may not run the command."],
  ["deniedKeys", "keys", "Requests denied because the user may not access a key."],
  ["deniedChannels", "channels", "Requests denied because the user may not access a channel."],
  ["deniedCertificates", "certificates", "Clients whose certificate did not map to a usable user."],
];

export function registerAccessMetrics(registry: Registry, source: AccessMetricsSource): void {
  for (const [field, what, help] of DENIALS) {
    const name = `ferrite_acl_denied_${what}_total`;
    followCounter(registry, { name, help }, () => source.denials[field]);
  }
  followGauge(
    registry,
    {
      name: "ferrite_acl_revision",
      help:
        "User changes applied by this node. The value differs between nodes only while one " +
        "lags.",
    },
    () => source.users().revision,
  );
  followGauge(
    registry,
    { name: "ferrite_acl_users", help: "Number of ACL users." },
    () => source.users().size,
  );
}
