/** Opens a node's audit log and records the events of its startup. */
import type { AuditService } from "../../../security/audit/audit-service.ts";
import { createAuditTrail } from "../../../security/audit/create-audit-trail.ts";
import { membershipChanged, nodeStarted } from "../../../security/audit/events.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import { changedSettings } from "../../../config/show.ts";
import type { DamageFacts } from "../../../cluster/disk-repair/group-disk.ts";
import { diskRepaired, identityRenewed } from "../../../cluster/disk-repair/audit-events.ts";
import type { RenewedIdentity } from "../../../cluster/disk-repair/renewal.ts";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { peerRefused } from "../../../cluster/transport/audit-events.ts";
import type { PeerRefusal } from "../../../cluster/transport/connection-refusal.ts";
import type { JoinedNode } from "../boot/open-replica.ts";
import type { LocalNode } from "../boot/join-cluster.ts";

/** Bounded, because the wait for the other nodes of a new cluster is not. */
const HELD_MAX = 256;

export async function openAudit(
  { config, identity, logger }: LocalNode,
  clusterId: string,
): Promise<AuditService> {
  const audit = createAuditTrail({
    settings: config,
    dataDirectory: config.dataDir,
    nodeId: identity.id,
    nodeName: config.nodeName,
    clusterId,
    version: FERRITE_VERSION,
    logger,
  });
  await audit.start();
  return audit;
}

/**
 * `renewed` is set if this start gave the node a new identity. `before` is set at the first start after a restore or recovery, to
 * "a backup" or the survivor's former ID.
 */
export async function startAudit(
  node: JoinedNode,
  damage: DamageFacts,
  renewed: RenewedIdentity | null,
  before: string | null,
): Promise<AuditService> {
  const { config, links } = node;
  const audit = await openAudit(node, links.genesis.clusterId);
  audit.record(nodeStarted({ version: FERRITE_VERSION, settings: changedSettings(config) }));
  if (damage.damages.length > 0) audit.record(diskRepaired(damage));
  if (renewed !== null) audit.record(identityRenewed(renewed));
  const members = links.genesis.members.map(({ name, id }) => `${name} (${id})`);
  const after = members.join(", ");
  if (links.origin === "founded") audit.record(membershipChanged({ action: "formed", after }));
  if (before !== null) audit.record(membershipChanged({ action: "restored", before, after }));
  return audit;
}

/** Buffers peer rejections until the audit log opens, which requires the cluster ID. */
export class BufferedPeerRejections {
  #trail: Pick<AuditTrail, "record"> | null = null;
  #held: PeerRefusal[] = [];
  /** The number of old rejections dropped from the full buffer. */
  #dropped = 0;

  take(refusal: PeerRefusal): void {
    if (this.#trail !== null) return this.#trail.record(peerRefused(refusal));
    this.#held.push(refusal);
    if (this.#held.length > HELD_MAX) {
      this.#held.shift();
      this.#dropped++;
    }
  }

  /** Records the buffered rejections, and passes later ones on directly. */
  attach(trail: Pick<AuditTrail, "record">): void {
    this.#trail = trail;
    const [first, ...rest] = this.#held;
    this.#held = [];
    if (first === undefined) return;
    trail.record(peerRefused({ ...first, suppressed: first.suppressed + this.#dropped }));
    for (const refusal of rest) trail.record(peerRefused(refusal));
  }
}
