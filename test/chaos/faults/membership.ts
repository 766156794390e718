/**
 * Nodes that lose their disk and return under their old name (O07), and members that are removed or demoted and then
 * return.
 */
import { pause } from "../../e2e/harness/cluster.ts";
import { RespError, type RespValue } from "../../e2e/harness/resp-client.ts";
import type { Machines } from "../machines.ts";
import { always, drawMs, type AimedFault, type FaultKind } from "./fault.ts";
import { others } from "./partitions.ts";

const DOWN_MIN_MS = 300;
const DOWN_MAX_MS = 4_000;
const REPLY_TIMEOUT_MS = 5_000;
/** The time within which a node must be a voter again, regardless of other faults. */
const RETURN_TIMEOUT_MS = 90_000;
const ASK_AGAIN_MS = 300;
/** No client of the workload uses this key. */
const FENCE_KEY = "membership:fence";
const PHASES_OF_AN_ENDED_CHANGE: ReadonlySet<string> = new Set(["done", "refused", "cancelled"]);

export const membership: readonly FaultKind[] = [
  {
    name: "member-wiped",
    takesCopies: true,
    missing: always,
    aim: ({ machines, free, random }) => {
      if (free.length === 0) return null;
      const node = random.pick(free);
      return {
        about: `${machines.name(node)} is killed and loses its disk`,
        hit: [node],
        keepsMajority: true,
        durationMs: drawMs(random, DOWN_MIN_MS, DOWN_MAX_MS),
        begin: async () => {
          await machines.endNode(node, "SIGKILL");
          machines.wipe(node);
        },
        end: async () => {
          await machines.startNode(node);
          await comesBack(machines, node);
        },
      };
    },
  },
  {
    name: "member-removed",
    takesCopies: true,
    missing: always,
    aim: ({ machines, free, leader, random }) => {
      if (free.length === 0) return null;
      // Prefer the leader, whose removal also needs a leadership transfer.
      const isLeader = leader !== null && free.includes(leader) && random.chance(0.5);
      const node = isLeader ? leader : random.pick(free);
      return removal(machines, node, drawMs(random, DOWN_MIN_MS, DOWN_MAX_MS));
    },
  },
  {
    name: "member-demoted",
    takesCopies: true,
    missing: always,
    aim: ({ machines, free, random }) => {
      if (free.length === 0) return null;
      const node = random.pick(free);
      return {
        about: `${machines.name(node)} is made a learner, and a voter again`,
        hit: [],
        keepsMajority: true,
        durationMs: drawMs(random, DOWN_MIN_MS, DOWN_MAX_MS),
        begin: async () => {
          await ask(machines, node, "DEMOTE");
        },
        // The node's process may belong to another fault, so leave it alone.
        end: () => votesAgain(machines, node, () => Promise.resolve()),
      };
    },
  },
];

/** A removed node exits by itself. With an empty disk it is a new member, which must be added again. */
function removal(machines: Machines, node: number, durationMs: number): AimedFault {
  return {
    about: `${machines.name(node)} is removed, and comes back with an empty disk`,
    hit: [node],
    keepsMajority: true,
    durationMs,
    begin: async () => {
      machines.mayEnd(node);
      await ask(machines, node, "REMOVE");
    },
    end: () => comesBack(machines, node),
  };
}

/** Waits until the node runs and is a voter, and restarts it whenever it exits. */
async function comesBack(machines: Machines, node: number): Promise<void> {
  await votesAgain(machines, node, async (role) => {
    if (!machines.cluster.isRunning(node)) {
      // A removed member's data is rejected permanently; only an empty disk can join under its name.
      if (role === "none") machines.wipe(node);
      await machines.startNode(node);
    }
    machines.mayEnd(node);
  });
}

/**
 * A requested removal or demotion may have been rejected, be in progress or still be pending. So this keeps reading the
 * node's role and requesting the next step.
 */
async function votesAgain(
  machines: Machines,
  node: number,
  tendProcess: (role: string | null) => Promise<void>,
): Promise<void> {
  const deadlineMs = performance.now() + RETURN_TIMEOUT_MS;
  let role: string | null = null;
  while (performance.now() < deadlineMs) {
    role = roleIn(mapOf(await askAnother(machines, node, "LIST")), machines.name(node));
    if (role === "voter" && (await staysVoter(machines, node))) return;
    await tendProcess(role);
    if (role === "none") await ask(machines, node, "ADD");
    if (role === "learner") await ask(machines, node, "PROMOTE");
    await pause(ASK_AGAIN_MS);
  }
  const name = machines.name(node);
  throw new Error(
    `${name} did not become a stable voter within ${RETURN_TIMEOUT_MS} ms; last: ${role}`,
  );
}

/**
 * Whether the node is a voter and no earlier request can still change that. A write through a node is ordered after all
 * earlier requests to it, so the last node's member list is current and shows any change in progress.
 */
async function staysVoter(machines: Machines, node: number): Promise<boolean> {
  const asked = others(machines, node);
  for (const other of asked)
    if ((await replyOf(machines, other, "SET", FENCE_KEY, "")) === null) return false;
  const list = mapOf(await replyOf(machines, asked.at(-1)!, "FERRITE.MEMBER", "LIST"));
  const change = mapOf(list?.get("change") ?? null);
  if (change !== null && !PHASES_OF_AN_ENDED_CHANGE.has(textOf(change.get("phase")))) return false;
  return roleIn(list, machines.name(node)) === "voter" && machines.cluster.isRunning(node);
}

/** Ignores the reply. Callers check the member list and retry. */
async function ask(machines: Machines, node: number, verb: string): Promise<void> {
  await askAnother(machines, node, verb, machines.name(node));
}

/**
 * A node's role in another node's member list, or null without a list. "none" is a non-member, and "silent" is a
 * disconnected voter, such as the former identity of a wiped node.
 */
function roleIn(list: ReadonlyMap<string, RespValue> | null, name: string): string | null {
  const members = list?.get("members");
  if (!Array.isArray(members)) return null;
  const roles = (members as readonly RespValue[])
    .map(mapOf)
    .filter((member) => member?.get("name") === name)
    .map((member) => {
      const isSilent = member?.get("role") === "voter" && member.get("connected") !== 1;
      return isSilent ? "silent" : textOf(member?.get("role"));
    });
  return roles.find((role) => role === "voter") ?? roles.at(-1) ?? "none";
}

/** The first successful reply from another node. */
async function askAnother(
  machines: Machines,
  node: number,
  ...words: readonly string[]
): Promise<RespValue> {
  for (const other of others(machines, node)) {
    const reply = await replyOf(machines, other, "FERRITE.MEMBER", ...words);
    if (reply !== null) return reply;
  }
  return null;
}

/** Returns null on an error or a timeout. */
async function replyOf(
  machines: Machines,
  node: number,
  ...words: readonly string[]
): Promise<RespValue> {
  if (!machines.cluster.isRunning(node)) return null;
  // Another fault may kill the node or its connection at any time. Callers retry until their own deadline.
  const answer = machines.cluster.call(node, ...words).catch(() => null);
  const reply = await Promise.race([answer, pause(REPLY_TIMEOUT_MS).then(() => null)]);
  return reply instanceof RespError ? null : reply;
}

/** Converts a RESP2 map, which alternates names and values. */
function mapOf(reply: RespValue): ReadonlyMap<string, RespValue> | null {
  if (!Array.isArray(reply)) return null;
  const values = reply as readonly RespValue[];
  const names = values.filter((_, at) => at % 2 === 0);
  return new Map(names.map((name, at) => [textOf(name), values[at * 2 + 1] ?? null]));
}

function textOf(value: RespValue | undefined): string {
  return typeof value === "string" ? value : "";
}
