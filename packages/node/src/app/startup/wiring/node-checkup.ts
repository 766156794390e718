/** Collects the facts about this node that FERRITE.DOCTOR checks. */
import { AT_REST_OFF } from "../../../security/encryption-at-rest/at-rest-off.ts";
import type { LiveNode } from "../../../diagnostics/doctor/checked-node.ts";
import { NodeCheckup } from "../../../diagnostics/doctor/checkup.ts";
import { hasEvictable } from "../../../engine/commands/memory-refusals.ts";
import { ClockSteps } from "../../../platform/os/clock-steps.ts";
import { systemClock } from "../../../server/redis/clock.ts";
import type { AtRestService } from "../../../security/encryption-at-rest/at-rest-service.ts";
import type { AuditService } from "../../../security/audit/audit-service.ts";
import type { Settings } from "../../../config/settings.ts";
import type { ClusterLinks } from "../boot/join-cluster.ts";
import type { LiveReplicaView } from "./live-replica-view.ts";
import type { NodeCertificates } from "./node-certificates.ts";

export interface ExaminedNode {
  readonly settings: Settings;
  readonly view: LiveReplicaView;
  readonly atRest: AtRestService | null;
  readonly audit: AuditService;
  readonly certificates: NodeCertificates;
  readonly links: Pick<ClusterLinks, "network">;
}

export function createCheckup(
  node: ExaminedNode,
  services: () => Pick<LiveNode, "answersRefusal" | "externalSentinels" | "tiering">,
): NodeCheckup {
  const { settings, view, atRest, audit, certificates } = node;
  const clockSteps = new ClockSteps();
  return new NodeCheckup(
    () => settings.current(),
    () => ({
      users: view.access.users(),
      atRest: atRest ?? AT_REST_OFF,
      audit,
      disk: view.disk(),
      certificates: certificates.health(),
      clientCertificate: certificates.clients?.current().certificate ?? null,
      usedBytes: view.keyspace.usedBytes,
      hasEvictable: hasEvictable(view.settings.current.maxMemoryPolicy, view.keyspace),
      residentBytes: process.memoryUsage.rss(),
      clockStepMs: clockSteps.sumMs(),
      clockOffsetMs: view.clockOffsetMs(),
      defaultConsistency: view.settings.defaultConsistency,
      suspendedHolders: view.leases().suspended,
      ...services(),
      nowMs: systemClock.nowMs(),
    }),
    (name) => node.links.network.linkProblemOf(name),
  );
}
