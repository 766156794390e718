/** The audit trail of a node, and what it has to tell of the start itself. */
import type { Logger } from "pino";
import type { AuditService } from "../../../security/audit/audit-service.ts";
import { createAuditTrail } from "../../../security/audit/create-audit-trail.ts";
import { membershipChanged, nodeStarted } from "../../../security/audit/events.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import { changedSettings } from "../../../config/show.ts";
import type { DamageFacts } from "../../../cluster/disk-repair/group-disk.ts";
import { diskRepaired, identityRenewed } from "../../../cluster/disk-repair/audit-events.ts";
import type { RenewedIdentity } from "../../../cluster/disk-repair/renewal.ts";
import type { ClusterLinks } from "../boot/join-cluster.ts";

export interface AuditedStart {
  readonly config: NodeConfig;
  readonly nodeId: string;
  readonly links: ClusterLinks;
  readonly damage: DamageFacts;
  /** Not null when this disk got a new identity. */
  readonly renewed: RenewedIdentity | null;
  /** At the first start of a cluster that was made of a backup, or of the disk of this former id. */
  readonly restoredFrom: string | null;
  readonly logger: Logger;
}

export async function openAudit(
  start: Pick<AuditedStart, "config" | "nodeId" | "links" | "logger">,
): Promise<AuditService> {
  const { config, links } = start;
  const audit = createAuditTrail({
    settings: config,
    dataDirectory: config.dataDir,
    nodeId: start.nodeId,
    nodeName: config.nodeName,
    clusterId: links.genesis.clusterId,
    version: FERRITE_VERSION,
    logger: start.logger,
  });
  await audit.start();
  return audit;
}

export async function startAudit(start: AuditedStart): Promise<AuditService> {
  const { config, links, damage, renewed, restoredFrom: before } = start;
  const audit = await openAudit(start);
  audit.record(nodeStarted({ version: FERRITE_VERSION, settings: changedSettings(config) }));
  if (damage.damages.length > 0) audit.record(diskRepaired(damage));
  if (renewed !== null) audit.record(identityRenewed(renewed));
  const members = links.genesis.members.map(({ name, id }) => `${name} (${id})`);
  const after = members.join(", ");
  if (links.origin === "founded") audit.record(membershipChanged({ action: "formed", after }));
  if (before !== null) audit.record(membershipChanged({ action: "restored", before, after }));
  return audit;
}
