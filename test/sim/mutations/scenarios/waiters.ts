/** Scenarios in which a blocked client or its node disappears as an element arrives. */
import { RespReply } from "@ferrite/node/simulation";
import { commandBytes } from "../../world/command-bytes.ts";
import { askNode } from "../../world/node-reader.ts";
import type { SimNode } from "../../world/sim-node.ts";
import { readyToChange } from "./members.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

const DEFAULT_USER = 0;

interface Waiting {
  readonly answers: string[];
  leave(): void;
  withdraw(unanswered: () => void): void;
}

/** Sends BLPOP at this node. Replies are collected in the result's `answers`. */
function wait(node: SimNode): Waiting {
  const answers: string[] = [];
  const reply = new RespReply();
  const client = {
    replyForWrite: () => reply,
    writeApplied: () => void answers.push(reply.takePending().toString()),
    writeFailed: (text: string) => void answers.push(text),
  };
  const buffer = commandBytes("BLPOP", "queue", "0");
  const from = { userId: DEFAULT_USER, timeoutMs: Infinity, database: 0 };
  const range = { buffer, start: 0, end: buffer.length };
  const request = node.replica!.submitBlocking(range, client, from);
  if (typeof request === "string") throw new Error(request);
  return {
    answers,
    leave: () => request.leave(),
    withdraw: (unanswered) => request.withdraw(unanswered),
  };
}

function push(node: SimNode, element: string): void {
  const reply = new RespReply();
  const client = {
    replyForWrite: () => reply,
    writeApplied: () => reply.discard(),
    writeFailed: () => undefined,
  };
  const bytes = commandBytes("RPUSH", "queue", element);
  node.replica!.submit(bytes, 0, bytes.length, client, DEFAULT_USER);
}

function waitUntilBlocked(stage: Stage, count: number): void {
  stage.until(`blocking ${count} clients`, () =>
    stage.nodes.every(({ replica }) => replica?.machine.waiting.clients.count === count),
  );
}

/** The first blocked client's node has died, so the second client must get the element. */
const goneWaiter: Scenario = {
  name: "gone-waiter",
  about:
    "an element arrives for a blocked client whose node has just died; the next client gets it",
  members: 3,
  play(stage) {
    readyToChange(stage);
    const leader = stage.servingLeader();
    const [dying, other] = stage.others(leader);
    wait(dying);
    waitUntilBlocked(stage, 1);
    const next = wait(other);
    waitUntilBlocked(stage, 2);
    stage.kill(dying);
    stage.run(stage.prng.between(0, 3));
    push(leader, "a");
    stage.until("a reply", () => next.answers.length > 0, 5000);
    if (!next.answers[0].includes("$1\r\na\r\n")) {
      stage.violated("queue", `the next blocked client got ${JSON.stringify(next.answers[0])}`);
    }
  },
};

/** The client disconnects while an element is being delivered to it. */
const leftWaiter: Scenario = {
  name: "left-waiter",
  about:
    "a blocked client disconnects while an element is being delivered; the element returns to the list",
  members: 3,
  play(stage) {
    readyToChange(stage);
    const [node] = stage.others(stage.servingLeader());
    const client = wait(node);
    waitUntilBlocked(stage, 1);
    push(node, "a");
    client.leave();
    stage.until("the element", () => {
      const reply = askNode(node, ["LLEN", "queue"]);
      return reply.kind === "integer" && reply.value === 1;
    });
  },
};

/** The node stops as soon as it has unblocked its client. */
const withdrawnWaiter: Scenario = {
  name: "withdrawn-waiter",
  about:
    "a node unblocks a client while an element arrives; either the client or the list has the element",
  members: 3,
  play(stage) {
    readyToChange(stage);
    const leader = stage.servingLeader();
    const [node] = stage.others(leader);
    const client = wait(node);
    const { answers } = client;
    waitUntilBlocked(stage, 1);
    push(leader, "a");
    const { clients } = leader.replica!.machine.waiting;
    if (stage.prng.chance(0.5)) stage.until("the pop", () => clients.count === 0);
    let isUnblocked = false;
    client.withdraw(() => void (isUnblocked = true));
    stage.until("an end of the wait", () => isUnblocked || answers.length > 0);
    stage.kill(node);
    stage.run(1000);
    const given = answers.filter((answer) => answer.includes("$1\r\na\r\n")).length;
    const left = askNode(leader, ["LLEN", "queue"]);
    if (left.kind !== "integer" || left.value !== 1 - given) {
      stage.violated("queue", `the client has ${given}, the list ${JSON.stringify(left)}`);
    }
  },
};

export const waiterScenarios: readonly Scenario[] = [goneWaiter, leftWaiter, withdrawnWaiter];
