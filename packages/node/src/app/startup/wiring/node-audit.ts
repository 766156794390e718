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
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { peerRefused } from "../../../cluster/transport/audit-events.ts";
import type { PeerRefusal } from "../../../cluster/transport/connection-refusal.ts";

/** Refusals that wait for the trail; forming a cluster may take as long as the other nodes take to come up. */
const HELD_MAX = 256;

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

/** Refusals of peers on their way into the trail, which can only be opened when the node knows its cluster. */
export class HeldRefusals {
  #trail: Pick<AuditTrail, "record"> | null = null;
  #held: PeerRefusal[] = [];
  /** Those beyond the limit; the newest are kept. */
  #dropped = 0;

  take(refusal: PeerRefusal): void {
    if (this.#trail !== null) {
      this.#trail.record(peerRefused(refusal));
      return;
    }
    this.#held.push(refusal);
    if (this.#held.length > HELD_MAX) {
      this.#held.shift();
      this.#dropped++;
    }
  }

  /** Everything from before, and whatever comes, goes into the trail from now on. */
  attach(trail: Pick<AuditTrail, "record">): void {
    this.#trail = trail;
    const [first, ...rest] = this.#held;
    this.#held = [];
    if (first === undefined) return;
    trail.record(peerRefused({ ...first, suppressed: first.suppressed + this.#dropped }));
    for (const refusal of rest) trail.record(peerRefused(refusal));
  }
}
