import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import type { ClientTracking } from "../views/client-tracking.ts";

/** CLIENT TRACKINGINFO */
export const clientTrackinginfo: EdgeCommand = {
  kind: "edge",
  name: "client|trackinginfo",
  summary: "Returns the client-side caching settings of the connection",
  complexity: "O(1)",
  since: "6.2.0",
  group: "connection",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale"],
  categories: ["slow", "connection"],
  keySpecs: [],
  arguments: [],
  run: ({ reply, client: { tracking } }) => {
    const flags = tracking === null ? ["off"] : flagsOf(tracking);
    const prefixes = tracking?.prefixes ?? [];
    reply.map(3);
    reply.bulkText("flags");
    reply.set(flags.length);
    for (const flag of flags) reply.bulkText(flag);
    reply.bulkText("redirect");
    reply.integer(tracking?.redirectsTo ?? -1);
    reply.bulkText("prefixes");
    reply.array(prefixes.length);
    for (const prefix of prefixes) reply.bulk(Buffer.from(prefix, "latin1"));
  },
};

function flagsOf(tracking: ClientTracking): readonly string[] {
  const { isCachingGiven, isOptIn, isOptOut } = tracking;
  const flags: readonly (readonly [string, boolean])[] = [
    ["on", true],
    ["bcast", tracking.isBroadcast],
    ["optin", isOptIn],
    ["caching-yes", isOptIn && isCachingGiven],
    ["optout", isOptOut],
    ["caching-no", isOptOut && isCachingGiven],
    ["noloop", tracking.isNoLoop],
    ["broken_redirect", tracking.isRedirectBroken],
  ];
  return flags.filter(([, isSet]) => isSet).map(([flag]) => flag);
}
