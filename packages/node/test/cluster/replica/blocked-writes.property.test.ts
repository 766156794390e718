/**
 * Clients of one node block, disconnect and are unblocked in random order, while the node's network connections fail and its disk
 * fills up.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { TestCluster, type TestNode } from "./cluster.ts";
import { waitAt, type WaitingClient } from "./waiting-client.ts";

const DEFAULT_USER_ID = 0;
const TIMEOUT_MS = 500;

interface Worker {
  readonly client: WaitingClient;
  /** The list to which this client moves the job that it takes. */
  readonly list: string;
  end: "left" | "sent away" | null;
}

class World {
  readonly cluster = new TestCluster(3, { timeoutMs: TIMEOUT_MS });
  readonly node: TestNode;
  readonly other: TestNode;
  readonly workers: Worker[] = [];
  /** The number of replies to each CLIENT UNBLOCK, which must end up as exactly one. */
  readonly unblocks: number[] = [];
  #jobs = 0;

  constructor(isAtLeader: boolean) {
    const { cluster } = this;
    cluster.settleAtLevel(FEATURE_LEVEL_MAX);
    this.node = isAtLeader ? cluster.leader() : cluster.followers()[0];
    this.other = cluster.followers()[1];
  }

  get waiting(): Worker[] {
    return this.workers.filter(({ client, end }) => client.answer === null && end === null);
  }

  wait(how: "pop" | "move", timeoutMs: number): void {
    if (this.node.replica.service.writeRefusal() !== null) return;
    const list = `taken${this.workers.length}`;
    const words = how === "pop" ? ["BLPOP", "q", "0"] : ["BRPOPLPUSH", "q", list, "0"];
    this.workers.push({
      client: waitAt(this.cluster, this.node, words, timeoutMs),
      list,
      end: null,
    });
  }

  push(node: TestNode): void {
    node.write(DEFAULT_USER_ID, "RPUSH", "q", `job${this.#jobs++}`);
  }

  unblock(worker: Worker | undefined): void {
    if (worker === undefined) return;
    const at = this.unblocks.push(0) - 1;
    worker.client.request.unblock("timeout", () => void this.unblocks[at]++);
  }

  mend(): void {
    this.cluster.drops = () => false;
    this.node.replica.service.shortage = null;
  }

  takeJobs(list: string): string[] {
    const popped = this.other.write(DEFAULT_USER_ID, "LPOP", list, "1000");
    this.cluster.runUntil("a pop", () => popped.outcome !== null);
    expect(popped.outcome).toMatch(/^\*/);
    return jobsIn(popped.outcome);
  }
}

const jobsIn = (answer: string | null): string[] => answer?.match(/job\d+/g) ?? [];

function close(worker: Worker | undefined, end: Worker["end"]): void {
  if (worker === undefined) return;
  worker.end ??= end;
  worker.client.request.leave();
}

const STEPS: Readonly<Record<string, (world: World) => unknown>> = {
  pop: (world) => world.wait("pop", Infinity),
  move: (world) => world.wait("move", Infinity),
  hastyPop: (world) => world.wait("pop", 30),
  hastyMove: (world) => world.wait("move", 30),
  pushHere: (world) => world.push(world.node),
  pushThere: (world) => world.push(world.other),
  leave: ({ waiting }) => close(waiting.at(0), "left"),
  withdraw: ({ waiting }) =>
    waiting.at(0)?.client.request.withdraw(() => close(waiting[0], "sent away")),
  unblock: (world) => world.unblock(world.waiting.at(0)),
  deaf: ({ cluster, node }) => (cluster.drops = (_from, to) => to === node.id),
  mute: ({ cluster, node }) => (cluster.drops = (from) => from === node.id),
  fullDisk: ({ node }) => (node.replica.service.shortage = "room"),
  mend: (world) => world.mend(),
};

const steps = fc.array(
  fc.tuple(fc.constantFrom(...Object.keys(STEPS)), fc.constantFrom(0, 0, 1, 3, 20, 2 * TIMEOUT_MS)),
  { maxLength: 30, size: "max" },
);

it("under random faults, each CLIENT UNBLOCK gets one reply, no job is duplicated, and only clients that still wait remain registered as blocked", async () => {
  await fc.assert(
    fc.property(fc.boolean(), steps, (isAtLeader, all) => {
      const world = new World(isAtLeader);
      const { cluster, node } = world;
      for (const [name, pauseMs] of all) {
        STEPS[name](world);
        cluster.run(pauseMs);
      }
      world.mend();
      cluster.run(5000);
      const jobs = world.takeJobs("q");
      expect(Math.min(jobs.length, world.waiting.length)).toBe(0);
      expect(node.replica.machine.waiting.clients.count).toBe(world.waiting.length);
      expect(node.replica.mayOweElements).toBe(false);
      expect(world.unblocks.filter((answers) => answers !== 1)).toEqual([]);
      for (const { client, list, end } of world.workers) {
        const reported = jobsIn(client.answer);
        const unreported = world.takeJobs(list).filter((job) => !reported.includes(job));
        const isCertain = end === null && client.answer?.startsWith("-UNKNOWNOUTCOME") !== true;
        expect(isCertain ? unreported : [], `behind ${client.answer}`).toEqual([]);
        jobs.push(...reported, ...unreported);
      }
      expect(new Set(jobs).size).toBe(jobs.length);
    }),
    { numRuns: scaled(150) },
  );
});
