/** Runs the membership service: it updates the peer links, audits changes and stops a removed node. */
import type { Logger } from "pino";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { membershipChanged, type MembershipAction } from "../../../security/audit/events.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { Settings } from "../../../config/settings.ts";
import { FEATURE_LEVEL_MAX } from "../../../engine/feature-level.ts";
import type { MemberChange, MemberRecord } from "../../../engine/membership/member-record.ts";
import { MembershipService } from "../../../engine/membership/membership-service.ts";
import { everyInterval } from "../../../platform/os/shared-wakes.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import type { Promotion } from "../../../cluster/standby/promotion.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import { StartError } from "../errors.ts";
import { tlsAddressOf, type ClusterLinks } from "../boot/join-cluster.ts";

/** The interval for pending announcements and retries. */
const TICK_MS = 250;

const ACTIONS: Readonly<Record<MemberChange["kind"], MembershipAction>> = {
  add: "added",
  remove: "removed",
  replace: "replaced",
  promote: "promoted",
  demote: "demoted",
};

export interface NodeMembershipParts {
  readonly replica: Replica;
  readonly links: ClusterLinks;
  readonly promotion: Promotion;
  readonly settings: Settings;
  readonly audit: AuditTrail;
  readonly logger: Logger;
  /** A drained node announces priority 0, so it leads only if no other node can. */
  isDrained(): boolean;
  /** Called when this node has been removed and must stop. */
  removed(error: StartError): void;
}

/** Returns a function that stops the service. */
export function runMembership(parts: NodeMembershipParts): () => void {
  const { replica, links, settings, audit, logger } = parts;
  const service = new MembershipService({
    nodeId: replica.nodeId,
    members: replica.members,
    links: links.network,
    monotonicMs: () => performance.now(),
    self: () => {
      const { memberPriority } = settings.current();
      return selfRecord(links, settings.current(), parts.isDrained() ? 0 : memberPriority);
    },
    joinsAnybody: () => settings.current().memberJoin === "auto",
    hasVoterIn: (region) =>
      replica.members
        .all()
        .some(
          ({ name, role }) => role === "voter" && links.network.locationOf(name)?.region === region,
        ),
    promoted: () => parts.promotion.invited(),
    leads: () => replica.role() === "leader",
    isCaughtUp: () => replica.service.isCaughtUp,
    changeEnded: (change) => {
      logger.info({ change }, "a membership change has finished");
      audit.record(membershipChanged(auditFacts(change)));
    },
    removed: (text) => parts.removed(new StartError("REMOVED", text)),
  });
  service.start();
  return everyInterval(TICK_MS, () => service.tick());
}

/** This node's current record, with its bound addresses. */
function selfRecord({ self }: ClusterLinks, config: NodeConfig, priority: number): MemberRecord {
  return {
    ...self,
    tlsAddress: tlsAddressOf(config),
    priority,
    featureLevel: FEATURE_LEVEL_MAX,
    version: FERRITE_VERSION,
  };
}

function auditFacts(change: MemberChange): Parameters<typeof membershipChanged>[0] {
  const { kind, name, target, replaces, phase, reason } = change;
  const after = target === null ? name : `${change.newcomer ?? name} (${target})`;
  return {
    action: ACTIONS[kind],
    after,
    ...(replaces === null ? {} : { before: `${name} (${replaces})` }),
    ...(phase === "done" ? {} : { refusal: `${phase}: ${reason ?? "no reason is given"}` }),
  };
}
