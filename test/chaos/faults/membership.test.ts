/**
 * Tests the chaos faults that remove or demote a cluster member. Such a fault must not end while one of its membership changes is
 * pending, even if another fault overlaps with it.
 */
import { afterEach, beforeEach, expect, it } from "vitest";
import { pause, until } from "../../e2e/harness/cluster.ts";
import { Prng } from "../../sim/world/prng.ts";
import { Machines } from "../machines.ts";
import { ProxyNetwork } from "../network/proxy-network.ts";
import type { AimedFault } from "./fault.ts";
import { membership } from "./membership.ts";
import { others } from "./partitions.ts";

/** How long the overlapping fault lasts. It is long enough to expose a membership fault that ends too early. */
const OTHER_FAULT_MS = 1_500;

let machines: Machines;
let followers: number[];

beforeEach(async () => {
  const network = new ProxyNetwork(() => 0);
  machines = await Machines.start(network, { nodes: 3, settings: {}, smallDisks: [] });
  await Promise.all(machines.nodeIndexes.map((node) => machines.cluster.ready(node)));
  await until("a leader is elected", async () => {
    const leader = await machines.leader();
    if (leader !== null) followers = others(machines, leader);
    return leader !== null;
  });
});
afterEach(async () => {
  await machines.stop();
  await machines.cluster.close();
});

function aimed(name: string, node: number): AimedFault {
  const kind = membership.find((each) => each.name === name)!;
  return kind.aim({ machines, random: new Prng(1), free: [node], leader: null })!;
}

it("the `member-removed` fault waits until a removal that a hung disk has delayed completes, and then adds the node back", async () => {
  const [removed, hung] = followers;
  const pidBefore = machines.cluster.pid(removed);
  const fault = aimed("member-removed", removed);
  machines.disks[hung].hang();
  await fault.begin();
  const diskRecovered = pause(OTHER_FAULT_MS).then(() => machines.disks[hung].recover());
  await Promise.all([fault.end(), diskRecovered]);
  expect(machines.cluster.pid(removed)).not.toBe(pidBefore);
  await machines.cluster.ready(removed);
  expect(machines.unexpectedEnds).toEqual([]);
});

it("the `member-demoted` fault does not restart its node if another fault has killed that node", async () => {
  const [demoted] = followers;
  const fault = aimed("member-demoted", demoted);
  await fault.begin();
  await machines.endNode(demoted, "SIGKILL");
  const ended = fault.end();
  await pause(OTHER_FAULT_MS);
  const wasStarted = machines.cluster.isRunning(demoted);
  if (!wasStarted) await machines.startNode(demoted);
  await ended;
  expect(wasStarted).toBe(false);
  expect(machines.unexpectedEnds).toEqual([]);
});
