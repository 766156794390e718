/** The CLI follows a membership change until it completes, even if nodes leave meanwhile. */
import { createServer, type AddressInfo, type Server } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { run } from "../../src/program.ts";
import { outcomeByMembers } from "../../src/member/change-membership.ts";
import { decodeMembership } from "../../src/status/member-report.ts";
import { surplus } from "../../src/member/member-command.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

type Reply = string | number | readonly Reply[];

function encode(reply: Reply): string {
  if (typeof reply === "number") return `:${reply}\r\n`;
  if (typeof reply === "string") return `$${Buffer.byteLength(reply)}\r\n${reply}\r\n`;
  return `*${reply.length}\r\n${reply.map(encode).join("")}`;
}

/**
 * Starts a fake node that answers each request with the handler of the first keyword found in the request. Requests must not be
 * pipelined. If a handler closes the server, the connection ends after that handler's reply.
 */
async function fakeNode(handlers: Readonly<Record<string, () => Reply>>): Promise<Server> {
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.on("data", (bytes) => {
      const word = Object.keys(handlers).find((each) => bytes.includes(each));
      socket.write(encode(word === undefined ? "PONG" : handlers[word]()));
      if (!server.listening) socket.end();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return server;
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

/** Builds the FERRITE.STATUS reply of the first server, which lists all `servers` as members. */
function statusOf(servers: readonly Server[]): Reply {
  const members = servers.map((server, at) => {
    const address = `127.0.0.1:${portOf(server)}`;
    return ["name", `node${at + 1}`, "id", `id-${at + 1}`, "client_address", address];
  });
  return ["id", "id-1", "cluster_id", "c", "role", "leader", "members", members];
}

function removalOf(name: string, id: number, phase: string): Reply {
  return ["id", id, "kind", "remove", "name", name, "target_id", name, "phase", phase];
}

it("`member remove` gets the outcome from another member when the contacted node is itself removed", async () => {
  const remaining = await fakeNode({ LIST: () => listed(1, "done", []) });
  const departing: Server = await fakeNode({
    REMOVE: () => {
      departing.close();
      return removalOf("node1", 1, "leaving");
    },
    STATUS: () => statusOf([departing, remaining]),
  });
  const world = new FakeWorld();
  const code = await run(["member", "remove", "node1", "--port", String(portOf(departing))], world);
  expect(world.errors).toBe("");
  expect(code).toBe(0);
  expect(world.output).toBe("remove node1: done");
});

/**
 * Runs `member remove node1` and returns the exit code and output. The contacted node answers successive LIST requests with
 * `lists`, and a second node always answers with `other`.
 */
async function removal(lists: readonly Reply[], other: Reply): Promise<string> {
  const left = [...lists];
  const second = await fakeNode({ LIST: () => other });
  const first: Server = await fakeNode({
    REMOVE: () => removalOf("node1", 7, "asked"),
    LIST: () => (left.length > 1 ? left.shift()! : left[0]),
    STATUS: () => statusOf([first, second]),
  });
  const world = new FakeWorld();
  const code = await run(["member", "remove", "node1", "--port", String(portOf(first))], world);
  return `${code} ${world.output}${code === 0 ? "" : world.errors.split("\n").at(-1)}`;
}

function listed(id: number, phase: string, names: readonly string[] = ["node1"]): Reply {
  const change = removalOf("node1", id, phase);
  return ["members", names.map((name) => ["id", name, "name", name]), "change", change];
}

it.each([
  [
    "a lagging node that reports the previous change",
    [listed(7, "asked"), listed(6, "done"), listed(7, "refused")],
    "1 ferrite: remove node1: refused",
  ],
  [
    "a later change, while the member is still there",
    [listed(7, "asked"), listed(8, "asked")],
    "1 ferrite: remove node1: another change superseded this one, and the membership differs " +
      "from what was requested",
  ],
  [
    "a later change, after the member was removed",
    [listed(7, "asked"), listed(8, "asked", [])],
    "0 remove node1: done",
  ],
  [
    "another client's change that is complete at the first poll",
    [["members", [["id", "node1"]], "change", removalOf("node2", 8, "done")]],
    "1 ferrite: remove node1: another change superseded this one, and the membership differs " +
      "from what was requested",
  ],
  ["a node that has lost its leader", [listed(7, "asked")], "0 remove node1: done"],
])(
  "`member remove` reports the correct outcome when its polling encounters %s",
  async (_, lists, outcome) => {
    expect(await removal(lists, listed(7, "done"))).toBe(outcome);
  },
);

it.each([
  ["add", "new", { new: "voter" }, "done"],
  ["add", "new", { new: "learner" }, "done"],
  ["add", "new", { new: "joining" }, "cancelled"],
  ["add", "new", {}, "cancelled"],
  ["replace", "new", { new: "voter" }, "done"],
  ["replace", "new", { new: "voter", old: "leaving" }, "cancelled"],
  ["replace", "old", { old: "voter" }, "cancelled"],
  ["promote", null, { old: "voter" }, "done"],
  ["promote", null, { old: "learner" }, "cancelled"],
  ["demote", null, { old: "learner" }, "done"],
  ["demote", null, { old: "voter" }, "cancelled"],
])(
  "the outcome of a superseded %s (new member: %s) is inferred from the members %j as %s",
  (kind, newcomer, roles, phase) => {
    const members = Object.entries(roles).map(([name, role]) => [
      "id",
      name,
      "name",
      name,
      "role",
      role,
    ]);
    const replacedId = kind === "replace" ? "old" : null;
    const change = {
      id: 1,
      kind,
      name: "old",
      newcomer,
      targetId: null,
      replacedId,
      phase: "asked",
      reason: null,
    };
    expect(outcomeByMembers(change, decodeMembership(["members", members])!.members).phase).toBe(
      phase,
    );
  },
);

/**
 * Fakes the pod named `own` in a StatefulSet of five, and returns a function that runs `member shrink 3` against that pod. The pod
 * exits when it is removed. The removal of another pod completes at the next LIST, and further removals are refused until then.
 */
async function podOfFive(own: string): Promise<(...words: string[]) => Promise<string>> {
  const names = new Set(["ferrite-0", "ferrite-10", "ferrite-2", "ferrite-3", "ferrite-1"]);
  const members = (): Reply => [...names].map((name) => ["id", name, "name", name]);
  let leaving = "";
  let id = 0;
  const remove = (name: string) => (): Reply => {
    if (names.has(leaving)) return removalOf(name, id, "refused");
    leaving = name;
    id += 1;
    if (name === own) node.close();
    return removalOf(name, id, name === own ? "done" : "leaving");
  };
  const node: Server = await fakeNode({
    "ferrite-10": remove("ferrite-10"),
    "ferrite-3": remove("ferrite-3"),
    STATUS: () => ["id", own, "cluster_id", "c", "role", "leader", "members", members()],
    LIST: () => {
      names.delete(leaving);
      return ["members", members(), "change", removalOf(leaving, id, "done")];
    },
  });
  return async (...words) => {
    const world = new FakeWorld();
    const code = await run(
      ["member", "shrink", "3", ...words, "--port", String(portOf(node))],
      world,
    );
    expect({ code, errors: world.errors }).toEqual({ code: 0, errors: "" });
    return world.output;
  };
}

it("`member shrink` removes the members whose pod ordinal is beyond the new size, starting with the highest ordinal", async () => {
  const shrink = await podOfFive("ferrite-0");
  expect(await shrink()).toBe("remove ferrite-10: done\nremove ferrite-3: done");
  expect(await shrink()).toBe("no member has the number 3 or above");
});

it("`member shrink` removes the contacted member last", async () => {
  const shrink = await podOfFive("ferrite-10");
  expect(await shrink()).toBe("remove ferrite-3: done\nremove ferrite-10: done");
});

it("`member shrink --no-wait` waits for all removals except the last", async () => {
  const shrink = await podOfFive("ferrite-0");
  expect(await shrink("--no-wait")).toBe("remove ferrite-10: done\nremove ferrite-3: accepted");
});

/**
 * Runs `member add --learner` against a fake leader with 90 log entries. `learners` gives the number of log entries that each
 * learner has. Adding a learner completes at once, as in a real cluster.
 */
async function leaderOf(learners: Map<string, number>, ...words: string[]): Promise<string> {
  const add = (name: string) => (): Reply => {
    learners.set(name, name === "slow" ? 40 : 90);
    return ["id", 1, "kind", "add", "name", name, "newcomer", name, "learner", 1, "phase", "done"];
  };
  const node: Server = await fakeNode({
    west2: add("west2"),
    slow: add("slow"),
    STATUS: () => statusOf([node]),
    LIST: () => {
      const members = [...learners].map(([name, has]) =>
        Object.entries({ id: name, name, role: "learner", connected: 1, match_index: has }).flat(),
      );
      return ["goal_index", 90, "members", members];
    },
  });
  const world = new FakeWorld();
  const options = ["--learner", "--wait-timeout", "1", "--port", String(portOf(node))];
  const code = await run(["member", "add", ...words, ...options], world);
  return `${code} ${world.output} | ${world.errors.split("\n").at(-1)}`;
}

it("`member add --learner` adds the learners that are not yet members, and stops at the first learner that does not catch up", async () => {
  const learners = new Map([["west1", 90]]);
  expect(await leaderOf(learners, "west1", "west2", "slow", "west4")).toBe(
    "1 add west1: done\nadd west2: done | ferrite: slow is a member, but is not known to " +
      "replicate: it is behind, with 40 of 90 log entries",
  );
  expect([...learners.keys()]).toEqual(["west1", "west2", "slow"]);
  expect(await leaderOf(learners, "a", "b", "--address", "h:1")).toContain("applies to one node");
});

it("`member remove` fails on a reply that it cannot parse", async () => {
  const node = await fakeNode({ REMOVE: () => "OK" });
  const world = new FakeWorld();
  const words = ["member", "remove", "node1", "--no-wait", "--port", String(portOf(node))];
  expect(await run(words, world)).not.toBe(0);
  expect(world.errors).toContain("the reply has a format that this version does not support");
});

it("`member shrink` selects only members from the StatefulSet of the contacted node", () => {
  const names = ["shop-0", "shop-1", "shop-west-0", "shop-west-1"];
  expect(surplus(names, 1, "shop-0")).toEqual(["shop-1"]);
  expect(surplus(names, 1, "shop-west-1")).toEqual(["shop-west-1"]);
});

it("`member shrink` refuses members that are not named like StatefulSet pods", () => {
  expect(surplus(["shop-1", "shop-0"], 1)).toEqual(["shop-1"]);
  expect(() => surplus(["node1", "node2", "node3"], 2)).toThrow(
    "node1 is not named like a StatefulSet pod",
  );
});
