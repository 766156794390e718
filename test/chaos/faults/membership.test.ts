/** A fault of the membership ends when nothing of it can happen any more, whatever another fault does meanwhile. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { pause, until } from "../../e2e/harness/cluster.ts";
import { Prng } from "../../sim/world/prng.ts";
import { Machines } from "../machines.ts";
import { ProxyNetwork } from "../network/proxy-network.ts";
import type { AimedFault } from "./fault.ts";
import { membership } from "./membership.ts";
import { others } from "./partitions.ts";

/** Long enough for a fault that ends too early to do so. */
const OTHER_FAULT_MS = 1_500;

let machines: Machines;
let followers: number[];

beforeEach(async () => {
  const network = new ProxyNetwork(() => 0);
  machines = await Machines.start(network, { nodes: 3, settings: {}, smallDisks: [] });
  await Promise.all(machines.nodeIndexes.map((node) => machines.cluster.ready(node)));
  await until("one leads", async () => {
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

it("waits for a removal that a hung disk holds up, and brings the node back", async () => {
  const [removed, hung] = followers;
  const pidBefore = machines.cluster.pid(removed);
  const fault = aimed("member-removed", removed);
  machines.disks[hung].hang();
  await fault.begin();
  const mended = pause(OTHER_FAULT_MS).then(() => machines.disks[hung].mend());
  await Promise.all([fault.end(), mended]);
  expect(machines.cluster.pid(removed)).not.toBe(pidBefore);
  await machines.cluster.ready(removed);
  expect(machines.unexpectedEnds).toEqual([]);
});

it("leaves the start of a demoted node to the fault that has killed it", async () => {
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
