/** Defects in leases, clocks, and the handling of stalled or corrupt disks. */
import { inScenario, type Mutation } from "../mutation.ts";

const CLOCK = "packages/node/src/platform/os/continuous-clock.ts";
const DISK_WATCH = "packages/node/src/cluster/replica/disk/disk-watch.ts";
const LEASES = "packages/node/src/cluster/replica/reads/lease-reads.ts";
const DISK_STALL = "packages/node/src/cluster/replica/disk/disk-step-downs.ts";
const STATE = "packages/raft/src/state.ts";

export const leadership: readonly Mutation[] = [
  {
    id: "R50",
    bugs: ["R50"],
    title: "A leader whose disk hangs stays leader, because its heartbeats continue",
    source: "https://github.com/hashicorp/raft/issues/503",
    patches: [
      {
        file: DISK_WATCH,
        find: "    const isStalled = this.#waitedMs() > this.#options.stallTimeoutMs + writingMs;",
        replace: "    const isStalled = this.#waitedMs() > Infinity + writingMs;",
      },
    ],
    hunts: [inScenario("hung-disk")],
  },
  {
    id: "R50-only-asks",
    bugs: ["R50"],
    title: "A leader whose disk hangs waits forever for a leadership transfer",
    source: "https://github.com/hashicorp/raft/pull/683",
    patches: [
      {
        file: DISK_STALL,
        find: "    } else if (nowMs >= this.#stepDownAtMs) {",
        replace: "    } else if (nowMs >= this.#stepDownAtMs + 1_000_000) {",
      },
    ],
    hunts: [inScenario("hung-disk-alone")],
  },
  {
    id: "C14",
    bugs: ["R29"],
    title: "A lease is measured in ticks, which do not advance while the process is paused",
    source: "Thesis, 6.4.1; https://github.com/hashicorp/consul/issues/54",
    patches: [
      {
        file: LEASES,
        find: "    return Math.max(0, this.#lengthMs - elapsedMs);",
        replace: "    return this.#lengthMs;",
      },
    ],
    hunts: [inScenario("lease-after-pause")],
  },
  {
    id: "S09-sleep",
    bugs: [],
    title: "Time during which the machine is suspended does not count towards ACL staleness",
    source: "clock_gettime(2): CLOCK_MONOTONIC does not count time that the system is suspended",
    patches: [
      {
        file: CLOCK,
        find: "    if (newMs <= 0) return;",
        replace: "    if (newMs <= Infinity) return;",
      },
    ],
    hunts: [inScenario("users-after-sleep")],
  },
  {
    id: "C14-restart",
    bugs: [],
    title: "A restarted follower forgets its promise not to vote during the leader's lease",
    source: "Thesis, 6.4.1",
    patches: [
      {
        file: STATE,
        find: "      options.leases === true && hardState.term > 0 ? options.electionTimeoutTicks : 0,",
        replace:
          "      options.leases === true && hardState.term < 0 ? options.electionTimeoutTicks : 0,",
      },
    ],
    hunts: [inScenario("lease-after-restart")],
  },
  {
    id: "C15",
    bugs: ["R58", "R42"],
    title: "A node that has lost the end of its log votes as if it had never had those entries",
    source:
      "https://blog.acolyer.org/2018/02/27/protocol-aware-recovery-for-consensus-based-storage/",
    patches: [
      {
        file: STATE,
        find: "      (this.#floor === null || isAtLeast({ index: lastIndex, term: lastTerm }, this.#floor))\n",
        replace:
          "      (this.#floor === null || isAtLeast({ index: lastIndex, term: lastTerm }, { index: 0, term: 0 }))\n",
      },
    ],
    hunts: [inScenario("damaged-voter")],
  },
];
