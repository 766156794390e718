/** Runs the membership service of one process, which updates the links and stops the node when it is removed. */
import { MembershipService, type MemberRecord } from "@ferrite/node/simulation";
import { every, type Scheduler } from "../scheduler.ts";
import type { SimNodeOptions } from "../sim-node-options.ts";
import type { SimNode } from "../sim-node.ts";

/** The tick interval is the same as in production. */
const TICK_MS = 200;
const PRIORITY = 50;

export function startMembership(
  node: SimNode,
  { links, events }: SimNodeOptions,
  schedule: Pick<Scheduler, "after">,
): void {
  if (links === undefined) return;
  const replica = node.replica!;
  const nodeId = node.member.id;
  const self = (): MemberRecord => {
    const { member, featureLevel } = node;
    const version = `1.${featureLevel}.0`;
    return { ...member, tlsAddress: null, priority: PRIORITY, featureLevel, version };
  };
  const isMember = (): boolean => replica.machine.members.get(nodeId) !== undefined;
  const service = new MembershipService({
    nodeId,
    members: replica.members,
    links: links.attach({ nodeId, schedule, self, isMember }),
    monotonicMs: node.clock.runningMs,
    self,
    joinsAnybody: () => false,
    hasVoterIn: () => true,
    promoted: () => [],
    leads: () => replica.role() === "leader",
    isCaughtUp: () => replica.service.isCaughtUp,
    changeEnded: (change) => events.changeEnded?.(node, change),
    removed: () => schedule.after(0, () => events.removed?.(node)),
  });
  service.start();
  every(schedule, TICK_MS, () => service.tick());
}
