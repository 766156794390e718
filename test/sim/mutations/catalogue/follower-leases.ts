/** Each defect removes one step of the safety argument for follower leases. */
import { inFaults, inScenario, type Mutation } from "../mutation.ts";

const LEASE = "packages/raft/src/lease.ts";
const TRANSFER = "packages/raft/src/leadership-transfer.ts";
const GRANTS = "packages/node/src/cluster/replica/reads/lease-grants.ts";
const HOLDER = "packages/node/src/cluster/replica/reads/follower-lease.ts";
const ORIGIN = { bugs: [], source: "packages/node/src/cluster/replica/reads/DESIGN.md" };

export const followerLeases: readonly Mutation[] = [
  {
    ...ORIGIN,
    id: "C14-commit",
    title: "The leader commits entries that a lease holder lacks",
    patches: [
      {
        file: LEASE,
        find: "Math.min(indexMax, this.#replicator.matchOf(holder))",
        replace: "Math.min(indexMax, Infinity)",
      },
    ],
    hunts: [inFaults(20)],
  },
  {
    ...ORIGIN,
    id: "C14-drift",
    title: "The leader allows no margin for a holder's slower clock",
    patches: [
      { file: GRANTS, find: "CLOCK_MARGIN_FACTOR = 1.2", replace: "CLOCK_MARGIN_FACTOR = 1" },
    ],
    hunts: [inScenario("holder-partitioned")],
  },
  {
    ...ORIGIN,
    id: "C14-unapplied",
    title: "A holder does not wait for the entries that it has acknowledged",
    patches: [{ file: HOLDER, find: "core.durableIndex(), ", replace: "" }],
    hunts: [inScenario("holder-unapplied")],
  },
  {
    ...ORIGIN,
    id: "C14-behind",
    title: "A holder does not wait for the entries from before its lease",
    patches: [{ file: HOLDER, find: "this.#grantIndex = index;", replace: "" }],
    hunts: [inScenario("holder-behind")],
  },
  {
    ...ORIGIN,
    id: "C14-paused",
    title: "A holder that was paused does not check whether its lease has expired",
    patches: [
      {
        file: HOLDER,
        find: "nowMs >= this.#expiresAtMs)",
        replace: "this.#expiresAtMs === -Infinity)",
      },
    ],
    hunts: [inScenario("holder-paused")],
  },
  {
    ...ORIGIN,
    id: "C14-suspended",
    title: "A holder checks only its monotonic clock",
    patches: [{ file: HOLDER, find: "Math.abs(jumpMs) >", replace: "0 >" }],
    hunts: [inScenario("holder-suspended")],
  },
  {
    ...ORIGIN,
    id: "C14-set-back",
    title: "A holder ignores a wall clock that has fallen behind its monotonic clock",
    patches: [{ file: HOLDER, find: "Math.abs(jumpMs) >", replace: "jumpMs >" }],
    hunts: [inScenario("holder-set-back")],
  },
  {
    ...ORIGIN,
    id: "C14-lagging",
    title: "A holder that stores nothing keeps its lease and blocks all writes",
    patches: [{ file: LEASE, find: " && progress.matchIndex >= requiredIndex", replace: "" }],
    hunts: [inScenario("holder-lagging")],
  },
  {
    ...ORIGIN,
    id: "C14-grant",
    title: "An old grant counts for a newer request",
    patches: [{ file: HOLDER, find: " || sequence !== this.#sequence", replace: "" }],
    hunts: [inScenario("late-grant")],
  },
  {
    ...ORIGIN,
    id: "C14-release",
    title: "An old release ends a newer lease",
    patches: [{ file: GRANTS, find: "!isNewer(request, previous.request)", replace: "false" }],
    hunts: [inScenario("late-release")],
  },
  {
    ...ORIGIN,
    id: "C14-transfer",
    title: "A leadership transfer does not wait for the holders",
    patches: [{ file: TRANSFER, find: "this.#state.leaseHolders.size > 0", replace: "false" }],
    hunts: [inScenario("holder-in-transfer")],
  },
  {
    ...ORIGIN,
    id: "C14-step-down",
    title: "A leader that steps down votes while its grants are valid",
    patches: [{ file: LEASE, find: "clock.promise(this.#promiseTicks);", replace: "" }],
    hunts: [inScenario("holder-in-step-down")],
  },
  {
    ...ORIGIN,
    id: "C14-change",
    title: "A membership change does not wait for the holders",
    patches: [{ file: LEASE, find: "changeIndex > commitIndex", replace: "false" }],
    hunts: [inScenario("holder-in-change")],
  },
  {
    ...ORIGIN,
    id: "C14-minority",
    title: "A follower's lease outlasts the leader's",
    patches: [
      {
        file: GRANTS,
        find: "this.replica.leases.remainingMs(),",
        replace: "this.replica.leases.remainingMs() * 1000,",
      },
    ],
    hunts: [inScenario("holder-in-minority")],
  },
];
