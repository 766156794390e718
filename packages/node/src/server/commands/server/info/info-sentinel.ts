/** INFO on a Sentinel port. */
import type { SentinelView } from "../../../../security/client/client-view.ts";
import type { InfoSection } from "./info-sections.ts";
import { serverLines } from "./info-server.ts";

export function sentinelSections(sentinel: SentinelView): readonly InfoSection[] {
  return [
    {
      name: "server",
      title: "Server",
      isDefault: true,
      encoding: "utf8",
      lines: (server) => serverLines(server, "sentinel"),
    },
    {
      name: "sentinel",
      title: "Sentinel",
      isDefault: true,
      encoding: "utf8",
      lines: () => [
        ["sentinel_masters", 1],
        ["sentinel_tilt", 0],
        ["master0", sentinel.masterSummary()],
      ],
    },
  ];
}
